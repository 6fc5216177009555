/**
 * Tests that this version and the last release can open each other's stores, even in the middle of
 * a recovery.
 */
import assert from "node:assert/strict";
import { join } from "node:path";
import { ClusterView } from "../../cluster/client/cluster_view.ts";
import { nodeProgram } from "../../cluster/launcher/node_program.ts";
import { HandStartedCluster } from "../../cluster/soak/hand_started_cluster.ts";
import { get, put } from "../support/rest_calls.ts";
import { until } from "../support/until.ts";
import { LATEST, withRelease } from "./released.ts";

const IDS = ["n1", "n2", "n3"];
const KEYS = Array.from({ length: 20 }, (_, i) => `k${i}`);

Deno.test(`the way back: ${LATEST} goes on with stores that are in doubt or half filled, and back again`, () =>
  withRelease(LATEST, async (project) => {
    const released = join(project, "cli", "node.ts");
    const current = await nodeProgram();
    const config = { n: 3, partitions: 8 };
    const cluster = await HandStartedCluster
      .start({ nodes: 3, hasList: true, config, onOutput: () => {} });
    const directories = IDS.map((id) => cluster.member(id)["files"].directory);
    const recoveryOf = async (id: string) => (await new ClusterView(cluster).status(id)).recovery;
    const stop = (...ids: string[]) =>
      Promise.all(ids.map((id) => cluster.member(id).end("SIGKILL")));
    const start = (program: string, ...ids: string[]) =>
      Promise.all(ids.map((id) => cluster.start(Object.assign(cluster.member(id), { program }))));
    const wipe = async (...ids: string[]) => {
      await stop(...ids);
      for (const id of ids) await Deno.remove(directories[IDS.indexOf(id)], { recursive: true });
    };
    const assertWhole = async () => {
      for (const id of IDS) {
        await until(`${id} is settled`, async () => (await recoveryOf(id)).status === "settled");
      }
      for (const key of KEYS) {
        const { status, text } = await get(cluster.founder.url, key, "r=3&sloppy=false");
        assert.deepEqual([status, text], [200, key]);
      }
      for (const id of IDS) {
        assert.equal((await new ClusterView(cluster).status(id)).keys, KEYS.length);
      }
    };
    /**
     * Gives n2 an empty disk while n1 is down, and then switches all nodes to the program `to`.
     */
    const changeDuringRefill = async (from: string, to: string) => {
      await stop("n1");
      await wipe("n2");
      await start(from, "n2");
      await until(
        "n2 waits only for n1",
        async () => `${(await recoveryOf("n2")).waitingFor}` === "n1",
      );
      await stop("n2", "n3");
      await start(to, "n2", "n3");
      await until("n2 waits for n1 again", async () => {
        const { status, waitingFor } = await recoveryOf("n2");
        return status === "recovering" && `${waitingFor}` === "n1";
      });
      await start(to, "n1");
      await assertWhole();
    };
    try {
      for (const key of KEYS) {
        assert.equal((await put(cluster.founder.url, key, key, { query: "w=3" })).status, 200);
      }
      await wipe("n2", "n3");
      await start(current, "n2", "n3");
      await assertWhole();
      for (const id of IDS) {
        await until(`${id} doubts`, async () => (await recoveryOf(id)).doubtful?.length === 8);
      }
      await stop("n3");
      await start(released, "n3");
      await assertWhole();
      assert.equal((await recoveryOf("n2")).doubtful?.length, 8, "an older member ends no doubt");
      await changeDuringRefill(current, released);
      await changeDuringRefill(released, current);
    } finally {
      await cluster.close();
    }
  }));
