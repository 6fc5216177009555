/**
 * Builds the record of each client request: which replicas were asked, and when and what they
 * answered. A record is the coordinator's own account, linked to the client's operation and to the
 * messages that belong to it.
 */
import type { ReplicaTrace } from "../../dynamo/types/client_messages.ts";
import type { PeerRequest } from "../../dynamo/types/peer_messages.ts";
import type { Dot } from "../../dynamo/versions/clock.ts";
import type { RunDriver } from "../run_driver.ts";
import type { Operation } from "../workload/history.ts";
import type { RecordedMessage, RecordedRequest, RecordedStep, Recorder } from "./recorder.ts";

/** One replica that the coordinator asked for a request. Times are in virtual µs. */
export interface AskedReplica {
  readonly node: string;
  /** True if the node is an owner of the key, and false if it is a stand-in. */
  readonly isOwner: boolean;
  readonly askedAt: number;
  /**
   * The time at which the replica's answer or failure reached the coordinator; infinite if it
   * stayed silent.
   */
  readonly endedAt: number;
  /**
   * How the replica responded. `late` means that it answered only after the coordinator had
   * answered the client.
   */
  readonly outcome: "answered" | "late" | "failed" | "silent";
  /**
   * If the replica answered a read, the id of the put behind each version that it returned, or 0
   * for a version of no put. Otherwise null.
   */
  readonly writes: readonly number[] | null;
}

export interface RequestRecord {
  readonly coordinator: string;
  readonly begunAt: number;
  /** The time at which the coordinator answered; infinite if its process ended first. */
  readonly answeredAt: number;
  /** True if this coordinator's answer reached the client in time. */
  readonly isHeard: boolean;
  /** The replicas that the coordinator asked, in the order in which it asked them. */
  readonly replicas: readonly AskedReplica[];
}

export class RequestRecords {
  private readonly records = new Map<number, RequestRecord>();
  /** Maps each request between nodes to the id of the client's operation that it serves. */
  private readonly served = new Map<unknown, number>();
  /**
   * For each forwarded operation, the nodes to which it was forwarded. `heard` has the node whose
   * answer came back.
   */
  private readonly tried = new Map<number, string[]>();
  private readonly heard = new Map<number, string>();
  private readonly writers = new Map<string, number>();

  constructor({ messages, requests }: Recorder, { history, record }: RunDriver) {
    for (const [write, dot] of record.dotOf) {
      const { key, kind } = history.get(write);
      if (kind === "put") this.writers.set(versionName(key, dot), write);
    }
    const operations = this.followForwards(messages);
    this.followListings(messages, history.operations.filter(({ kind }) => kind === "list"));
    const calls = Map.groupBy(
      messages.filter(({ content }) => isForClient(content as PeerRequest)),
      ({ from, to, sentAt, content }) => `${from} ${to} ${sentAt} ${(content as Keyed).key}`,
    );
    for (const request of requests) {
      const id = operations.get(request.request);
      if (id === undefined) continue;
      const operation = history.get(id);
      const found = this.recordOf(request, operation);
      // A read that is forwarded twice has two coordinators. The record of the one whose answer
      // reached the client is kept.
      if (!this.records.get(id)?.isHeard) this.records.set(id, found);
      for (const { node, askedAt } of found.replicas) {
        const call = calls.get(`${request.node} ${node} ${askedAt} ${operation.key}`)?.shift();
        if (call !== undefined) this.served.set(call.content, id);
      }
    }
  }

  /**
   * Returns the record of the operation with this id, or null if no node began to coordinate it.
   */
  of(operation: number): RequestRecord | null {
    return this.records.get(operation) ?? null;
  }

  /** Returns the nodes to which the operation was forwarded. */
  forwardsOf(operation: number): readonly string[] {
    return this.tried.get(operation) ?? [];
  }

  /** Returns the id of the client's operation that a message serves, or 0 for background work. */
  operationOf({ about, content }: RecordedMessage): number {
    return typeof about === "number" ? about : this.served.get(about ?? content) ?? 0;
  }

