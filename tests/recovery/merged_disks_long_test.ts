/** Tests the usual mistakes in a restore: each is reported, and following the advice fixes it. */
import { deepEqual, doesNotMatch, equal, match, ok } from "node:assert/strict";
import { cpSync } from "node:fs";
import { dirname } from "node:path";
import { openStorage } from "../../nodes/storage/open_storage.ts";
import { withDirectory } from "../support/live_cluster.ts";
import { until } from "../support/until.ts";
import { AdvisedCluster, ALL } from "./advised_cluster.ts";

const DAY_MS = 86_400_000;

/** Copies the disks of the stopped nodes. Returns a function that gives a node a fresh copy. */
function snapshots(it: AdvisedCluster) {
  const copyOf = (kv) => {
    const flags = it.empty();
    cpSync(dirname(kv), dirname(flags.kv), { recursive: true });
    return flags;
  };
  const kept = Object.fromEntries(ALL.map((id) => [id, copyOf(it.kv(id)).kv]));
  return (id: string) => copyOf(kept[id]);
}

/**
 * Moves the time at which the stopped node last ran back by `agedMs`, and returns the resulting
 * time.
 */
async function lastRan(location: string, agedMs = 0): Promise<string> {
  const store = await openStorage({ location });
  const atMs = store.lastRun.atMs - agedMs;
  await store.saveLastRun({ ...store.lastRun, atMs });
  await store.close();
  return new Date(atMs).toISOString();
}

/** Starts a node that will not become ready, and stops it once `holds` accepts the status. */
async function giveUp(it: AdvisedCluster, id: string, flags, holds): Promise<void> {
  const ended = it.start(id, flags).catch(() => {});
  let status;
  await until(`${id} runs`, async () => {
    status = await it.call(id, "/status").then((answer) => answer.json(), () => null);
    return status !== null && holds(status);
  });
  Deno.kill(status.pid, "SIGTERM");
  await ended;
}

const restoreOf = async (it) => JSON.parse((await it.admin("status --json")).stdout).restore;
const finding = async (it, code) =>
  (await it.untilStatus(code, (all) => all.length > 0 && all.every(({ grave }) => !grave)))
    .find((each) => each.code === code);
const untilLogged = (it, id, line) => until(`${line}`, () => line.test(it.nodes.get(id).logged()));

Deno.test("merged disks: a restore says what it merged", (t) =>
  withDirectory(async (directory) => {
    await using it = new AdvisedCluster(directory, "http://127.0.0.1");
    await it.create();
    await it.untilReady();
    await it.write();
    const beforeStop = new Date().toISOString();
    await it.stop(...ALL);
    ok(await lastRan(it.kv("n1")) >= beforeStop, "a stop is recorded");
    const times = await Promise.all(ALL.map((id) => lastRan(it.kv(id), 3 * DAY_MS)));
    const monday = snapshots(it);
    const written = new Map(it.written);
    const disks = ALL.map((id, i) => ({ id, lastRanAt: times[i], empty: false }));
    await it.startAll();
    await it.untilReady();
    await it.set("n1", "k1", null);
    await it.stop(...ALL);
    const rollBack = () => written.forEach((value, key) => it.written.set(key, value));

    await t.step("a forgotten volume is a warning, whatever starts came before", async () => {
      const forgotten = await lastRan(it.kv("n3"));
      await it.startAll(monday, ["n1", "n2"]);
      await it.untilReady();
      await it.stop("n1", "n2");
      await giveUp(it, "n1", { restored: "one" }, ({ uptimeMs }) => uptimeMs > 600);
      await it.startAll(() => ({ restored: "one" }));
      const { nodes, text } = await finding(it, "restore-apart");
      deepEqual(nodes, ALL);
      match((await it.admin("status")).stdout, /^Healthy: .* But see the warnings? below\.$/m);
      match(text, /'one' merged disks .* apart.* to n3 at .* undid nothing/);
      await untilLogged(it, "n2", /as 'one' at .* n1 20.*, n2 20.*, n3 20.*\n.*To restore again/);
      match(await (await it.call("n1", "/metrics")).text(), /warnings\{code="restore-apart".* 1$/m);
      await it.stop("n3");
      await it.start("n1");
      const restore = await restoreOf(it);
      deepEqual(restore.disks, disks.with(2, { ...disks[2], lastRanAt: forgotten }));
      await it.start("n3");
    });

    await t.step("the advice ends it, and an empty disk is named as such", async () => {
      const { next } = await finding(it, "restore-apart");
      match(next, /export.* Stop all nodes.* fresh copy .* every volume.* never used/);
      await it.set("n1", "since", "the wrong merge");
      await it.run(next, "export");
      await it.stop(...ALL);
      await it.startAll((id) => ({ ...id === "n1" ? it.empty() : monday(id), restored: "two" }));
      await it.untilHealthy();
      rollBack();
      match(await it.run(next, "import"), /^Imported 1 key\..*Left out [1-9]\d* keys/s);
      const whole = await it.admin(`import --dry-run --in ${it.lastExport}`);
      match(whole.stderr, /the restore 'one', which the cluster has given up.* --since 20/);
      await it.compare();
      const { name, checked, disks: told } = await restoreOf(it);
      const empty = { id: "n1", lastRanAt: null, empty: true };
      deepEqual([name, checked, told], ["two", true, disks.with(0, empty)]);
      match((await it.admin("status")).stdout, /as 'two' at .*n1 none \(it was empty\), n2\s+20/s);
    });

    let tuesday;
    await t.step("a flag that stays raises no warning, also after a crash", async () => {
      await it.nodes.get("n2").end("SIGKILL");
      await it.stop(...ALL);
      tuesday = snapshots(it);
      await it.startAll();
      await it.untilHealthy();
      for (const node of it.nodes.values()) doesNotMatch(node.logged(), /counted as no restore/);
    });

    await t.step("a used name on an older disk is a warning until the flag goes", async () => {
      await it.write();
      await it.start("n2", tuesday("n2"));
      await untilLogged(it, "n2", /--restored two counted as no restore.* To restore again/);
      await it.untilReady();
      await it.start("n2");
      const { nodes, next } = await finding(it, "restore-name-used");
      deepEqual(nodes, ["n2"]);
      match(next, /never used.*\n.*restart n2 without --restored/);
      await it.start("n2", { restored: null });
      await it.untilHealthy();
    });

    await t.step("so is a used name that comes back, or that meets a later disk", async () => {
      await it.start("n2", { restored: "two" });
      await it.start("n3", monday("n3"));
      const isOfBoth = ({ code, nodes }) => `${code} ${nodes}` === "restore-name-used n2,n3";
      await it.untilStatus("both warn", (all) => all.some(isOfBoth));
    });

    await t.step("snapshots from both sides of a restore are named as the cause", async () => {
      await it.stop(...ALL);
      const flags = (id) => ({ ...(id === "n1" ? monday : tuesday)(id), restored: "three" });
      const ended = it.startAll(flags).catch(() => {});
      await until("n1 answers", () => it.call("n1", "/health").catch(() => null));
      // Until the nodes have compared their snapshots, the advice names n2 and n3 without a cause.
      const namesCause = ([{ next }]) => /The last restore on n2 and n3/.test(next);
      const [{ next }] = await it.untilStatus("the cause", namesCause);
      for (const id of ALL) Deno.kill((await (await it.call(id, "/status")).json()).pid, "SIGKILL");
      await ended;
      equal(next.split(". ")[0], "The last restore on n2 and n3 was 'two'");
    });
  }));
