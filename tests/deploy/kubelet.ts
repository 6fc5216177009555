/**
 * Stands in for the kubelet. It runs a real node for each pod of the StatefulSet, probes it, and
 * reports its state to the API server. It also serves `kubectl exec`, with the real `dynamo`.
 */
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { outputOf } from "../package/installed_package.ts";
import { statefulSet } from "./deploy_files.ts";
import type { Machines } from "./machines.ts";
import { NODES, type Objects, type Pod } from "./objects.ts";

/** An image that cannot be pulled. */
export const MISSING_IMAGE = "missing:1";
const ROUND_MS = 300;

interface Container {
  readonly uid: string;
  /** Null if the node does not run. */
  startedAt: string | null;
  readySinceMs: number | null;
  reported?: string;
}

/** The deletion of a pod, with what the kubelet knew when it noticed. */
interface Deletion {
  readonly pod: string;
  readonly wasRunning: boolean;
  /** For how long all other pods had been ready; null if one was not. */
  readonly othersReadyMs: number | null;
}

export class Kubelet implements AsyncDisposable {
  readonly deletions: Deletion[] = [];
  /** The pods whose probes fail, by uid, although their nodes serve. */
  private readonly failingProbes = new Set<string>();
  private readonly containers = new Map<number, Container>();
  private readonly probe = statefulSet().spec.template.spec.containers[0].readinessProbe.httpGet;
  private isEnding = false;
  private readonly running: Promise<void>;

  constructor(private readonly objects: Objects, private readonly machines: Machines) {
    this.running = this.run();
  }

  /** Ends a pod's node. It stays down until the pod is replaced. */
  async crash(node: number): Promise<void> {
    this.containers.get(node).startedAt = null;
    await this.machines.stop(node);
  }

  failProbes(node: number): void {
    this.failingProbes.add(this.containers.get(node).uid);
  }

  /** Writes a `kubectl` into `directory` that runs `exec` itself, and passes all else on. */
  async writeKubectl(directory: string): Promise<void> {
    const quoted = (word: string) => `'${word.replaceAll("'", `'\\''`)}'`;
    const real = (await outputOf(directory, "sh", "-c", "command -v kubectl")).trim();
    const cases = [0, 1, 2].map((node) => {
      const env = this.machines.asOn(node, []).map(quoted).join(" ");
      const command = `"\${@/'http://127.0.0.1:9101'/${this.machines.url(node)}}"`;
      return `"exec dynamo-${node} --") shift 3; exec env ${env} ${command} ;;`;
    });
    const script = ["#!/usr/bin/env bash", 'case "$1 $2 $3" in', ...cases, "esac"];
    script.push(`exec ${quoted(real)} "$@"`);
    await Deno.writeTextFile(join(directory, "kubectl"), script.join("\n"), { mode: 0o755 });
  }

  private async run(): Promise<void> {
    while (!this.isEnding) {
      for (const pod of await this.objects.pods(NODES)) {
        const node = Number(pod.metadata.name.split("-")[1]);
        if (pod.metadata.deletionTimestamp !== undefined) await this.end(node, pod);
        else if (pod.spec.nodeName !== undefined) await this.keep(node, pod);
      }
      await pause(ROUND_MS);
    }
  }

  private async end(node: number, { metadata: { name } }: Pod): Promise<void> {
    const since = [0, 1, 2].filter((other) => other !== node)
      .map((other) => this.containers.get(other)?.readySinceMs ?? null);
    const othersReadyMs = since.includes(null) ? null : performance.now() - Math.max(...since);
    const wasRunning = Boolean(this.containers.get(node)?.startedAt);
    this.deletions.push({ pod: name, wasRunning, othersReadyMs });
    this.containers.delete(node);
    if (wasRunning) await this.machines.stop(node);
    await this.objects.run("delete", "pod", name, "--force", "--wait=false");
  }

  private async keep(node: number, { metadata: { name, uid }, spec }: Pod): Promise<void> {
    if (this.containers.get(node)?.uid !== uid) {
      const starts = spec.containers[0].image !== MISSING_IMAGE;
      if (starts) this.machines.start(node);
      const startedAt = starts ? new Date().toISOString() : null;
      this.containers.set(node, { uid, startedAt, readySinceMs: null });
    }
    const container = this.containers.get(node);
    const isReady = !this.failingProbes.has(uid) &&
      await this.machines.call(node, this.probe.path).then(([code]) => code === 200, () => false);
    container.readySinceMs = isReady ? container.readySinceMs ?? performance.now() : null;
    const { startedAt } = container;
    if (container.reported === `${isReady} ${startedAt}`) return;
    container.reported = `${isReady} ${startedAt}`;
    const status = isReady ? "True" : "False";
    const state = startedAt === null ? { waiting: {} } : { running: { startedAt } };
    await this.objects.report(name, {
      phase: "Running",
      conditions: [{ type: "Ready", status, lastTransitionTime: new Date().toISOString() }],
      containerStatuses: [{ name: "node", ready: isReady, state }],
    });
  }

  [Symbol.asyncDispose](): Promise<void> {
    this.isEnding = true;
    return this.running;
  }
}