  /**
   * Links forwarded requests to their operations. Returns a map from each id under which a request
   * reached a node to the id of its operation.
   */
  private followForwards(messages: readonly RecordedMessage[]): Map<number | string, number> {
    const operations = new Map<number | string, number>();
    for (const message of messages) {
      const request = message.content as PeerRequest;
      if (typeof message.about === "number") {
        operations.set(message.id, message.about);
        const step = message.sentBy;
        const isRelayed = step?.event.kind === "reply" && step.event.reply.status === "forwarded";
        if (isRelayed && step.cause !== null && "from" in step.cause) {
          this.heard.set(message.about, step.cause.from);
        }
      }
      if (request.method !== "forward") continue;
      // A timer may send a forward again, but the first one follows from the client's message.
      const id = operations.get(request.requestId) ?? clientBehind(message);
      if (id === undefined) continue;
      operations.set(request.requestId, id).set(message.id, id);
      this.served.set(request, id);
      this.tried.set(id, [...this.forwardsOf(id), message.to]);
    }
    return operations;
  }

  /**
   * Links the calls of listings to their operations. A call that a timer caused cannot be traced to
   * a client, and is assigned to the latest page that fits.
   */
  private followListings(messages: readonly RecordedMessage[], pages: readonly Operation[]): void {
    for (const message of messages) {
      const request = message.content as PeerRequest;
      if (request.method !== "replica.list" || this.served.has(request)) continue;
      const fitting = pages.filter(({ node, key, startedAt, endedAt }) =>
        node === message.from && key === request.prefix && startedAt <= message.sentAt &&
        message.sentAt <= endedAt
      );
      const behind = clientBehind(message);
      const page = fitting.find(({ id }) => id === behind) ?? fitting.at(-1);
      if (page !== undefined) this.served.set(request, page.id);
    }
  }

  private recordOf(request: RecordedRequest, operation: Operation): RequestRecord {
    const { id, key, coordinator, acks } = operation;
    const { node, at, ageUs, tookUs } = request;
    const begunAt = at - ageUs;
    // If this coordinator answered the client, the client's list of acknowledgements says who was
    // in time. Times alone could not separate answers of the same instant.
    const isInTime = (trace: ReplicaTrace) =>
      node === coordinator
        ? acks.includes(trace.node)
        : (trace.answeredUs ?? Infinity) <= (tookUs ?? Infinity);
    const outcomeOf = (trace: ReplicaTrace): AskedReplica["outcome"] => {
      if (trace.outcome === "pending") return "silent";
      return trace.outcome === "failed" || isInTime(trace) ? trace.outcome : "late";
    };
    const replicas = request.replicas.map((trace): AskedReplica => ({
      node: trace.node,
      isOwner: trace.primary,
      askedAt: begunAt + trace.sentUs,
      endedAt: begunAt + (trace.answeredUs ?? Infinity),
      outcome: outcomeOf(trace),
      writes: trace.dots?.map((dot) => this.writers.get(versionName(key, dot)) ?? 0) ?? null,
    }));
    const answeredAt = begunAt + (tookUs ?? Infinity);
    const isHeard = silenceOf(operation) === null &&
      node === (coordinator ?? this.heard.get(id) ?? operation.node);
    return { coordinator: node, begunAt, answeredAt, isHeard, replicas };
  }
}

/**
 * Describes how the request ended if its client got no answer from the node that it asked. Returns
 * null if the client got an answer.
 */
export function silenceOf({ reason, node }: Pick<Operation, "reason" | "node">): string | null {
  switch (reason) {
    case "refused":
      return `never reached ${node}: the connection was refused`;
    case "reset":
      return `got no answer: the connection to ${node} broke`;
    case "no answer":
      return `got no answer from ${node} in time`;
    case "gave up":
      return `got no answer from ${node} before its client gave up`;
    default:
      return null;
  }
}

interface Keyed {
  readonly key: string;
}

function versionName(key: string, [actor, counter]: Dot): string {
  return `${actor}:${counter} ${key}`;
}

function isForClient(request: PeerRequest): boolean {
  return (request.method === "replica.get" && request.purpose === undefined) ||
    (request.method === "replica.put" && request.purpose === "replicate");
}

function clientBehind(message: RecordedMessage): number | undefined {
  let cause: RecordedStep["cause"] = message;
  while (cause !== null) {
    if (!("sentBy" in cause)) cause = cause.cause;
    else if (typeof cause.about === "number") return cause.about;
    else cause = cause.sentBy;
  }
  return undefined;
}
