/**
 * Runs Kubernetes' real scheduler and controllers on the files in `deploy/`. The machines exist
 * only as API objects, and the test reports the pods' states in place of a kubelet. This needs
 * `kube-scheduler` and `kube-controller-manager` on the PATH, and the programs that
 * `deploy_outside_test.ts` needs.
 */
import assert from "node:assert/strict";
import { withDirectory } from "../support/live_cluster.ts";
import { until } from "../support/until.ts";
import { deployFile, newStatefulSet } from "./deploy_files.ts";
import { withControlPlane } from "./kubernetes.ts";
import { addMachines, NODES, Objects } from "./objects.ts";

const READY = { phase: "Running", conditions: [{ type: "Ready", status: "True" }] };

async function placesFounders(objects: Objects): Promise<void> {
  await addMachines(objects);
  await objects.create(deployFile("kubernetes/disruption-budget.yaml"));
  await objects.create(newStatefulSet());
  const machines = async () =>
    (await objects.pods(NODES)).flatMap(({ spec }) => spec.nodeName ?? []);
  await until("three pods have a machine", async () => (await machines()).length === 3);
  assert.deepEqual(new Set(await machines()), new Set(["worker1", "worker2"]));
}

async function budgetsOnePod(objects: Objects): Promise<void> {
  const allowed = (count: string) =>
    until(`the budget allows ${count} evictions`, async () => {
      return await objects.field("pdb/dynamo", ".status.disruptionsAllowed") === count;
    });
  for (const i of [0, 1, 2]) await objects.report(`dynamo-${i}`, READY);
  await allowed("1");
  await objects.report("dynamo-0", { conditions: [{ type: "Ready", status: "False" }] });
  await allowed("0");
}

async function repeatsOnlyInterruptedShards(objects: Objects): Promise<void> {
  await objects.create(deployFile("batch/job.yaml"));
  const podsOf = (index: number) =>
    objects.pods(`batch.kubernetes.io/job-completion-index=${index}`);
  const end = async (index: number, exitCode: number, conditions: object[] = []) => {
    const waiting = async () =>
      (await podsOf(index)).find(({ status }) => status.phase === "Pending");
    await until(`shard ${index} has a new pod`, async () => await waiting() !== undefined);
    const state = { terminated: { exitCode, finishedAt: "2000-01-01T00:00:00Z" } };
    await objects.report((await waiting())?.metadata.name ?? "", {
      phase: exitCode === 0 ? "Succeeded" : "Failed",
      conditions,
      containerStatuses: [{ name: "sweep", state }],
    });
  };
  await end(0, 1);
  await end(1, 2);
  await end(2, 137);
  // Shard 3 is evicted more often than it may be retried. An eviction must not count, whatever the
  // exit code.
  for (const code of [130, 143, 137, 1, 143]) {
    await end(3, code, [{ type: "DisruptionTarget", status: "True" }]);
  }
  for (const index of [2, 3, 4, 5, 6, 7]) await end(index, 0);
  const status = (path: string) => objects.field("job/dynamo-sweep", `.status.${path}`);
  await until(
    "the Job has ended",
    async () => /\bFailed\b/.test(await status("conditions[*].type")),
  );
  assert.equal(await status("failedIndexes"), "0,1");
  assert.equal(await status("completedIndexes"), "2-7");
  for (const index of [0, 1]) assert.equal((await podsOf(index)).length, 1);
}

Deno.test("deploy: Kubernetes' controllers run the StatefulSet and the Job as meant", (t) =>
  withDirectory((directory) =>
    withControlPlane(directory, async (kubectl) => {
      const objects = new Objects(directory, kubectl);
      await t.step(
        "three founders start beside a tainted control plane, before any is ready",
        () => placesFounders(objects),
      );
      await t.step(
        "the disruption budget waits for a pod that is not ready",
        () => budgetsOnePod(objects),
      );
      await t.step(
        "a shard is repeated after a kill or an eviction, and not after a fault",
        () => repeatsOnlyInterruptedShards(objects),
      );
    })
  ));
