/** Tests how node processes with `--peers` found a cluster. */
import { deepEqual, doesNotMatch, equal, match, ok } from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { isDeepStrictEqual } from "node:util";
import { ClusterClient } from "../../cluster/client/cluster_client.ts";
import type { InitialClusterConfig } from "../../lib/dynamo/types/initial_config.ts";
import { withDirectory } from "../../tests/support/live_cluster.ts";
import { until } from "../../tests/support/until.ts";
import { nodeProgram } from "../../cluster/launcher/node_program.ts";
import { directFetch } from "../client/direct_fetch.ts";
import { ENVELOPE_HEADER, JSON_LINES, PROTOCOL_VERSION } from "../rpc/messages.ts";
import { CERT, KEY } from "../rpc/testing/certificates.ts";
import { openStorage } from "../storage/open_storage.ts";
import { askCluster } from "./ask_peers.ts";
import { freePorts } from "../system/ports.ts";

const PROGRAM = await nodeProgram();
const CONFIG = fileURLToPath(new URL("../../deno.json", import.meta.url));
const ADMIN = fileURLToPath(new URL("../../cli/admin.ts", import.meta.url));
const SECRET = "the-secret-of-this-test";
const FOUNDERS = ["n1", "n2", "n3"];

class NodeProcess {
  log = "";
  readonly ended: Promise<number>;
  private hasEnded = false;

  constructor(private readonly child: Deno.ChildProcess) {
    const reading = [child.stdout, child.stderr].map(async (output) => {
      for await (const text of output.pipeThrough(new TextDecoderStream())) this.log += text;
    });
    child.status.then(() => this.hasEnded = true);
    this.ended = Promise.all(reading).then(async () => (await child.status).code);
  }

  async says(pattern: RegExp): Promise<void> {
    await until(`${pattern}`, () => pattern.test(this.log)).catch(() => match(this.log, pattern));
  }

  async kill(): Promise<void> {
    if (!this.hasEnded) this.child.kill("SIGKILL");
    await this.ended;
  }
}

class Nodes {
  readonly urls: Record<string, string> = {};
  readonly running = new Map<string, NodeProcess>();

  constructor(readonly directory: string, private readonly scheme: string) {
    this.move([...FOUNDERS, "n4"]);
  }

  move(ids: readonly string[]): void {
    const ports = freePorts("127.0.0.1", ids.length);
    ids.forEach((id, i) => this.urls[id] = `${this.scheme}://127.0.0.1:${ports[i]}`);
  }

  list(ids = FOUNDERS): string {
    return ids.map((id) => `${id}=${this.urls[id]}`).join(",");
  }

  /** Starts a node. The settings that all nodes share are passed as environment variables. */
  start(id: string, args: readonly string[] = [], env: Record<string, string> = {}): NodeProcess {
    const child = new Deno.Command(Deno.execPath(), {
      args: ["run", "-A", `--config=${CONFIG}`, PROGRAM, "--id", id, ...args],
      env: {
        DYNAMO_PEERS: this.list(),
        DYNAMO_KV: this.store(id),
        DYNAMO_SECRET: SECRET,
        DYNAMO_GOSSIP_INTERVAL_MS: "100",
        DYNAMO_PARTITIONS: "8",
        DYNAMO_PORT: "tcp://127.0.0.1:9101",
        ...env,
      },
      stdout: "piped",
      stderr: "piped",
    }).spawn();
    this.running.set(id, new NodeProcess(child));
    return this.running.get(id)!;
  }

  async startAll(ids = FOUNDERS, args: readonly string[] = []): Promise<void> {
    await Promise.all(ids.map((id) => this.start(id, args).says(READY)));
  }

  /** Starts the founders, and creates their cluster, unless they find one. */
  async create(ids = FOUNDERS, args: readonly string[] = []): Promise<void> {
    const client = new ClusterClient({ secret: SECRET, fetch: directFetch(CERT) });
    await client.initDuring(this.urls.n1!, this.startAll(ids, args));
  }

  store(id: string): string {
    return `${this.directory}/${id}/node.sqlite3`;
  }

  async kill(...ids: string[]): Promise<void> {
    await Promise.all(ids.map((id) => this.running.get(id)?.kill()));
  }

