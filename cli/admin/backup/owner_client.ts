/**
 * Reads and writes records directly at all their owners, for an import. A record is done when W
 * owners have answered for it, or all of them if it has fewer.
 *
 * Each attempt counts the owners in one view of the ring, so that a former owner and its successor
 * are never counted as two copies. A merge is idempotent, so a record that has failed is simply
 * sent again.
 */
import { setTimeout as delay } from "node:timers/promises";
import { asFailure, ClusterError } from "../../../cluster/client/cluster_error.ts";
import { positionOf } from "../../../lib/dynamo/ring/position.ts";
import type { NodeId } from "../../../lib/dynamo/types/ids.ts";
import { lastIndexWhere } from "../../../lib/dynamo/util/search.ts";
import type { Siblings, VersionMode } from "../../../lib/dynamo/versions/versions.ts";
import type { Shape } from "../../../lib/node_api/routes.ts";
import type { KeyVersions } from "../../../nodes/backup/messages.ts";
import type { Members } from "../../../cluster/client/members.ts";
import type { NodeAddress } from "../../../cluster/client/cluster_client.ts";
import { askMember, askVersions, type BackupClient } from "./requests.ts";

const PAUSE_MS = 250;
/** A batch may take this many times the usual timeout, because it waits for a commit to disk. */
const TIMEOUTS_PER_BATCH = 3;

type Ring = Shape<"Ring">;

interface Attempt {
  readonly record: KeyVersions;
  readonly owners: readonly NodeId[];
  readonly refusals: Map<NodeId, string>;
  /** The siblings that each owner has returned. Only a read fills this list. */
  readonly copies: Siblings[];
}

/**
 * Sends an owner the request for its records, and stores the answers in the attempts. Returns the
 * error if the owner did not answer, else null.
 */
type Call = (owner: NodeAddress, own: readonly Attempt[]) => Promise<ClusterError | null>;

/** The copies of one key on the cluster's members, with digests in place of values. */
export interface Copies {
  readonly ofOwners: readonly Siblings[];
  readonly ofStandIns: readonly Siblings[];
}

export class OwnerClient {
  /** The members that could not be read for some key, each with its latest error. */
  readonly unread = new Map<NodeId, string>();
  /**
   * The owners that missed records which a quorum has stored, each with the number of keys and its
   * latest error.
   */
  readonly behind = new Map<NodeId, { readonly keys: number; readonly reason: string }>();
  /**
   * The members that have failed to answer. Each is skipped until `retryAtMs`, except in the
   * retries for records that have missed their quorum.
   */
  private readonly silent = new Map<NodeId, { reason: string; retryAtMs: number }>();
  private turn = 0;
  private ring: Promise<Ring>;

  constructor(
    private readonly access: BackupClient,
    private readonly cluster: Members,
    private readonly mode: VersionMode,
  ) {
    for (const { id, failure } of cluster.unreached) {
      this.leaveOut(id, failure, access.timeoutMs);
      this.unread.set(id, failure.message);
    }
    this.ring = this.readRing();
  }

  /**
   * Returns the cluster's copies of each record's key. Throws {@link ClusterError} if too few
   * owners answer in time.
   *
   * If `repairsDamage` is set, an owner whose copy is damaged is sent the record. The owner then
   * replaces its copy or gives it up, so a later attempt can read it. That copy counts as empty,
   * since it may be the very record that was just sent.
   */
  async read(records: readonly KeyVersions[], repairsDamage = false): Promise<Copies[]> {
    const ask = (member: NodeAddress, some: readonly KeyVersions[]) =>
      askVersions(this.access, member, some.map(({ key }) => key), this.batchTimeoutMs);
    // Stand-ins are read before owners, so that a hint that is delivered meanwhile is found on its
    // owner.
    const standIns = this.cluster.reached.filter(({ id, status }) =>
      Object.values(status.hints).some((count) => count > 0) && !this.unread.has(id)
    );
    const hinted = await Promise.all(standIns.map(async (member) => {
      const versions = await ask(member, records);
      if (!(versions instanceof ClusterError)) return versions;
      this.unread.set(member.id, versions.message);
      return [];
    }));
    const repaired = new Set<string>();
    const done = await this.untilQuorum(records, "was read from", async (owner, own) => {
      const versions = await ask(owner, own.map(({ record }) => record));
      if (versions instanceof ClusterError) return versions;
      own.forEach(({ record, copies, refusals }, i) => {
        const held = versions[i];
        const place = `${owner.id} ${record.key}`;
        if (held) {
          copies.push(repaired.has(place) ? [] : held);
          return;
        }
        refusals.set(owner.id, "it cannot read its record");
        if (repairsDamage) repaired.add(place);
      });
      const damaged = own.filter((_, i) => !versions[i]);
      if (repairsDamage && damaged.length > 0) await this.offer(owner, damaged);
      return null;
    });
    for (const { refusals } of done) refusals.forEach((why, id) => this.unread.set(id, why));
    const copiesOf = new Map(done.map(({ record, copies }) => [record, copies]));
    return records.map((record, i) => ({
      ofOwners: copiesOf.get(record) ?? [],
      ofStandIns: hinted.map((versions) => versions[i] ?? []),
    }));
  }

