/**
 * A script that tests nodes with slow DNS. `network_long_test.ts` runs it in new network and mount
 * namespaces, with the node program as its argument. The first of two name servers never answers,
 * so each lookup by the real resolver is slow.
 */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { createSocket } from "node:dgram";
import { join } from "node:path";
import { ClusterClient } from "../../cluster/client/cluster_client.ts";
import { readLines } from "../../cluster/launcher/text_lines.ts";
import { runByHand } from "../../cluster/soak/hand_started_node.ts";
import { until } from "../support/until.ts";
import { PROJECT } from "../support/sources.ts";
import { makeBridge, run } from "./hosts.ts";

const [PROGRAM] = Deno.args as [string];
const SILENT = "127.0.0.53";
const ANSWERING = "127.0.0.54";
/** How long the resolver waits for a name server. Its default of 5 s would make the test long. */
const LOOKUP_MS = 2_000;
const zone = new Set(["n1", "n2"]);
const logs = new Map<number, string>();
const running = new Map<number, Deno.ChildProcess>();

const urlOf = (node: number) => `http://n${node}.dynamo.test:${9100 + node}`;

/**
 * Returns the DNS response to a query: 127.0.0.1 if the name's first label is in the zone (RFC
 * 1035, section 4.1).
 */
function answerTo(query: Buffer): Buffer {
  const nameEnd = query.indexOf(0, 12);
  const isKnown = zone.has(query.toString("ascii", 13, 13 + query[12]));
  const hasRecord = isKnown && query.readUInt16BE(nameEnd + 1) === 1;
  const header = [query[0], query[1], 0x81, isKnown ? 0x80 : 0x83, 0, 1, 0, +hasRecord, 0, 0, 0, 0];
  const record = hasRecord ? [0xc0, 12, 0, 1, 0, 1, 0, 0, 0, 0, 0, 4, 127, 0, 0, 1] : [];
  return Buffer.from([...header, ...query.subarray(12, nameEnd + 5), ...record]);
}

async function startNameServers(): Promise<void> {
  createSocket("udp4").bind(53, SILENT);
  const server = createSocket("udp4").bind(53, ANSWERING);
  server.on("message", (query, from) => server.send(answerTo(query), from.port, from.address));
  const options = `options timeout:${LOOKUP_MS / 1_000}`;
  Deno.writeTextFileSync(
    "resolv.conf",
    `nameserver ${SILENT}\nnameserver ${ANSWERING}\n${options}\n`,
  );
  await run("mount", "--bind", "resolv.conf", "/etc/resolv.conf");
}

/** Starts a node. `--child` makes it exit even if this process is killed. */
function start(node: number): void {
  const own = ["--id", `n${node}`, "--kv", `n${node}/db`, "--url", urlOf(node), "--child"];
  const common = ["--peers", `n1=${urlOf(1)},n2=${urlOf(2)}`, "--n", "2", "--partitions", "8"];
  const child = new Deno.Command(Deno.execPath(), {
    args: [...runByHand(PROGRAM), ...own, ...common, "--secret-file", "secret"],
    stdin: "piped",
    stdout: "null",
    stderr: "piped",
  }).spawn();
  running.set(node, child);
  logs.set(node, "");
  readLines(child.stderr, (line) => logs.set(node, `${logs.get(node)}${line}\n`));
}

function untilLogged(node: number, pattern: RegExp): Promise<void> {
  return until(`n${node} logs ${pattern}`, () => pattern.test(logs.get(node) ?? ""));
}

function untilWritable(node: number): Promise<void> {
  return until(
    `a put through n${node} reaches both replicas`,
    () =>
      fetch(`http://127.0.0.1:${9100 + node}/kv/k?pw=2`, { method: "PUT", body: "v" })
        .then(({ ok }) => ok, () => false),
  );
}

async function kill(node: number): Promise<void> {
  const child = running.get(node);
  running.delete(node);
  child?.kill("SIGKILL");
  await child?.status;
}

async function restart(node: number): Promise<void> {
  await untilWritable(node);
  await kill(node);
  start(node);
  await untilLogged(node, /connecting to \S+ is slow: the name lookup took/);
  await untilWritable(node);
}

await makeBridge();
await startNameServers();
Deno.writeTextFileSync("secret", "the-secret-of-this-test");
try {
  const startedAtMs = performance.now();
  for (const node of [1, 2, 3]) start(node);
  // The request goes to n2, which must look up the name of n1 to pass it on.
  const client = new ClusterClient({ secret: "the-secret-of-this-test" });
  await client.initDuring("http://127.0.0.1:9102", untilLogged(1, /founded a cluster/));
  // The founders must wait at least as long as a lookup takes, because the members of an existing
  // cluster would need that long to call them.
  assert.ok(performance.now() - startedAtMs > 3_000 + 2 * LOOKUP_MS, "the founders did not listen");
  await untilLogged(3, /cannot resolve this node's name yet/);
  zone.add("n3");
  const admin = ["run", "-A", "--cached-only", join(PROJECT, "cli", "admin.ts"), "transfers"];
  const asked = run(Deno.execPath(), ...admin, "--url", urlOf(1), "--secret-file", "secret");
  await Promise.all([untilLogged(3, /is admitted;/), asked]);
  await restart(2);
  assert.doesNotMatch([...logs.values()].join(), /Internal error/);
} catch (error) {
  console.error(`Output of the nodes:\n${[...logs.values()].join("\n")}`, error);
  Deno.exitCode = 1;
}
// The test removes this directory when this process has ended, so no node may still write to it.
await Promise.allSettled([...running.keys()].map(kill));
Deno.exit();
