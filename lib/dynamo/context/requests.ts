/** Admits the requests of clients, and sends each outcome to whoever asked. */
import type { Conversation, Conversations, Origin } from "../conversations.ts";
import type { Counters } from "../counters.ts";
import type { Removal } from "../membership/removal.ts";
import { TransferShare } from "../membership/transfer_share.ts";
import type { Outbox } from "../outbox.ts";
import type { KnownForwards } from "../requests/forward_core.ts";
import { GetCoordinator } from "../requests/get_coordinator.ts";
import { PutCoordinator } from "../requests/put_coordinator.ts";
import { whyFull } from "../requests/request_options.ts";
import type { ClientReply, ClientRequest, RequestProgress } from "../types/client_messages.ts";
import type { ClusterConfig } from "../types/config.ts";
import { type DynamoError, refusal } from "../types/errors.ts";
import type { Micros } from "../types/ids.ts";
import { assert } from "../util/assert.ts";
import type { ListReply } from "../types/listing.ts";

interface Context {
  readonly config: ClusterConfig;
  readonly out: Outbox;
  readonly conversations: Conversations;
  readonly counters: Counters;
  readonly removal: Removal;
  readonly forwards: KnownForwards;
}

export class Requests {
  /** The number of admitted client requests without an answer. Forwards from peers do not count. */
  inFlight = 0;
  readonly transferShare = new TransferShare();

  constructor(private readonly node: Context) {}

  /** Admits a client's request and returns true. At a limit, refuses it and returns false. */
  admit(request: number): boolean {
    const full = this.whyFull(this.inFlight);
    if (full === null) this.inFlight++;
    else this.node.out.refuse(request, full);
    return full === null;
  }

  /** Returns an `overloaded` error if this node has no room for another request; otherwise null. */
  whyFull(inFlight: number): DynamoError | null {
    const whyShared = this.transferShare.whyFull(inFlight);
    const why = whyFull(this.node.config, inFlight, this.node.conversations.bytes) ??
      (this.node.out.guard("transfer-starved", whyShared !== null) ? whyShared : null);
    if (why === null) return null;
    this.node.counters.overloaded++;
    return refusal("overloaded", why);
  }

  /** Sends a request's outcome to the client or forwarder. The conversation must still be open. */
  finish({ coordinator: { id }, origin }: Conversation, outcome: ClientReply): void {
    assert(
      this.node.conversations.isOpen(id),
      "no reply comes after its conversation has ended",
      id,
    );
    const { found } = origin;
    const reply = this.node.removal.outcomeOf(
      found !== undefined && outcome.status === "written" ? { ...outcome, found } : outcome,
    );
    switch (origin.kind) {
      case "client":
        this.answerClient(origin.request, reply);
        break;
      case "peer":
        this.node.out.respond(origin.request, { status: "forwarded", reply });
        break;
      case "forward":
        for (const request of this.node.forwards.answer(origin.requestId, reply)) {
          this.node.out.respond(request, { status: "forwarded", reply });
        }
        break;
      case "self":
        break;
    }
  }

  /** Answers a client's request that `admit` has accepted, and stops counting it as in flight. */
  answerClient(request: number, reply: ClientReply | ListReply): void {
    this.node.out.respond(request, reply);
    this.inFlight--;
    assert(this.inFlight >= 0, "requests in flight are never negative", request);
    if (reply.status === "error") this.node.counters.requestsFailed++;
    else this.node.counters.requestsServed++;
  }

  /** Returns the progress of the gets and writes that this node is coordinating. */
  underWay(now: Micros): RequestProgress[] {
    return this.node.conversations.all.flatMap(({ coordinator, origin }) => {
      const isAsked = coordinator instanceof PutCoordinator ||
        (coordinator instanceof GetCoordinator && coordinator.purpose === "get");
      return isAsked ? [progressOf(coordinator, origin, now)] : [];
    });
  }

  /**
   * Reports to observers how a request and each of its replicas fared. Call this when the request
   * stops waiting for replicas, before ending the conversation.
   */
  report(
    coordinator: GetCoordinator | PutCoordinator,
    method: ClientRequest["method"],
    outcome: "ok" | "absent" | DynamoError["code"],
    needed: number,
  ): void {
    const { conversations, out } = this.node;
    out.concluded(() =>
      progressOf(coordinator, conversations.get(coordinator.id)?.origin, out.now)
    );
    out.emit({
      type: "request",
      method,
      key: coordinator.key,
      outcome,
      tookUs: (coordinator.repliedAt ?? out.now) - coordinator.startedAt,
      needed,
      replicas: out.isWatched ? coordinator.responses.traces() : [],
    });
  }
}

function progressOf(
  { startedAt, repliedAt, responses }: GetCoordinator | PutCoordinator,
  origin: Origin = { kind: "self" },
  now: Micros,
): RequestProgress {
  return {
    request: origin.kind === "forward"
      ? origin.requestId
      : "request" in origin
      ? origin.request
      : "",
    ageUs: now - startedAt,
    tookUs: repliedAt === null ? null : repliedAt - startedAt,
    replicas: responses.traces(),
  };
}
