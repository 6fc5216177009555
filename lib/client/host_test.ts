import { equal } from "node:assert/strict";
import { clientOn } from "./client.ts";
import { realHost } from "./host.ts";

Deno.test("a client on a host sends through it, also to bare ids", async () => {
  const urls: string[] = [];
  const send = ({ url }: { url: string }) => {
    urls.push(url);
    const headers = new Headers({ "x-dynamo-context": "c" });
    return Promise.resolve({ reply: { status: 200, headers, bytes: new Uint8Array([49]) } });
  };
  const read = await clientOn({ ...realHost(), send }, { nodes: ["n1"] }).get("cart", { r: 2 });
  equal(read.outcome === "ok" && read.found === true && read.json(), 1);
  equal(urls.join(), "n1/kv/cart?r=2");
});
