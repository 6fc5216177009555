/**
 * Tests the package's `roll.sh` with Kubernetes' real controllers, the manifest's own values, and
 * real nodes that answer `safe-to-stop`. Only the kubelet is a stand-in. This needs the programs
 * that `controllers_outside_test.ts` needs, and takes about five minutes.
 */
import assert from "node:assert/strict";
import { join } from "node:path";
import { VERSION } from "../../nodes/system/version.ts";
import { withDirectory } from "../support/live_cluster.ts";
import { runTask, type Task } from "../support/new_machine.ts";
import { until } from "../support/until.ts";
import { broken, guidesInit, newStatefulSet, podLaunch, statefulSet } from "./deploy_files.ts";
import { Kubelet, MISSING_IMAGE } from "./kubelet.ts";
import { bashWithKubectl, withControlPlane } from "./kubernetes.ts";
import { Machines, setUp, TOKEN } from "./machines.ts";
import { addMachines, NODES, Objects } from "./objects.ts";

const FILES = "prefix/lib/node_modules/dynamo-simulator/deploy/kubernetes";
const MIN_READY_SECONDS = statefulSet().spec.minReadySeconds;
/** Long enough for the script to stop a pod, if it wrongly wants to. */
const SHORT_PATIENCE_SECONDS = MIN_READY_SECONDS + 10;

class Operator {
  constructor(
    readonly root: string,
    readonly objects: Objects,
    readonly machines: Machines,
    readonly kubelet: Kubelet,
  ) {}

  start(patienceSeconds = 120): Task {
    const env = {
      PATH: `${this.root}:${Deno.env.get("PATH")}`,
      KUBECONFIG: join(this.root, "kubeconfig"),
      HOME: this.root,
      PATIENCE_SECONDS: `${patienceSeconds}`,
    };
    return runTask("bash", { args: [join(FILES, "roll.sh")], cwd: this.root, env });
  }

  /** Runs the script, expects the exit code, and returns the script's errors. */
  async roll(code: number): Promise<string> {
    const task = this.start(code === 0 ? undefined : SHORT_PATIENCE_SECONDS);
    assert.equal((await task.ended).code, code, task.stdout() + task.stderr());
    return task.stderr();
  }

  async untilReady(count: number): Promise<void> {
    await until(`${count} pods are ready`, async () => {
      return await this.objects.field("statefulset/dynamo", ".status.readyReplicas") === `${count}`;
    });
  }

  /** Checks which pods were deleted since the last call, and that no running one went too soon. */
  assertReplaced(...pods: string[]): void {
    const deletions = this.kubelet.deletions.splice(0);
    assert.deepEqual(deletions.map(({ pod }) => pod), pods);
    for (const { pod, othersReadyMs } of deletions.filter(({ wasRunning }) => wasRunning)) {
      assert.ok(
        othersReadyMs >= MIN_READY_SECONDS * 1_000,
        `${pod} went after ${othersReadyMs} ms`,
      );
    }
  }
}

async function upgradesWithPodDown(operator: Operator): Promise<void> {
  const { root, objects, machines, kubelet } = operator;
  // The manifest of 0.6.0 has no strategy, so the API server fills in a rolling update.
  const earlier = newStatefulSet().replace(
    / +updateStrategy:\n( {4}.*\n)+/,
    "",
  );
  await Deno.writeTextFile(join(root, "earlier.yaml"), broken(earlier, `:${VERSION}`, ":0.6.0"));
  await objects.run("apply", "-f", join(root, "earlier.yaml"));
  await until("three pods run", async () => {
    return (await objects.pods(NODES)).filter(({ status }) => status.phase === "Running").length ===
      3;
  });
  await machines.run(0, guidesInit("kubectl exec dynamo-0 "));
  await operator.untilReady(3);
  assert.match(await operator.roll(2), /must be OnDelete: it is RollingUpdate/);
  assert.equal((await machines.call(0, "/kv/greeting", { method: "PUT", body: "hello" }))[0], 200);
  await kubelet.crash(0);
  await operator.untilReady(2);

  const applied = await bashWithKubectl(root, `bash ${FILES}/apply.sh`, root);
  assert.ok(applied.success, applied.output);
  const interrupted = operator.start();
  await interrupted.untilOutput(/Replacing dynamo-2/);
  await until("dynamo-2 is deleted", () => kubelet.deletions.length > 1).finally(interrupted.end);
  await operator.roll(0);
  operator.assertReplaced("dynamo-0", "dynamo-2", "dynamo-1");
  for (const { spec } of await objects.pods(NODES)) {
    assert.equal(spec.containers[0].image, `dynamo-simulator:${VERSION}`);
  }
  assert.deepEqual(await machines.call(1, "/kv/greeting?r=3"), [200, "hello"]);
}

async function stopsAtBrokenRevision(operator: Operator): Promise<void> {
  await operator.objects.run("set", "image", "statefulset/dynamo", `node=${MISSING_IMAGE}`);
  assert.match(await operator.roll(1), /waiting for dynamo-2 to be ready/);
  operator.assertReplaced("dynamo-2");
  await operator.objects.run("rollout", "undo", "statefulset/dynamo");
  await operator.roll(0);
  operator.assertReplaced("dynamo-2");
}

async function obeysSafeToStop(operator: Operator): Promise<void> {
  const { root, objects, machines, kubelet } = operator;
  const reload = async (token: string) => {
    await Deno.writeTextFile(join(root, "token"), token);
    machines.signal(0, "SIGHUP");
  };
  // All pods stay ready, but none could start again with this file.
  await reload("");
  await objects.run("rollout", "restart", "statefulset/dynamo");
  assert.match(await operator.roll(1), /not safe to stop dynamo-2:\n.*files that cannot work/);

  kubelet.failProbes(1);
  await operator.untilReady(2);
  const task = operator.start();
  try {
    await task.untilOutput(/not safe to stop dynamo-1/);
    operator.assertReplaced();
    await reload(TOKEN);
    await until("a pod is deleted", () => kubelet.deletions.length > 0);
  } finally {
    await task.end();
  }
  operator.assertReplaced("dynamo-1");
}

Deno.test("deploy: a rollout never stops a second pod", (t) =>
  withDirectory((root) =>
    withControlPlane(root, async (kubectl) => {
      await setUp(root);
      const objects = new Objects(root, kubectl);
      await addMachines(objects);
      await using machines = new Machines(root, [0, 1, 2].map((pod) => podLaunch(pod)));
      await using kubelet = new Kubelet(objects, machines);
      await kubelet.writeKubectl(root);
      const operator = new Operator(root, objects, machines, kubelet);
      await t.step(
        "an upgrade with a pod that is down, interrupted and run again",
        () => upgradesWithPodDown(operator),
      );
      await t.step(
        "a revision that never becomes ready costs one pod, and is rolled back",
        () => stopsAtBrokenRevision(operator),
      );
      await t.step(
        "a running node, ready or not, is stopped only if that is safe",
        () => obeysSafeToStop(operator),
      );
    })
  ));
