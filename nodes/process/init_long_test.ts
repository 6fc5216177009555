/** Tests that node processes with `--peers` get a new cluster only on purpose. */
import { deepEqual, equal, match } from "node:assert/strict";
import { until } from "../../tests/support/until.ts";
import { FOUNDERS, PUT, READY, test } from "./founders_under_test.ts";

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
