/** Reads and writes the objects of a Kubernetes control plane. */
import assert from "node:assert/strict";
import { join } from "node:path";
import type { Kubectl } from "./kubernetes.ts";

export interface Pod {
  readonly metadata: { name: string; uid: string; deletionTimestamp?: string };
  readonly spec: { nodeName?: string; containers: { image: string }[] };
  readonly status: { phase: string };
}

export class Objects {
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

export const NODES = "app.kubernetes.io/name=dynamo";

/** Adds a tainted control plane, two workers, and three volumes. */
export async function addMachines(objects: Objects): Promise<void> {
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
