/** Surveys the API of a node in a calm cluster, during a join, and with a node down. */
import { join } from "node:path";
import { DEPRECATED_INITIAL_CONFIG_METHOD } from "../../lib/deprecated_names.ts";
import { until } from "../support/until.ts";
import type { Checkout } from "./checkout.ts";
import { addDirectory, addOutput } from "./commands.ts";
import { Caller } from "./http.ts";
import type { Names } from "./names.ts";

const AS_JSON = { headers: { accept: "application/json" } };

interface Launched {
  readonly nodes: readonly { readonly url: string; readonly pid: number }[];
}

export async function surveyNodes(checkout: Checkout, names: Names): Promise<void> {
  const data = join(checkout.scratch, "cluster");
  const flags = "--nodes 3 --partitions 8 --port 0 --allow-faults --json --data".split(" ");
  await using cluster = await checkout.serve("cli/cluster.ts", [...flags, data], /^\{.*\}\n/m);
  const launched: Launched = JSON.parse(cluster.announced);
  names.addFields("output cluster", launched);
  const secretFile = join(data, "secret");
  const authorization = `Bearer ${(await Deno.readTextFile(secretFile)).trim()}`;
  const node = new Caller(names, "node", launched.nodes[0]?.url as string, { authorization });
  await using events = await node.follow("/events");
  names.addOperations("node", await node.get("/openapi.json"));
  await addKeys(node);
  await events.add(["request"], 1);
  await addOperations(node);
  await addLoad(checkout, names, node.url);

  await using joining = await checkout.serve("cli/node.ts", [
    ...["--id", "n4", "--port", "0", "--no-admit", "--join", node.url],
    ...["--secret-file", secretFile, "--kv", join(checkout.scratch, "n4.sqlite3")],
  ], new RegExp(`http://127\\.0\\.0\\.1:(?!${new URL(node.url).port}\\D)\\d+(?=\\D)`));
  const { planId } = await node.add<{ planId: string }>("POST /membership/join", {
    body: { plan: true, url: joining.announced },
  });
  // The join cannot end while the new node is paused.
  joining.signal("SIGSTOP");
  await node.add("POST /membership/join", { body: { planId } });
  await node.add("GET /membership/transfers");
  joining.signal("SIGCONT");
  await until(
    "the end of the join",
    async () => (await node.get<{ left: number }>("/membership/transfers")).left === 0,
  );
  await events.add(["member"]);
  await node.add("POST /membership/leave", { body: { plan: true, node: "n4" } });
  await node.add("POST /membership/leave", { body: { planId: "none" } });
  await node.add("GET /ring");
  for (const method of ["ping", "identify", "initial-config", DEPRECATED_INITIAL_CONFIG_METHOD]) {
    const call = { body: { jsonrpc: "2.0", id: 1, method }, as: `POST /rpc ${method}` };
    if ("result" in await node.peek<object>("POST /rpc", call)) await node.add("POST /rpc", call);
  }
  await node.add("GET /status");
  names.addMetrics(await node.add("GET /metrics"));

  for (const { pid } of launched.nodes.slice(1)) Deno.kill(pid, "SIGKILL");
  await events.add(["node-down"]);
  await node.add("PUT /kv/a?w=3&sloppy=false", { body: "refused" });
}

async function addKeys(node: Caller): Promise<void> {
  await node.add("GET /kv/a");
  await node.add("PUT /kv/a?w=3", { body: "one" });
  await node.add("GET /kv/a");
  await node.add("GET /kv/a?r=3", AS_JSON);
  await node.add("PUT /kv/a?w=3", { body: "two", ...AS_JSON });
  await node.add("GET /kv/a?r=3");
  await node.add("GET /ring/a");
  await node.add("GET /debug/keys");
  await node.add("GET /debug/keys/a");
  await node.add("DELETE /kv/a?w=3", AS_JSON);
  await node.add("GET /kv/a?r=99");
  await node.add("POST /kv/a");
}

async function addOperations(node: Caller): Promise<void> {
  for (const path of ["/", "/docs", "/health", "/ready", "/nothing"]) await node.add(`GET ${path}`);
  await node.add("GET /faults", { headers: { authorization: "" } });
  await node.add("PUT /faults", { body: {} });
  await node.add("DELETE /faults");
  await until(
    "the Merkle trees",
    async () => (await node.get<{ antiEntropy: { ready: boolean } }>("/status")).antiEntropy.ready,
  );
  await node.add("POST /anti-entropy", { body: {} });
}

async function addLoad(checkout: Checkout, names: Names, url: string): Promise<void> {
  if (!checkout.has("cli/load.ts")) return;
  const out = join(checkout.scratch, "load");
  const flags = "--workload A --operations 40 --keys 5 --clients 1 --threshold p99<60s".split(" ");
  await addOutput(checkout, names, "load", [url, ...flags, "--out", out]);
  await addDirectory(names, "load", out);
}
