/**
 * Tests clusters that mix nodes of a release with nodes of this version. Only the latest release is
 * tested under load here; `upgrade_release_test.ts` tests the older ones.
 */
import assert from "node:assert/strict";
import { join } from "node:path";
import { nodeProgram } from "../../cluster/launcher/node_program.ts";
import { HandStartedCluster } from "../../cluster/soak/hand_started_cluster.ts";
import { withSite } from "../../nodes/process/site_under_test.ts";
import { until } from "../support/until.ts";
import { LATEST, withRelease } from "./released.ts";
import { assertAllServe, testHints, testUpgrade, untilAllAreUp } from "./rolling_upgrade.ts";

const TOKEN = { DYNAMO_KV_TOKEN: "the-token-of-the-clients" };

testUpgrade(LATEST);
testHints(LATEST);

for (const release of ["04a3087", "e82594cd"] as const) {
  Deno.test(`upgrade: a newcomer and the status tell whether a member of ${release} has a token`, () =>
    withRelease(release, (project) =>
      withSite(async (site) => {
        const program = join(project, "cli", "node.ts");
        for (
          const [token, access, own] of [
            [{}, "open", "open"],
            [TOKEN, "token", "withheld"],
          ] as const
        ) {
          await using old = new Deno.Command(Deno.execPath(), {
            args: ["run", "-A", program, ...site.args(`old-${access}`, site.at("n1", 0))],
            env: token,
            cwd: project,
            stdout: "null",
            stderr: "null",
          }).spawn();
          await site.start(access, ...site.at("n2", 1), "--join", site.url(0), "--no-admit");
          assert.equal((await site.status(1)).kvAccess, own);
          const { stdout } = await site.run(`status --json --url ${site.url(0)}`);
          assert.equal(JSON.parse(stdout).nodes[0].kvAccess, access);
          await site.stop(access);
          old.kill("SIGKILL");
          await old.status;
        }
      })));
}

Deno.test("upgrade: a node of 04a3087 joins and restarts among nodes with a setting that it lacks", async () => {
  await withRelease("04a3087", async (project) => {
    const cluster = await HandStartedCluster.start({
      program: await nodeProgram(),
      nodes: 2,
      config: { n: 3, partitions: 8, readFanout: "quorum" },
      onOutput: () => {},
    });
    try {
      await cluster.join(join(project, "cli", "node.ts"));
      await cluster.untilJoined();
      const released = cluster.member("n3");
      await released.end("SIGTERM");
      await cluster.start(released);
      await untilAllAreUp(cluster);
      await assertAllServe(cluster, "with readFanout quorum");
    } finally {
      await cluster.close();
    }
  });
});

const ZONED = {
  nodes: 5,
  zones: ["a", "a", "a", "b", "b"],
  // A join picks its partitions without a seed. With only 16 partitions, the old and new placement
  // rules would agree by chance on one ring in 500.
  config: { n: 4, partitions: 64 },
  onOutput: () => {},
};

Deno.test("upgrade: a zoned cluster of e82594cd with N = 4 keeps its owners, and grows by its own rule", async () => {
  await withRelease("e82594cd", async (project) => {
    const program = join(project, "cli", "node.ts");
    const cluster = await HandStartedCluster.start({ ...ZONED, program });
    const ringAt = (id) => cluster.client.ask(cluster.member(id).url, "GET /ring");
    try {
      const { ranges } = await ringAt("n1");
      const isCrowded = ({ primaries }) => ["n1", "n2", "n3"].every((id) => primaries.includes(id));
      assert.ok(ranges.some(isCrowded), "the two rules differ on this ring");
      for (const id of ["n1", "n2"]) {
        const node = cluster.member(id);
        await node.end("SIGTERM");
        node.program = await nodeProgram();
        await cluster.start(node);
        await untilAllAreUp(cluster);
      }
      await cluster.untilJoined();
      assert.deepEqual((await ringAt("n1")).ranges, ranges);
      await cluster.join(await nodeProgram());
      await cluster.untilJoined();
      assert.deepEqual((await ringAt("n6")).ranges, (await ringAt("n5")).ranges);
      await assertAllServe(cluster, "with both releases");
    } finally {
      await cluster.close();
    }
  });
});

Deno.test("upgrade: a new cluster with N = 4 fills zones in rounds, and refuses a node of e82594cd", async () => {
  await withRelease("e82594cd", async (project) => {
    const output: string[] = [];
    const onOutput = (...parts) => output.push(JSON.stringify(parts));
    const cluster = await HandStartedCluster.start({ ...ZONED, onOutput });
    try {
      const { ranges } = await cluster.client.ask(cluster.founder.url, "GET /ring");
      assert.ok(ranges.every(({ primaries: ids }) => ids.includes("n4") && ids.includes("n5")));
      const program = join(project, "cli", "node.ts");
      const isRefused = (id) => output.some((line) => line.includes(`'${id}' lacks the zone rule`));
      const member = cluster.member("n2");
      await member.end("SIGTERM");
      member.program = program;
      await cluster.start(member).catch(() => {});
      await until("a member that was downgraded is refused", () => isRefused("n2"));
      await cluster.join(program).catch(() => {});
      await until("a newcomer is refused", () => isRefused("n6"));
      const { members } = await cluster.client.ask(cluster.founder.url, "GET /ring");
      assert.equal(members.length, 5);
    } finally {
      await cluster.close();
    }
  });
});