  /**
   * Sends each record to its owners. Throws {@link ClusterError} if a record does not reach its
   * quorum in time.
   */
  async write(records: readonly KeyVersions[]): Promise<void> {
    const done = await this.untilQuorum(records, "is on", async (owner, own) => {
      const answer = await this.offer(owner, own);
      if (answer instanceof ClusterError) return answer;
      for (const { index, message } of answer.refused) own[index]?.refusals.set(owner.id, message);
      if (answer.refused.some(({ code }) => code === "wrong-owner")) this.ring = this.readRing();
      return null;
    });
    for (const [id, reason] of done.flatMap(({ refusals }) => [...refusals])) {
      this.behind.set(id, { keys: (this.behind.get(id)?.keys ?? 0) + 1, reason });
    }
  }

  private offer(
    owner: NodeAddress,
    own: readonly Attempt[],
  ): Promise<Shape<"MergeOutcome"> | ClusterError> {
    return askMember(this.access, owner, "POST /backup/records", {
      body: { mode: this.mode, records: own.map(({ record }) => record) },
      timeoutMs: this.batchTimeoutMs,
    });
  }

  private get batchTimeoutMs(): number {
    return TIMEOUTS_PER_BATCH * this.access.timeoutMs;
  }

  /**
   * Repeats `call` until W owners have answered for each record, and returns the successful
   * attempts. Throws after the timeout, with `verb` (such as "is on") in the message.
   */
  private async untilQuorum(
    records: readonly KeyVersions[],
    verb: string,
    call: Call,
  ): Promise<Attempt[]> {
    const { w } = this.cluster.reached[0].status.config;
    const succeeded: Attempt[] = [];
    let deadlineMs: number | undefined;
    for (let left = records;;) {
      const attempts = await this.send(left, deadlineMs !== undefined, call);
      const needed = ({ owners }: Attempt) => Math.min(w, owners.length);
      const reached = ({ owners, refusals }: Attempt) => owners.length - refusals.size;
      const { done = [], failed = [] } = Object.groupBy(
        attempts,
        (attempt) => reached(attempt) >= needed(attempt) ? "done" : "failed",
      );
      succeeded.push(...done);
      const [first] = failed;
      if (first === undefined) return succeeded;
      deadlineMs ??= performance.now() + this.access.timeoutMs;
      if (performance.now() > deadlineMs) {
        const causes = [...first.refusals].map(([id, reason]) => `${id}: ${reason}`).join("; ");
        const message = `'${first.record.key}' ${verb} ${reached(first)} of the ` +
          `${needed(first)} owners needed (${causes})`;
        throw new ClusterError("failed", message);
      }
      await delay(PAUSE_MS);
      this.ring = this.readRing();
      left = failed.map(({ record }) => record);
    }
  }

  /**
   * Makes one attempt for each record, with one call to each owner. Members that recently failed
   * are skipped unless `asksAll` is set, as it is in a retry.
   */
  private async send(
    records: readonly KeyVersions[],
    asksAll: boolean,
    call: Call,
  ): Promise<Attempt[]> {
    const { members, ranges } = await this.ring;
    const attempts = records.map((record): Attempt => {
      const position = positionOf(record.key);
      // A position before the start of the first range belongs to the last range, which wraps
      // around.
      const range = lastIndexWhere(ranges.length, (i) => (ranges[i]?.start ?? "") <= position);
      return { record, owners: ranges.at(range)?.primaries ?? [], refusals: new Map(), copies: [] };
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
      const failure = await call(member, own);
      if (failure === null) {
        this.silent.delete(id);
        return;
      }
      this.leaveOut(id, failure, performance.now() - startedAtMs);
      refuseAll(failure.message);
    }));
    return attempts;
  }

  /**
   * Skips a member for ten times as long as its failed request took, so that waiting for it does
   * not take most of the import's time.
   */
  private leaveOut(id: NodeId, { message }: ClusterError, tookMs: number): void {
    this.silent.set(id, { reason: message, retryAtMs: performance.now() + 10 * tookMs });
  }

  /**
   * Fetches the ring from a different member each time, as any one member's ring may be outdated.
   * Returns the previous ring if no member answers.
   */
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
