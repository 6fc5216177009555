import { equal } from "node:assert/strict";
import { respondWithMessages } from "./stream.ts";

Deno.test("attachments are written together with the text, unless they are long", async () => {
  const pieces = async (bytes: number) => {
    const answer = { text: '{"value":true}', values: [new Uint8Array(bytes).toBase64()] };
    const { body } = respondWithMessages(new Blob(["call\n"]).stream(), (_, send) => send(answer));
    return (await Array.fromAsync(body as ReadableStream<Uint8Array>)).length;
  };
  equal(await pieces(20_000), 1);
  equal(await pieces(1_000_000), 3);
});
