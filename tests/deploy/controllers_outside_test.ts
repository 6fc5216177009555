/**
 * Runs Kubernetes' real scheduler and controllers on the files in `deploy/`. The machines exist
 * only as API objects, and the test reports the pods' states in place of a kubelet. This needs
 * `kube-scheduler` and `kube-controller-manager` on the PATH, and the programs that
 * `deploy_outside_test.ts` needs.
 */
import assert from "node:assert/strict";
import { join } from "node:path";
import { withDirectory } from "../support/live_cluster.ts";
import { until } from "../support/until.ts";
import { broken, deployFile } from "./deploy_files.ts";
import { type Kubectl, withControlPlane } from "./kubernetes.ts";

interface Pod {
  readonly metadata: { name: string; deletionTimestamp?: string; labels: Record<string, string> };
  readonly spec: { nodeName?: string };
  readonly status: { phase: string };
}

class Objects {
  constructor(private readonly directory: string, private readonly kubectl: Kubectl) {}

  async run(...args: string[]): Promise<string> {
    const { success, output } = await this.kubectl(...args);
    assert.ok(success, output);
    return output;
  }

  async create(text: string): Promise<void> {
    const path = join(this.directory, "object.yaml");
    await Deno.writeTextFile(path, text);
    await this.run("create", "-f", path);
  }

  field(object: string, path: string): Promise<string> {
    return this.run("get", object, `--output=jsonpath={${path}}`);
  }

  async pods(selector: string): Promise<Pod[]> {
    return JSON.parse(await this.run("get", "pods", `--selector=${selector}`, "--output=json"))
      .items;
  }

  async report(pod: string, status: object): Promise<void> {
    await this.run("patch", "pod", pod, "--subresource=status", "-p", JSON.stringify({ status }));
  }
}

const NODES = "app.kubernetes.io/name=dynamo";
const READY = { phase: "Running", conditions: [{ type: "Ready", status: "True" }] };

async function addMachines(objects: Objects): Promise<void> {
  const room = "{ cpu: 16, memory: 64Gi, pods: 110 }";
  const taint = "{ key: node-role.kubernetes.io/control-plane, effect: NoSchedule }";
  for (const [i, name] of ["control", "worker1", "worker2"].entries()) {
    await objects.create(`apiVersion: v1
kind: Node
metadata: { name: ${name}, labels: { kubernetes.io/hostname: ${name} } }
spec: { taints: [${name === "control" ? taint : ""}] }
status: { allocatable: ${room}, capacity: ${room} }
---
apiVersion: v1
kind: PersistentVolume
metadata: { name: v${i} }
spec: { capacity: { storage: 10Gi }, accessModes: [ReadWriteOnce], hostPath: { path: /v${i} } }`);
  }
}

async function placesFounders(objects: Objects): Promise<void> {
  await addMachines(objects);
  await objects.create(deployFile("kubernetes/disruption-budget.yaml"));
  const set = deployFile("kubernetes/statefulset.yaml");
  await objects.create(broken(set, "minReadySeconds: 15", "minReadySeconds: 0"));
  const machines = async () =>
    (await objects.pods(NODES)).flatMap(({ spec }) => spec.nodeName ?? []);
  await until("three pods have a machine", async () => (await machines()).length === 3);
  assert.deepEqual(new Set(await machines()), new Set(["worker1", "worker2"]));
}

async function rollsOneByOne(objects: Objects): Promise<void> {
  const allowed = (count: string) =>
    until(`the budget allows ${count} evictions`, async () => {
      return await objects.field("pdb/dynamo", ".status.disruptionsAllowed") === count;
    });
  const ending = async () =>
    (await objects.pods(NODES)).filter(({ metadata }) => metadata.deletionTimestamp !== undefined)
      .map(({ metadata }) => metadata.name);
  for (const i of [0, 1, 2]) await objects.report(`dynamo-${i}`, READY);
  await allowed("1");
  await objects.run("rollout", "restart", "statefulset/dynamo");
  for (const [done, pod] of ["dynamo-2", "dynamo-1", "dynamo-0"].entries()) {
    await until(`${pod} is stopped`, async () => (await ending()).length > 0);
    assert.deepEqual(await ending(), [pod]);
    await objects.run("delete", "pod", pod, "--force", "--wait=false");
    await until(`${pod} is there again`, async () => {
      const updated = await objects.field("statefulset/dynamo", ".status.updatedReplicas");
      return Number(updated) === done + 1 &&
        await objects.field(`pod/${pod}`, ".spec.nodeName") !== "";
    });
    // The pod is reported as running but not ready, as if its probe failed.
    await objects.report(pod, { phase: "Running" });
    await allowed("0");
    assert.deepEqual(await ending(), []);
    await objects.report(pod, READY);
  }
  await allowed("1");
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
      await t.step("three founders start beside a tainted control plane, before any is ready", () =>
        placesFounders(objects));
      await t.step("a rollout and the disruption budget wait for a pod that is not ready", () =>
        rollsOneByOne(objects));
      await t.step("a shard is repeated after a kill or an eviction, and not after a fault", () =>
        repeatsOnlyInterruptedShards(objects));
    })
  ));
