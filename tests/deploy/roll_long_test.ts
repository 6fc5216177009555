/**
 * Tests `roll.sh` on a scripted `kubectl`, for states that last only a moment in a cluster.
 * `rollout_outside_test.ts` has the real controllers.
 */
import assert from "node:assert/strict";
import { join } from "node:path";
import { withDirectory } from "../support/live_cluster.ts";
import { runTask } from "../support/new_machine.ts";
import { PROJECT } from "../support/sources.ts";

/** It shows the pods in the file `pods`. A deleted pod never ends, and `exec` runs `$EXEC`. */
const KUBECTL = `#!/bin/sh
case "$*" in
"get statefulset"*) echo 'OnDelete|2|2|new|3|-1' ;;
"get pods"*) cat pods ;;
exec*) exec $EXEC ;;
delete*) echo "$3" >> deleted && sed "/^$3/s/|old||/|old|t|/" pods > next && mv next pods ;;
esac
`;
const POD = {
  ready: "old||t|True",
  unready: "old||t|False",
  down: "old|||False",
  broken: "new|||False",
  updated: "new||t|True",
};

/** Runs the script until it gives up. Returns its errors, and the pods that it has deleted. */
async function roll(pods, exec = "true") {
  let result;
  await withDirectory(async (root) => {
    const write = (name, text) => Deno.writeTextFileSync(join(root, name), text, { mode: 0o700 });
    const lines = pods.map((pod, i) => `dynamo-${i}|${POD[pod]}|t|uid-${i}\n`).join("");
    write("kubectl", KUBECTL);
    write("pods", lines);
    write("deleted", "");
    const task = runTask("bash", {
      args: [join(PROJECT, "deploy/kubernetes/roll.sh")],
      cwd: root,
      env: { PATH: `${root}:${Deno.env.get("PATH")}`, PATIENCE_SECONDS: "2", EXEC: exec },
    });
    assert.equal((await task.ended).code, 1, task.stderr());
    result = { errors: task.stderr(), deleted: Deno.readTextFileSync(join(root, "deleted")) };
  });
  return result;
}

Deno.test("roll.sh: a pod that crashes is not given a template that does not work", async () => {
  const { errors, deleted } = await roll(["down", "ready", "broken"]);
  assert.match(errors, /dynamo-2 to be ready.* Held back until then: dynamo-0/);
  assert.equal(deleted, "");
});

Deno.test("roll.sh: pods that are down go first, and together if no pod is ready", async () => {
  assert.equal((await roll(["unready", "down", "down"])).deleted, "dynamo-1\ndynamo-2\n");
});

Deno.test("roll.sh: a pod that is down gets a template that works, as after an undo", async () => {
  assert.equal((await roll(["down", "broken", "updated"])).deleted, "dynamo-0\n");
});

Deno.test("roll.sh: no node is stopped while another is ending, whatever safe-to-stop says", async () => {
  assert.equal((await roll(["unready", "unready", "ready"])).deleted, "dynamo-0\n");
});

Deno.test({
  name: "roll.sh: it gives up on a call that hangs",
  ignore: Deno.build.os !== "linux",
}, async () => {
  const { errors, deleted } = await roll(["ready", "ready", "ready"], "sleep 600");
  assert.match(errors, /Gave up after 2 s of waiting for safe-to-stop dynamo-2/);
  assert.equal(deleted, "");
});
