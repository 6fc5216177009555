/**
 * Sends records to all their owners, and counts a record as written when W of them have it on disk.
 *
 * Each attempt counts the owners of one view of the ring, so that a former owner and its successor are
 * never counted as two copies. A merge can be repeated, so whatever has failed is simply sent again.
 */
import { setTimeout as delay } from "node:timers/promises";
import { asFailure, ClusterError } from "../../../cluster/client/cluster_error.ts";
import { positionOf } from "../../../lib/dynamo/ring/position.ts";
import type { NodeId } from "../../../lib/dynamo/types/ids.ts";
import { lastIndexWhere } from "../../../lib/dynamo/util/search.ts";
import type { VersionMode } from "../../../lib/dynamo/versions/versions.ts";
import type { Shape } from "../../../lib/node_api/routes.ts";
import type { KeyVersions } from "../../../nodes/backup/messages.ts";
import type { Members } from "../../../cluster/client/members.ts";
import { type Asker, askMember } from "./requests.ts";

const PAUSE_MS = 250;
/** A batch waits for a commit, which may take much longer than an answer from memory. */
const TIMEOUTS_PER_BATCH = 3;

type Ring = Shape<"Ring">;

interface Attempt {
  readonly record: KeyVersions;
  readonly owners: readonly NodeId[];
  readonly refusals: Map<NodeId, string>;
}

export class OwnerWriter {
  /** The owners that lack records which a quorum has: how many, and the last cause. */
  readonly behind = new Map<NodeId, { readonly keys: number; readonly reason: string }>();
  /** Members that have not answered. They are left out for a while, unless a quorum needs them. */
  private readonly silent = new Map<NodeId, { reason: string; retryAtMs: number }>();
  private turn = 0;
  private ring: Promise<Ring>;

  constructor(
    private readonly access: Asker,
    private readonly cluster: Members,
    private readonly mode: VersionMode,
  ) {
    for (const { id, failure } of cluster.unreached) this.leaveOut(id, failure, access.timeoutMs);
    this.ring = this.readRing();
  }

  /** Throws {@link ClusterError} if a record does not reach its quorum in time. */
  async write(records: readonly KeyVersions[]): Promise<void> {
    const { w } = this.cluster.reached[0].status.config;
    let deadlineMs: number | undefined;
    for (let left = records; left.length > 0;) {
      const attempts = await this.send(left, deadlineMs !== undefined);
      const needed = ({ owners }: Attempt) => Math.min(w, owners.length);
      const stored = ({ owners, refusals }: Attempt) => owners.length - refusals.size;
      const { done = [], failed = [] } = Object.groupBy(
        attempts,
        (attempt) => stored(attempt) >= needed(attempt) ? "done" : "failed",
      );
      for (const [id, reason] of done.flatMap(({ refusals }) => [...refusals])) {
        this.behind.set(id, { keys: (this.behind.get(id)?.keys ?? 0) + 1, reason });
      }
      const [first] = failed;
      if (first === undefined) return;
      deadlineMs ??= performance.now() + this.access.timeoutMs;
      if (performance.now() > deadlineMs) {
        const causes = [...first.refusals].map(([id, reason]) => `${id}: ${reason}`).join("; ");
        const message = `'${first.record.key}' is on ${stored(first)} of the ${needed(first)} ` +
          `owners needed (${causes})`;
        throw new ClusterError("failed", message);
      }
      await delay(PAUSE_MS);
      this.ring = this.readRing();
      left = failed.map(({ record }) => record);
    }
  }

  private async send(records: readonly KeyVersions[], asksAll: boolean): Promise<Attempt[]> {
    const { members, ranges } = await this.ring;
    const attempts = records.map((record): Attempt => {
      const position = positionOf(record.key);
      // What lies before the first start belongs to the last range.
      const range = lastIndexWhere(ranges.length, (i) => (ranges[i]?.start ?? "") <= position);
      return { record, owners: ranges.at(range)?.primaries ?? [], refusals: new Map() };
    });
    await Promise.all([...new Set(attempts.flatMap(({ owners }) => owners))].map(async (id) => {
      const own = attempts.filter(({ owners }) => owners.includes(id));
      const member = [...this.cluster.reached, ...members].find((each) => each.id === id);
      const silent = this.silent.get(id);
      const refuseAll = (reason: string) => own.forEach(({ refusals }) => refusals.set(id, reason));
      if (member === undefined) return refuseAll("it was removed from the cluster");
      if (!asksAll && silent !== undefined && silent.retryAtMs > performance.now()) {
        return refuseAll(silent.reason);
      }
      const startedAtMs = performance.now();
      const answer = await askMember(this.access, member, "POST /backup/records", {
        body: { mode: this.mode, records: own.map(({ record }) => record) },
        timeoutMs: TIMEOUTS_PER_BATCH * this.access.timeoutMs,
      });
      if (answer instanceof ClusterError) {
        this.leaveOut(id, answer, performance.now() - startedAtMs);
        return refuseAll(answer.message);
      }
      this.silent.delete(id);
      for (const { index, message } of answer.refused) own[index]?.refusals.set(id, message);
      if (answer.refused.some(({ code }) => code === "wrong-owner")) this.ring = this.readRing();
    }));
    return attempts;
  }

  /** A silent member must not take most of the time. */
  private leaveOut(id: NodeId, { message }: ClusterError, tookMs: number): void {
    this.silent.set(id, { reason: message, retryAtMs: performance.now() + 10 * tookMs });
  }

  /** Members take turns, as one of them may have an old ring. If none answers, the last ring stays. */
  private async readRing(): Promise<Ring> {
    const last = this.ring as Promise<Ring> | undefined;
    const { reached } = this.cluster;
    const first = this.turn++ % reached.length;
    let failure: ClusterError | undefined;
    for (const { id, url } of [...reached.slice(first), ...reached.slice(0, first)]) {
      if (this.silent.has(id)) continue;
      const ring = await this.access.ask(url, "GET /ring").catch(asFailure);
      if (!(ring instanceof ClusterError)) return ring;
      failure = ring;
    }
    return last ?? Promise.reject(failure);
  }
}
