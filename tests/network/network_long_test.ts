/**
 * Takes a cluster on five hosts through faults and changes. The hosts are network namespaces: see
 * `hosts.ts`.
 */
import assert from "node:assert/strict";
import { join } from "node:path";
import { nodeProgram } from "../../cluster/launcher/node_program.ts";
import { LATEST, withRelease } from "../released/released.ts";
import { withDirectory } from "../support/live_cluster.ts";
import { PROJECT } from "../support/sources.ts";
import { whyNoHosts } from "./hosts.ts";

const obstacle = await whyNoHosts();
if (obstacle !== null) {
  console.warn(
    `\n!!! NOT TESTED: a cluster on several hosts. It needs Linux, iproute2, util-linux, and the\n` +
      `!!! permission to make network namespaces: ${obstacle}\n`,
  );
}

Deno.test({
  name: "five hosts lose no write through an upgrade, new secrets, cuts, a new disk and a move",
  ignore: obstacle !== null,
  fn: () =>
    withRelease(LATEST, (release) =>
      withDirectory(async (directory) => {
        const story = join(PROJECT, "tests", "network", "story.ts");
        const programs = [join(release, "cli", "node.ts"), await nodeProgram()];
        const { code } = await new Deno.Command("unshare", {
          args: ["-rn", Deno.execPath(), "run", "-A", "--cached-only", story, ...programs],
          cwd: directory,
          env: { NO_PROXY: "*", no_proxy: "*", NO_COLOR: "1" },
        }).spawn().status;
        assert.equal(code, 0, "the output above names the step that failed");
      })),
});

Deno.test({
  name: "nodes found, join and restart while the first name server is silent and names are new",
  ignore: obstacle !== null,
  fn: () =>
    withDirectory(async (directory) => {
      const story = join(PROJECT, "tests", "network", "slow_names.ts");
      const { code } = await new Deno.Command("unshare", {
        args: ["-rnm", Deno.execPath(), "run", "-A", "--cached-only", story, await nodeProgram()],
        cwd: directory,
        env: { NO_PROXY: "*", no_proxy: "*", NO_COLOR: "1" },
      }).spawn().status;
      assert.equal(code, 0, "the output above names the step that failed");
    }),
});
