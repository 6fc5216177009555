/**
 * Sends an operation to a simulated node, and works out what the node's answer means for the
 * client.
 */
import type { ClientRequest, RequestOptions } from "../../dynamo/types/client_messages.ts";
import type { ListRequest } from "../../dynamo/types/listing.ts";
import type { Dot } from "../../dynamo/versions/clock.ts";
import { type CausalContext, hasSeen } from "../../dynamo/versions/versions.ts";
import { usOf } from "../../faults/link_rules.ts";
import type { Scenario } from "../scenario/scenario.ts";
import type { ClientOutcome } from "../world/tasks.ts";
import type { World } from "../world/world.ts";
import {
  type History,
  isWrite,
  type Operation,
  type OperationEnd,
  type OperationStart,
} from "./history.ts";

/** What a client knows about a key from its last operation. */
export interface Knowledge {
  readonly context: CausalContext;
  /**
   * The ids of the writes from which the context came. They are the `parents` of a write that sends
   * this context.
   */
  readonly sources: readonly number[];
  /** The id of the operation that returned the context. */
  readonly from: number;
  readonly fastest: string | undefined;
}

/**
 * Sends a client's operation, and adds it to the history. The answer will come with the operation's
 * id as its token.
 */
export function sendOperation(
  world: World,
  history: History,
  start: OperationStart,
  given: RequestOptions,
  knowledge: Knowledge | undefined,
): Operation {
  const operation = history.begin(start);
  const request = requestOf(operation, given, knowledge);
  world.ask(world.indexOf(operation.node), operation.id, request);
  return operation;
}

function requestOf(
  { kind, key, page, value }: Operation,
  options: RequestOptions,
  knowledge: Knowledge | undefined,
): ClientRequest | ListRequest {
  if (page !== undefined) return { method: "list", prefix: key, ...page, ...options };
  const traced = false;
  if (kind === "get") return { method: kind, key, traced, ...options };
  const context = knowledge?.context ?? null;
  const given = knowledge?.fastest === undefined
    ? options
    : { fastest: knowledge.fastest, ...options };
  if (kind === "delete") return { method: kind, key, context, traced, ...given };
  const contentType = "text/plain";
  return { method: "put", key, value: value as string, contentType, context, traced, ...given };
}

/**
 * Returns how the operation ends in the history, given the node's answer. An `outcome` of null
 * means that the client gave up.
 */
export function endOf(
  operation: Operation,
  outcome: ClientOutcome | null,
  history: History,
  now: number,
  { workload }: Scenario,
): OperationEnd {
  const unsure = isWrite(operation) ? "indeterminate" : "failed";
  if (outcome === null) {
    const dueMs = operation.options.timeoutMs + workload.graceMs;
    const isEarly = now - operation.startedAt < usOf(dueMs);
    return { endedAt: now, outcome: unsure, reason: isEarly ? "gave up" : "no answer" };
  }
  if (outcome.kind === "refused") return { endedAt: now, outcome: "failed", reason: "refused" };
  if (outcome.kind === "reset") return { endedAt: now, outcome: unsure, reason: "reset" };
  const { reply } = outcome;
  switch (reply.status) {
    case "error": {
      const { code, definite } = reply.error;
      return { endedAt: now, outcome: definite ? "failed" : unsure, reason: code };
    }
    case "written": {
      const { coordinator, acks, hints } = reply;
      return { endedAt: now, outcome: "ok", coordinator, acks, hints };
    }
    case "listed": {
      const acks = [...new Set(reply.slices.flatMap(({ answerers }) => answerers))];
      return { endedAt: now, outcome: "ok", listed: reply, coordinator: operation.node, acks };
    }
    case "read": {
      const { coordinator, answerers: acks, siblings } = reply;
      const writers = siblings.map(({ value }) => history.writerOf(value ?? ""));
      if (writers.every((writer) => writer !== undefined)) {
        return { endedAt: now, outcome: "ok", returned: writers, coordinator, acks };
      }
      const returned = writers.filter((writer) => writer !== undefined);
      const foreign = siblings.filter((_, i) => writers[i] === undefined)
        .map(({ value }) => value ?? "a tombstone");
      return { endedAt: now, outcome: "ok", returned, foreign, coordinator, acks };
    }
  }
}

/**
 * Returns what the client knows of the key after this answer; undefined if the answer has no
 * context.
 */
export function knowledgeFrom(
  operation: Operation,
  outcome: ClientOutcome | null,
): Knowledge | undefined {
  if (outcome?.kind !== "reply") return undefined;
  const { reply } = outcome;
  if (reply.status === "written") {
    const { context } = reply;
    // A delete without a context also covers what its coordinator read. The client does not know
    // what that was, so only the write itself is recorded as a source.
    return { context, sources: [operation.id], from: operation.id, fastest: undefined };
  }
  if (reply.status !== "read" || reply.context === null) return undefined;
  const { context, answerers: [fastest] } = reply;
  return { context, sources: operation.returned, from: operation.id, fastest };
}

/**
 * Returns what the client knows from the context in a `too-many-siblings` error. The error has no
 * values, so the covered writes are found by their dots.
 */
export function knowledgeFromRefusal(
  { id, key }: Operation,
  outcome: ClientOutcome | null,
  history: History,
  { dotOf }: { readonly dotOf: ReadonlyMap<number, Dot> },
): Knowledge | undefined {
  if (outcome?.kind !== "reply" || outcome.reply.status !== "error") return undefined;
  const { context } = outcome.reply.error;
  if (context === undefined) return undefined;
  const sources = [...dotOf]
    .filter(([write, dot]) => history.get(write).key === key && hasSeen(context, dot))
    .map(([write]) => write);
  return { context, sources, from: id, fastest: undefined };
}
