/**
 * Collects the work counters of real nodes (messages, bytes, hints and steps) from their status. A
 * process counts from its own start, and its counters are lost when it is killed. So they are read
 * often, and summed over all processes that a node has had.
 */
import { isRepair, type WorkReading } from "../../lib/experiments/figures/work.ts";
import type { NodeStatus } from "../../lib/node_api/routes.ts";
import type { ClusterView } from "../client/cluster_view.ts";

const READ_INTERVAL_MS = 250;

export class LiveWork {
  readonly readings: WorkReading[] = [];
  private readonly byProcess = new Map<number, NodeStatus>();
  private readonly timer = setInterval(() => this.read(), READ_INTERVAL_MS);

  constructor(
    private readonly view: ClusterView,
    private readonly nodes: readonly string[],
    private readonly nowUs: () => number,
  ) {}

  async read(): Promise<void> {
    // A failed request is ignored: a node that a fault has just stopped keeps its last status.
    await Promise.allSettled(this.view.running.map(async (id) => {
      const status = await this.view.status(id);
      const isNewer = status.uptimeMs >= (this.byProcess.get(status.pid)?.uptimeMs ?? 0);
      if (isNewer) this.byProcess.set(status.pid, status);
    }));
    const sum = (count: (status: NodeStatus) => number): number =>
      [...this.byProcess.values()].reduce((total, status) => total + count(status), 0);
    this.readings.push({
      atUs: this.nowUs(),
      messages: sum(({ work }) => work.messages),
      bytes: sum((status) => bytesOf(status, () => true)),
      repairBytes: sum((status) => bytesOf(status, isRepair)),
      hints: sum(({ counters }) => counters.hintsStored),
      steps: this.nodes.map((node) => sum(({ id, work }) => id === node ? work.steps : 0)),
      busyUs: [],
    });
  }

  stop(): void {
    clearInterval(this.timer);
  }
}

function bytesOf({ traffic }: NodeStatus, counts: typeof isRepair): number {
  return Object.entries(traffic).reduce((sum, [name, { sentBytes, receivedBytes }]) => {
    const [method = "", purpose] = name.split("/");
    return counts(method, purpose) ? sum + sentBytes + receivedBytes : sum;
  }, 0);
}
