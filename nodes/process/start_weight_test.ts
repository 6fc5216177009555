/** Zod makes a start a quarter slower, so a launcher's node loads it only when a request needs a schema. */
import { equal } from "node:assert/strict";
import { inDirectory, start } from "./node_under_test.ts";

const SIGN = "zod is loaded";
/** Zod sets this global as it is loaded. */
const WATCH_ZOD = `Object.defineProperty(globalThis, "__zod_globalRegistry", {
  configurable: true,
  set(value) {
    Object.defineProperty(globalThis, "__zod_globalRegistry", { value });
    console.error("${SIGN}");
  },
});`;

/** True if a node loads Zod to start and to answer these requests. */
async function loadsZod(directory: string, requests: readonly string[]): Promise<boolean> {
  await Deno.writeTextFile(`${directory}/watch.js`, WATCH_ZOD);
  await Deno.writeTextFile(`${directory}/secret`, "a-secret-of-tests", { mode: 0o600 });
  const args = ["--child", "--id", "n1", "--port", "0", "--secret-file", `${directory}/secret`];
  const node = await start(directory, args, [`--preload=${directory}/watch.js`]);
  try {
    for (const request of requests) {
      const [method = "", path] = request.split(" ");
      const headers = { authorization: "Bearer a-secret-of-tests" };
      const response = await fetch(node.ready.url + path, { method, headers });
      equal(response.status, 200, `${request}: ${await response.text()}`);
    }
  } finally {
    await node.end("SIGTERM");
  }
  return (await node.stderr).includes(SIGN);
}

inDirectory.test("a child loads zod only for a request with a JSON body", async (directory) => {
  const reads = ["/kv/k", "/status", "/ready", "/ring", "/metrics", "/membership/transfers"];
  equal(await loadsZod(directory, ["PUT /kv/k", ...reads.map((path) => `GET ${path}`)]), false);
  equal(await loadsZod(directory, ["POST /anti-entropy"]), true);
});
