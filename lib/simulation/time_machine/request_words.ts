/** Puts a request's record into words. These sentences state what happened, and name no cause. */
import { formatMs, formatSpan, listed } from "../../text/format.ts";
import type { Operation } from "../workload/history.ts";
import { firstHalfOf } from "./cause.ts";
import { type AskedReplica, type RequestRecord, silenceOf } from "./request_records.ts";
import { quotedValues } from "./value_names.ts";
import type { Timeline } from "./timeline.ts";

export interface Sentence {
  readonly text: string;
  /** The time of the event that the sentence describes, in virtual µs. */
  readonly at: number;
}

export class RequestWords {
  /**
   * `clients` has names for the first clients, such as "Ann". Requests of other clients are named
   * by their ids.
   */
  constructor(private readonly timeline: Timeline, private readonly clients: readonly string[]) {}

  /**
   * Returns a name for the operation, such as `Ann’s write of “milk”` or `put #1 of cart (“milk”)`.
   */
  label(operation: Operation): string {
    const { valueNames } = this.timeline;
    const name = this.clients[operation.client];
    if (name === undefined || operation.kind === "delete" || operation.kind === "list") {
      return valueNames.labelOf(operation);
    }
    const request = operation.kind === "get" ? "read" : `write of ${this.values([operation.id])}`;
    return `${name}’s ${request}`;
  }

  writer({ client, id }: Operation): string {
    return this.clients[client] ?? `the client of put #${id}`;
  }

  values(writes: readonly number[]): string {
    return quotedValues(writes.map((id) => this.timeline.valueNames.writtenBy(id)));
  }

  /** Describes how the request ended, and what each replica that was asked did. */
  account(operation: Operation): Sentence[] {
    const { kind, node, options, outcome, endedAt: at } = operation;
    const record = this.timeline.requests.of(operation.id);
    const label = this.label(operation);
    const silence = silenceOf(operation);
    if (silence !== null) return [{ text: `${label} ${silence}.`, at }];
    if (!record?.isHeard) {
      const tried = this.timeline.requests.forwardsOf(operation.id);
      const how = tried.length === 0
        ? ""
        : `, which passed it on to ${listed(tried)} without success`;
      return [{
        text: `${label} ${outcome === "ok" ? "succeeded" : "failed"} at ${node}${how}.`,
        at,
      }];
    }
    const needed = kind === "get" ? `R = ${options.r}` : `W = ${options.w}`;
    const end = outcome === "ok" ? "succeeded" : "failed";
    const head = `${label} needed ${needed}, and ${end} at ${record.coordinator}`;
    const skipped = this.timeline.ringAt(record.begunAt).primariesOfKey(operation.key)
      .filter((owner) => !record.replicas.some((replica) => replica.node === owner));
    const parts = [
      ...this.answers(record),
      ...skipped.length === 0 ? [] : [`${record.coordinator} did not ask ${listed(skipped)}`],
    ];
    return [{ text: `${head}: ${parts.join("; ")}.`, at }];
  }

  /** Says how a successful request met its quorum. `counted` lists the nodes of that quorum. */
  success(operation: Operation, counted: string): string {
    const { kind, options: { r, w } } = operation;
    let reason = `${counted} stored it, which is enough for W = ${w}`;
    if (kind === "list") reason = `enough owners of each range answered (R = ${r})`;
    else if (kind === "get") reason = `${counted} answered, which is enough for R = ${r}`;
    return `${this.label(operation)} succeeded because ${reason}.`;
  }

  /**
   * If the write is the put of an update whose get failed, describes that get. Otherwise returns
   * nothing.
   */
  failedRead(write: Operation): Sentence[] {
    const read = firstHalfOf(write, this.timeline);
    return read === write || read.outcome === "ok" ? [] : this.account(read);
  }

  /**
   * Describes the replicas' answers. Nodes that did the same are named together, and those that
   * answered in time come first.
   */
  private answers({ replicas }: RequestRecord): string[] {
    const phraseFor = ({ outcome, writes }: AskedReplica) => {
      if (outcome === "silent") return "did not answer";
      if (outcome === "failed") return "could not serve it";
      if (outcome === "late") return "answered later";
      return writes === null ? "stored it" : `had ${this.values(writes)}`;
    };
    const inOrder = replicas.toSorted((a, b) =>
      Number(b.outcome === "answered") - Number(a.outcome === "answered")
    );
    return [...Map.groupBy(inOrder, phraseFor)].map(([did, nodes]) =>
      `${listed(nodes.map(({ node, isOwner }) => isOwner ? node : `stand-in ${node}`))} ${did}`
    );
  }

  /**
   * Returns a sentence on why a request failed, if the list of its replicas' answers does not
   * already show that.
   */
  failure(operation: Operation): Sentence[] {
    const { kind, options, reason, startedAt, endedAt: at } = operation;
    if (reason === null || silenceOf(operation) !== null) return [];
    if (kind === "list") return [{ text: listingFailure(operation), at }];
    const record = this.timeline.requests.of(operation.id);
    const answers = (record?.isHeard ? record.replicas : [])
      .filter(({ outcome }) => outcome === "answered");
    const isOfStandIns = kind === "get" && answers.length >= options.r &&
      answers.every(({ isOwner, writes }) => !isOwner && writes?.length === 0);
    if (reason === "range-lost") {
      const text = kind === "delete"
        ? "Disks of this range are missing, so no owner can say what there is to delete."
        : "Disks of this range are missing, so no owner can say that the key is absent.";
      return [{ text, at }];
    }
    if (isOfStandIns) {
      return [{
        text: "No owner answered, and stand-ins alone cannot say that a key is absent.",
        at,
      }];
    }
    if (at - startedAt >= options.timeoutMs * 1_000) {
      return [{ text: `Its timeout of ${formatSpan(options.timeoutMs)} ran out.`, at }];
    }
    return reason === "quorum-not-met" ? [] : [{ text: `The error was ${reason}.`, at }];
  }

  /** Describes how long a successful request took, and which answer it waited for. */
  timing(operation: Operation): Sentence[] {
    const { id, startedAt, endedAt } = operation;
    const replicas = this.timeline.requests.of(id)?.replicas ?? [];
    const [last] = replicas.filter(({ outcome }) => outcome === "answered").toSorted((a, b) =>
      b.endedAt - a.endedAt
    );
    if (last === undefined) return [];
    const span = (from: number, to: number) => formatMs((to - from) / 1_000);
    const text = `It took ${span(startedAt, endedAt)}. The last answer in time came from ` +
      `${last.node}, which was asked after ${span(startedAt, last.askedAt)} and took ` +
      `${span(last.askedAt, last.endedAt)}.`;
    return [{ text, at: last.endedAt }];
  }
}

function listingFailure({ reason, options: { r, pr } }: Operation): string {
  if (reason === "range-lost") return "It reached a range that is lost.";
  if (reason !== "quorum-not-met") return `The error was ${reason}.`;
  return `It could not read a range from enough owners (R = ${r}${pr > 0 ? `, PR = ${pr}` : ""}).`;
}
