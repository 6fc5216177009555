/** Tests the log of real nodes, read as an operator or a program would read it. */
import { deepEqual, equal, match, ok } from "node:assert/strict";
import { withCluster } from "../../tests/support/live_cluster.ts";
import { until } from "../../tests/support/until.ts";
import { inDirectory, refusal, start } from "../process/node_under_test.ts";

const linesOf = (text: string) => text.trimEnd().split("\n");

for (const format of ["text", "json"]) {
  inDirectory.test(`a request has one line with its id, whatever its key: ${format}`, async (dir) => {
    const node = await start(dir, ["--port", "0", "--log-level", "debug", "--log-format", format]);
    try {
      const key = encodeURIComponent("k\nforged\r\u001b[2J\u0085\u2028\u202e");
      const headers = { "x-request-id": "mine-1" };
      await (await fetch(`${node.ready.url}/kv/${key}`, { headers })).body?.cancel();
    } finally {
      await node.end("SIGTERM");
    }
    const lines = linesOf(await node.stderr);
    for (const line of lines) match(line, format === "json" ? /^\{[ -~]+\}$/ : /^\d{4}-[ -~]+$/);
    const [line = "", ...others] = lines.filter((line) => line.includes("mine-1"));
    deepEqual(others, []);
    if (format === "text") return match(line, /\[DBG\].* 404 .*k\\nforged.* \(request mine-1\)$/);
    const { level, node: id, requestId, status, message } = JSON.parse(line);
    deepEqual([level, id, requestId, status], ["debug", "n1", "mine-1", 404]);
    match(message, /k\nforged/);
  });
}

inDirectory.test("an error in the command line is JSON too", async (directory) => {
  const { code, stderr } = await refusal(directory, ["--log-format=json", "--log-level", "loud"]);
  equal(code, 2);
  match(JSON.parse(stderr).message, /^--log-level '\w+' is invalid.* debug, info, warn, error/);
});

Deno.test("the log tells each change of a cluster once", async (t) => {
  const lines: string[] = [];
  const onOutput = (id: string, line: string) => void lines.push(`${id} ${line}`);
  const told = (pattern: RegExp) => lines.filter((line) => pattern.test(line));
  const toldOnce = async (...patterns: RegExp[]) => {
    for (const pattern of patterns) await until(`${pattern}`, () => told(pattern).length > 0);
    for (const pattern of patterns) equal(told(pattern).length, 1, lines.join("\n"));
  };
  await withCluster(
    { nodes: 3, config: { partitions: 16 }, allowFaults: true, onOutput },
    async (cluster) => {
      const { url } = cluster.node("n1");
      const put = async (count: number) => {
        for (let i = 0; i < count; i++) {
          await (await fetch(`${url}/kv/key-${i}`, { method: "PUT", body: "v" })).body?.cancel();
        }
      };
      const warnings = async () => (await (await fetch(`${url}/status`)).json()).warnings;

      await t.step("a full disk, and its end", async () => {
        await cluster.setFaults("n1", { disk: { full: true } });
        await put(20);
        ok(/disk is full/.test(await warnings()));
        await cluster.setFaults("n1", null);
        deepEqual(await warnings(), []);
        await toldOnce(/^n1 .*disk is full/, /^n1 .*the storage works again/);
      });

      await t.step("a peer that is killed, and comes back without its disk", async () => {
        await cluster.kill("n3");
        await put(20);
        await toldOnce(/^n1 .*'n3' cannot be reached at \S+: \w/);
        await cluster.wipe("n3");
        await toldOnce(
          /^n1 .*'n3' is reached again/,
          /^n3 .*recovery has begun/,
          /^n3 .*recovery has ended/,
        );
      });

      await t.step("a join", async () => {
        await cluster.addNode();
        await toldOnce(
          /^n1 .*'n4' is a member/,
          /^n1 .*transfers have begun/,
          /^n1 .*transfers have ended/,
          /^n4 .*transfers have ended: this node received/,
        );
      });
    },
  );
});