  async wipe(id: string): Promise<void> {
    await this.kill(id);
    await Deno.remove(`${this.directory}/${id}`, { recursive: true });
  }

  async status(
    id: string,
    path: string,
    init: { method?: string; body?: string } = {},
  ): Promise<number> {
    const response = await directFetch(CERT)(`${this.urls[id]}${path}`, init);
    await response.arrayBuffer();
    return response.status;
  }

  async isClaimed(id: string): Promise<boolean> {
    return (await (await directFetch(CERT)(`${this.urls[id]}/status`, {})).json()).claimed;
  }

  /** Runs `dynamo admin` against a node, and returns what it prints, followed by its exit code. */
  async admin(id: string, ...verb: string[]): Promise<string> {
    const { code, stdout, stderr } = await new Deno.Command(Deno.execPath(), {
      args: ["run", "-A", `--config=${CONFIG}`, ADMIN, ...verb, "--url", this.urls[id]!],
      env: { DYNAMO_SECRET: SECRET, COLUMNS: "100" },
    }).output();
    const decoder = new TextDecoder();
    return `${decoder.decode(stdout)}${decoder.decode(stderr)}exit ${code}`;
  }

  /** Starts the founders, and waits until each of them has heard that no other has a cluster. */
  async startWaiting(): Promise<void> {
    await Promise.all(
      FOUNDERS.map((id) => this.start(id).says(/no node of --peers has a cluster/)),
    );
  }

  async cluster(id: string) {
    const answer = await askCluster(this.urls[id]!, { secret: SECRET, ca: CERT });
    ok(answer.kind === "cluster", JSON.stringify(answer));
    return answer;
  }

  /** Opens a stream to a waiting node as the member n4 does, unless `changes` say otherwise. */
  async callAsN4(id: string, changes: object = {}, secret = SECRET): Promise<void> {
    const n4 = { protocol: PROTOCOL_VERSION, cluster: "dynamo", sender: "n4", incarnation: 1 };
    const headers = {
      "authorization": `Bearer ${secret}`,
      "content-type": JSON_LINES,
      [ENVELOPE_HEADER]: JSON.stringify({ ...n4, to: id, url: this.urls.n4, ...changes }),
    };
    const init = { method: "POST", headers, body: "" };
    const response = await directFetch(CERT)(`${this.urls[id]}/rpc`, init);
    await response.arrayBuffer();
    equal(response.status, 503);
  }

  /** Founds a cluster that n4 joins. Returns its configuration. */
  async foundAndGrow(): Promise<InitialClusterConfig> {
    await Promise.all([this.create(), this.startN4().says(/is admitted;/)]);
    await until("the join to end", async () => {
      const client = new ClusterClient({ secret: SECRET, fetch: directFetch(undefined) });
      return (await client.transfers(this.urls.n4!)).left === 0;
    });
    return (await this.cluster("n4")).initialConfig;
  }

  startN4(): NodeProcess {
    return this.start("n4", ["--url", this.urls.n4!]);
  }

  /** Waits until n4 reaches every founder as a member of the cluster with this configuration. */
  async untilFoundersAreBack(initialConfig: InitialClusterConfig): Promise<void> {
    for (const id of FOUNDERS) {
      await until(`${id} to be back`, async () => {
        const answer = await askCluster(this.urls[id]!, { secret: SECRET, ca: CERT });
        return answer.kind === "cluster" && isDeepStrictEqual(answer.initialConfig, initialConfig);
      });
    }
    await until("a put to reach all owners", async () => {
      const puts = ["a", "b", "c", "d"].map((key) => this.status("n4", `/kv/${key}?w=3&pw=3`, PUT));
      return (await Promise.all(puts)).every((status) => status === 200);
    });
  }

  /** Asserts that every founder has the same configuration, and serves with all three copies. */
  async requireOneCluster(): Promise<void> {
    const first = await this.cluster("n1");
    for (const id of FOUNDERS) {
      deepEqual((await this.cluster(id)).initialConfig, first.initialConfig);
      const isWhole = async () => await this.status(id, "/kv/unwritten?r=3&pr=3") === 404;
      await until(`${id} to read three copies`, isWhole);
    }
  }
}

const READY = /"ready":true/;
const PUT = { method: "PUT", body: "value" };

