/** Builds nodes with a planted bug, which show that a check of the soak test can fail. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { nodeProgram } from "../../cluster/launcher/node_program.ts";
import { withDirectory } from "../support/live_cluster.ts";
import { copyCheckout } from "../support/new_machine.ts";
import { PROJECT } from "../support/sources.ts";

/** Makes the function `name`, at the top level of `file`, return the expression `returns` at once. */
export interface Bug {
  readonly file: string;
  readonly name: string;
  readonly returns: string;
}

/** Runs `work` with the path of a node's program that has these bugs. */
export function withBugs(bugs: readonly Bug[], work: (program: string) => Promise<void>) {
  return withDirectory(async (directory) => {
    const project = join(directory, "project");
    await copyCheckout(PROJECT, project);
    for (const { file, name, returns } of bugs) {
      const code = await Deno.readTextFile(join(project, file));
      const head = new RegExp(`^(export )?function ${name}\\([^]*?\\): .* \\{$`, "m");
      assert.match(code, head, `${file} has no function ${name}`);
      await Deno.writeTextFile(join(project, file), code.replace(head, `$& return ${returns};`));
    }
    await work(await nodeProgram(project));
  });
}
