/** Tests how node processes with `--peers` found a cluster. */
import { deepEqual, doesNotMatch, equal, match, ok } from "node:assert/strict";
import { ClusterClient } from "../../cluster/client/cluster_client.ts";
import { until } from "../../tests/support/until.ts";
import { directFetch } from "../client/direct_fetch.ts";
import { CERT, KEY } from "../rpc/testing/certificates.ts";
import { openStorage } from "../storage/open_storage.ts";
import { FOUNDERS, PUT, READY, SECRET, test } from "./founders_under_test.ts";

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
  deepEqual((await nodes.cluster("n1")).initialConfig, founded);
  // Only one follower has begun to write, and the founder has lost its disk. This needs a founding
  // of its own, because n3's lost disk would be a second one, and put all ranges in doubt.
  await Promise.all(FOUNDERS.map((id) => nodes.wipe(id)));
  await nodes.create();
  const second = (await nodes.cluster("n1")).initialConfig;
  await Promise.all([nodes.wipe("n1"), cutAfter("n2", 2), cutAfter("n3", 0)]);
  await nodes.startAll();
  await nodes.requireOneCluster();
  deepEqual((await nodes.cluster("n1")).initialConfig, second);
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