function test(name: string, use: (nodes: Nodes) => Promise<void>, scheme = "http"): void {
  Deno.test(name, () =>
    withDirectory(async (directory) => {
      const nodes = new Nodes(directory, scheme);
      await use(nodes).finally(() => nodes.kill(...nodes.running.keys()));
    }));
}

test("one line founds a cluster, restarts a member, refills a disk and moves members", async (nodes) => {
  const n3 = nodes.start("n3", ["--zone", "c", "--weight", "2"]);
  await n3.says(/waiting for 'n1' at .*, 'n2' at /);
  equal(await nodes.status("n3", "/health"), 200);
  equal(await nodes.status("n3", "/ready"), 503);
  await nodes.start("n1", [], { DYNAMO_ZONE: "a" }).says(/waiting for 'n2' at [^']*$/);
  equal(await nodes.status("n1", "/kv/key", PUT), 503);
  await nodes.create(["n2"]);
  await Promise.all([n3.says(READY), nodes.running.get("n1")!.says(READY)]);
  equal(n3.log.match(/waiting for 'n1' at .*, 'n2' at /g)?.length, 1);
  const { config, members } = (await nodes.cluster("n2")).initialConfig;
  deepEqual([config.n, config.r, config.w], [3, 2, 2]);
  deepEqual(members.map(({ zone, weight }) => [zone, weight]), [
    ["a", 1],
    [undefined, 1],
    ["c", 2],
  ]);
  await nodes.requireOneCluster();
  equal(await nodes.status("n1", "/kv/key?w=3", PUT), 200);

  // The founder's disk is replaced while the others are down.
  await nodes.kill("n2", "n3");
  await nodes.wipe("n1");
  await nodes.start("n1").says(/waiting for 'n2'/);
  equal(await nodes.status("n1", "/kv/key?r=1"), 503);
  await nodes.startAll(["n2"]);
  await nodes.running.get("n1")!.says(READY);
  ok([200, 503].includes(await nodes.status("n1", "/kv/key?r=1")));
  await nodes.startAll(["n3"]);
  await until("n1 to be refilled", async () => await nodes.status("n1", "/ready?quorum") === 200);
  await nodes.kill("n2", "n3");
  equal(await nodes.status("n1", "/kv/key?r=1"), 200);

  for (const moved of [["n2"], FOUNDERS]) {
    await nodes.kill(...FOUNDERS);
    nodes.move(moved);
    await nodes.startAll();
    for (const id of FOUNDERS) {
      const isRead = async () => await nodes.status(id, "/kv/key?r=3&pr=3").catch(() => 0) === 200;
      await until(`${id} to reach its peers`, isRead);
    }
  }
});

test("nodes without their volumes wait, and only `admin init` creates a cluster, once", async (nodes) => {
  // A request that is refused is not remembered: `startWaiting` would not end.
  nodes.start("n1");
  await nodes.start("n2").says(/mount the volumes.* Only for a new cluster.*admin init --url/);
  await until(
    "init names the missing node",
    async () =>
      /no cluster was created: waiting for 'n3' at [^']*\nexit 1$/.test(
        await nodes.admin("n2", "init", "--timeout", "1000"),
      ),
  );
  await nodes.start("n3").says(/no node of --peers has a cluster/);
  await nodes.running.get("n1")!.says(/no node of --peers has a cluster/);
  equal(await nodes.status("n1", "/init", { method: "POST" }), 401);

  const inits = await Promise.all(FOUNDERS.map((id) => nodes.admin(id, "init")));
  const ids = inits.map((text) => /3 members, N=3 R=2 W=2, id (\w+)\nexit 0$/.exec(text)?.[1]);
  const clusterId = (await nodes.cluster("n1")).initialConfig.members[0]?.dataId;
  deepEqual(ids, [clusterId, clusterId, clusterId], inits.join());
  equal(await nodes.status("n3", "/kv/key?w=3&pw=3", PUT), 200);
  match(await nodes.admin("n2", "init"), /nothing has changed: .* holds keys\nexit 1$/);

  // One member waits beside the others, as it accepts none of them.
  await nodes.kill("n3");
  await nodes.start("n3", ["--cluster-id", "mistyped"], { DYNAMO_KV: nodes.store("unmounted") })
    .says(/waiting for/);
  match(await nodes.admin("n1", "status"), /^n3 +\S+ +waiting .*\[waiting\]\nNext: .* mount /ms);

  await nodes.kill(...FOUNDERS);
  const volumeOf = (id: string) => `${nodes.directory}/volume-${id}`;
  for (const id of FOUNDERS) await Deno.rename(`${nodes.directory}/${id}`, volumeOf(id));
  await nodes.startWaiting();
  for (const id of FOUNDERS) equal(await nodes.status(id, "/kv/key?r=1"), 503);
  match(await nodes.admin("n2", "status"), /\[waiting\]\nNext: .* mount .*admin init .*exit 1$/s);
  for (const id of FOUNDERS) {
    await nodes.wipe(id);
    await Deno.rename(volumeOf(id), `${nodes.directory}/${id}`);
  }
  await nodes.startAll();
  await until("the key is back", async () => await nodes.status("n1", "/kv/key") === 200);
});

test("`admin init` changes nothing if any listed node has a sign of a cluster", async (nodes) => {
  const requireRefusal = async (says: RegExp) => {
    for (const id of ["n1", "n3"]) {
      const text = await nodes.admin(id, "init");
      match(text, /no cluster was created: .*\nexit 1$/);
      match(text, says);
    }
    for (const id of FOUNDERS) equal(await nodes.status(id, "/status"), 503);
  };
  await nodes.startWaiting();
  for (const [flag, value] of [["--cluster-id", "other"], ["--restored", "monday"]]) {
    await nodes.kill("n3");
    await nodes.start("n3", [flag, value]).says(/waiting for/);
    await requireRefusal(new RegExp(`'n3'.* its ${flag} ${value}`));
  }
  // The file beside the store shows that n3 has been a member.
  await nodes.kill("n3");
  const known = { id: "n3", urls: [nodes.urls.n1], hasJoined: true };
  await Deno.writeTextFile(`${nodes.store("n3")}.peers`, JSON.stringify(known));
  await nodes.start("n3").says(/waiting for a peer of 'n3'/);
  await requireRefusal(/delete \S+\.peers/);
});

test("the store of a lone node is refused with --peers, and keeps its keys", async (nodes) => {
  const alone = () =>
    nodes.start("n1", ["--port", new URL(nodes.urls.n1!).port], { DYNAMO_PEERS: "" }).says(READY);
  await alone();
  equal(await nodes.status("n1", "/kv/trial", PUT), 200);
  equal(await nodes.start("n2").ended, 2);
  await nodes.kill("n1");
  equal(await nodes.start("n1").ended, 2);
  for (const id of ["n1", "n2"]) match(nodes.running.get(id)!.log, /N=1 cannot change/);
  await alone();
  equal(await nodes.status("n1", "/kv/trial"), 200);
});

test("a node that is not listed joins, but not again after it has left or was removed", async (nodes) => {
  const args = ["--url", nodes.urls.n4!];
  const client = new ClusterClient({ secret: SECRET, fetch: directFetch(undefined) });
  const statusOfN4 = async () =>
    (await nodes.cluster("n2")).state?.members.find(({ member }) => member.id === "n4")
      ?.memberStatus;
  const change = (kind: "join" | "leave" | "remove") =>
    client.planAndCommit(nodes.urls.n2!, kind, kind === "join" ? { url: args[1] } : { node: "n4" });
  const requireOutside = async (status: string, words: RegExp) => {
    await nodes.start("n4", args).says(words);
    match(nodes.running.get("n4")!.log, /POST \/membership\/join adds it/);
    equal(await statusOfN4(), status);
  };
  const n4 = nodes.start("n4", args);
  await n4.says(/'n4' is not in --peers/);
  await nodes.create();
  await n4.says(/is admitted;/);
  await until("n2 to know n4", async () => await statusOfN4() === "member");

  await change("leave");
  await until("n4 to leave", async () => await statusOfN4() === "left");
  await nodes.kill("n4");
  await requireOutside("left", /has left the cluster and stores nothing/);
  await nodes.wipe("n4");
  await requireOutside("left", /has left the cluster and stores nothing/);

  await change("join");
  await until("n4 to join", async () => await nodes.status("n4", "/ready?quorum") === 200);
  await nodes.kill("n4");
  await until("n4 to be taken for down", () => change("remove").then(() => true, () => false));
  equal(await nodes.start("n4", args).ended, 2);
  match(nodes.running.get("n4")!.log, /was removed from the cluster.*empty data directory/);
  await nodes.wipe("n4");
  await requireOutside("removed", /was removed from the cluster and stores nothing/);
});

test("a kill at each step of the founding leaves one cluster", async (nodes) => {
  /**
   * Gives a node the disk that it would have if it was killed after this many writes of its first
   * start.
   */
  const cutAfter = async (id: string, writes: number) => {
    await nodes.kill(id);
    const store = await openStorage({ location: nodes.store(id) });
    const documents = ["initial-config", "fixed-config", "membership", "last-start"];
    for (const name of documents.slice(writes)) await store.writeMeta(name, null);
    await store.close();
  };
  // Candidates are killed before all have answered.
  await Promise.all(["n1", "n2"].map((id) => nodes.start(id).says(/waiting for 'n3' at [^']*$/)));
  await nodes.kill("n1", "n2");
  // Only the founder has written to its disk, and one of the other nodes has lost its disk since.
  await nodes.create();
  const founded = (await nodes.cluster("n1")).initialConfig;
  await Promise.all([cutAfter("n1", 1), cutAfter("n2", 0), nodes.wipe("n3")]);
  await Promise.all(["n2", "n3"].map((id) => nodes.start(id).says(/waiting for 'n1'/)));
  await nodes.startAll(["n1"]);
  await Promise.all(["n2", "n3"].map((id) => nodes.running.get(id)!.says(READY)));
  await nodes.requireOneCluster();
  // Only one follower has begun to write, and the founder has lost its disk.
  await Promise.all([nodes.wipe("n1"), cutAfter("n2", 2), cutAfter("n3", 0)]);
  await nodes.startAll();
  await nodes.requireOneCluster();
  deepEqual((await nodes.cluster("n1")).initialConfig, founded);
});

test("founders on empty disks go back to the members that call them", async (nodes) => {
  const initialConfig = await nodes.foundAndGrow();
  const wipeFounders = () => Promise.all(FOUNDERS.map((id) => nodes.wipe(id)));
  const logs = () => FOUNDERS.map((id) => nodes.running.get(id)!.log).join("\n");

  // The founders start at the same moment, and listen for members for ten seconds at most.
  await wipeFounders();
  await nodes.create(FOUNDERS, ["--gossip-interval-ms", "4000"]);
  doesNotMatch(logs(), /founded a cluster/);
  equal(
    (await nodes.cluster("n1")).initialConfig.members[0]?.dataId,
    initialConfig.members[0]?.dataId,
  );

  // The only call arrives at n2, which is restarted. The caller is down until all are waiting.
  await Promise.all([nodes.kill("n4"), wipeFounders()]);
  await nodes.start("n2").says(/waiting for 'n1'/);
  await nodes.callAsN4("n2");
  await nodes.kill("n2");
  await nodes.start("n2").says(/waiting for the cluster of 'n4' at .* delete \S+\.peers/);
  await nodes.start("n3").says(/waiting for/);
  await nodes.start("n1").says(/waiting for 'n2' at \S+ \([^(]*cluster of 'n4'[^(]*\): /);
  match(await nodes.admin("n3", "init"), /no cluster was created: .*cluster of 'n4'.*\nexit 1$/);
  await nodes.startN4().says(READY);
  await nodes.untilFoundersAreBack(initialConfig);
  doesNotMatch(logs(), /founded a cluster/);

  // No member calls the founders until `init` has created a new cluster, which no client has used.
  await Promise.all([nodes.kill("n4"), wipeFounders()]);
  await nodes.create();
  await nodes.requireOneCluster();
  const second = (await nodes.cluster("n1")).initialConfig.members[0]?.dataId;
  await nodes.startN4().says(READY);
  await nodes.untilFoundersAreBack(initialConfig);
  doesNotMatch(JSON.stringify(await nodes.cluster("n1")), new RegExp(`"${second}"`));

  // If the founders' new cluster holds a write, they keep that cluster.
  await Promise.all([nodes.kill("n4"), wipeFounders()]);
  await nodes.create();
  await nodes.requireOneCluster();
  equal(await nodes.status("n1", "/kv/theirs?w=3", PUT), 200);
  nodes.startN4();
  for (const id of FOUNDERS) {
    await nodes.running.get(id)!.says(
      /'n4' of another cluster, .* takes this node for its member .* is refused/,
    );
  }
  equal(await nodes.status("n1", "/kv/theirs?r=3"), 200);
  for (const id of FOUNDERS) {
    await until(`${id} to say that it is claimed`, () => nodes.isClaimed(id));
    equal(await nodes.status(id, "/ready"), 200);
  }
  match(await nodes.admin("n1", "status"), /^Not healthy: .* because n1, n2 and n3 are claimed/m);

  // Following the finding's advice merges the two clusters again, and keeps that write.
  const saved = `${nodes.directory}/saved.jsonl`;
  await nodes.admin("n1", "export", "--out", saved);
  await wipeFounders();
  await nodes.startAll();
  await nodes.untilFoundersAreBack(initialConfig);
  await nodes.admin("n4", "import", "--in", saved);
  equal(await nodes.status("n4", "/kv/theirs"), 200);
});

test("a second cluster without keys goes back to one of the same size that has some", async (nodes) => {
  await nodes.create();
  await nodes.requireOneCluster();
  const { initialConfig } = await nodes.cluster("n1");
  equal(await nodes.status("n1", "/kv/old?w=3", PUT), 200);
  await nodes.kill(...FOUNDERS);
  await Deno.rename(`${nodes.directory}/n3`, `${nodes.directory}/volume`);
  await Promise.all(["n1", "n2"].map((id) => nodes.wipe(id)));
  await nodes.create();
  await nodes.requireOneCluster();
  equal(await nodes.status("n1", "/kv/old?r=3&pr=3"), 404, "hole 11 of docs/guarantees.md");

  await nodes.wipe("n3");
  await Deno.rename(`${nodes.directory}/volume`, `${nodes.directory}/n3`);
  await nodes.startAll(["n3"]);
  for (const id of ["n1", "n2"]) await nodes.running.get(id)!.says(/starts again: the cluster of/);
  for (const id of FOUNDERS) {
    const hasKey = async () => await nodes.status(id, "/kv/old?r=3&pr=3").catch(() => 0) === 200;
    await until(`${id} to read the key`, hasKey);
    deepEqual((await nodes.cluster(id)).initialConfig, initialConfig);
    equal(await nodes.isClaimed(id), false);
  }
});

test("calls of strangers do not hinder a founding", async (nodes) => {
  const named = ["--cluster", "dynamo"];
  await Promise.all(["n1", "n2"].map((id) => nodes.start(id, named).says(/waiting for/)));
  for (const id of ["n1", "n2"]) {
    await nodes.callAsN4(id, {}, `not-${SECRET}`);
    const others = [{ to: "n9" }, { cluster: "other" }, { sender: "n3" }, { sender: null }];
    for (const changes of others) await nodes.callAsN4(id, changes);
  }
  await nodes.create(["n3"]);
  await nodes.running.get("n1")!.says(/founded a cluster/);
});

test(
  "a founder that disagrees ends with the cause, and the others go on, over TLS",
  async (nodes) => {
    const [cert, key] = [`${nodes.directory}/cert.pem`, `${nodes.directory}/key.pem`];
    await Promise.all([Deno.writeTextFile(cert, CERT), Deno.writeTextFile(key, KEY)]);
    const tls = ["--cert", cert, "--key", key, "--ca", cert];
    const n1 = nodes.start("n1", tls);
    await n1.says(/waiting for/);
    const cases: [Record<string, string>, RegExp][] = [
      [{ DYNAMO_N: "2" }, /with 'n1' at .* disagree: DYNAMO_N is '3' there and '2' here/],
      [{ DYNAMO_PEERS: nodes.list(["n1", "n2"]) }, /disagree: DYNAMO_PEERS is 'n1=.*n3=.*' there/],
      [{ DYNAMO_SECRET: `not-${SECRET}` }, /Cannot ask 'n1' .*secret/],
    ];
    for (const [env, says] of cases) {
      const n2 = nodes.start("n2", tls, env);
      equal(await n2.ended, 2);
      match(n2.log, says);
    }
    await nodes.create(["n2", "n3"], tls);
    await n1.says(READY);
    deepEqual((await nodes.cluster("n3")).initialConfig, (await nodes.cluster("n1")).initialConfig);
  },
  "https",
);
