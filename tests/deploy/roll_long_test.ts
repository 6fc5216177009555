/**
 * Tests `roll.sh` on a scripted `kubectl`, for events that must come at a certain step.
 * `rollout_outside_test.ts` has the real controllers.
 */
import assert from "node:assert/strict";
import { join } from "node:path";
import { withDirectory } from "../support/live_cluster.ts";
import { runTask } from "../support/new_machine.ts";
import { PROJECT } from "../support/sources.ts";

/** It shows the file `first` at the first look, and then `later`. Its `exec` never answers. */
const KUBECTL = `#!/bin/sh
case "$*" in
"get statefulset"*) echo 'OnDelete|2|2|new|3|-1' ;;
"get pods"*) cat first && cp later first ;;
exec*) exec sleep 600 ;;
delete*) echo "$3" >> deleted && sed "/^$3/s/|old|/|new|/" later > first && cp first later ;;
esac
`;
const POD = { ready: "old||t|True", down: "old|||False", broken: "new|||False" };

/** Runs the script until it gives up. Returns its errors, and the pods that it has deleted. */
async function roll(first, later = first) {
  let result;
  await withDirectory(async (root) => {
    const write = (name, text) => Deno.writeTextFileSync(join(root, name), text, { mode: 0o700 });
    const lines = (pods) => pods.map((pod, i) => `dynamo-${i}|${POD[pod]}|t|uid-${i}\n`).join("");
    write("kubectl", KUBECTL);
    write("first", lines(first));
    write("later", lines(later));
    write("deleted", "");
    const task = runTask("bash", {
      args: [join(PROJECT, "deploy/kubernetes/roll.sh")],
      cwd: root,
      env: { PATH: `${root}:${Deno.env.get("PATH")}`, PATIENCE_SECONDS: "2" },
    });
    assert.equal((await task.ended).code, 1, task.stderr());
    result = { errors: task.stderr(), deleted: Deno.readTextFileSync(join(root, "deleted")) };
  });
  return result;
}

Deno.test("roll.sh: a pod that crashes is not given a template that does not work", async () => {
  const { deleted } = await roll(["ready", "ready", "broken"], ["down", "ready", "broken"]);
  assert.equal(deleted, "");
});

Deno.test("roll.sh: pods that are down at the start do not wait for each other", async () => {
  assert.equal((await roll(["down", "down", "ready"])).deleted, "dynamo-0\ndynamo-1\n");
});

Deno.test({
  name: "roll.sh: it gives up on a call that hangs",
  ignore: Deno.build.os !== "linux",
}, async () => {
  const { errors, deleted } = await roll(["ready", "ready", "ready"]);
  assert.match(errors, /Gave up after 2 s of waiting for safe-to-stop dynamo-2/);
  assert.equal(deleted, "");
});
