/**
 * Maps each kind of conversation to the part of the replica that handles its replies, failed calls
 * and timeouts. `ReplyDispatch` and `StorageCompletions` look the handlers up. A kind in
 * `AnyCoordinator` that has no handler is a type error.
 */
import type { Conversation, Coordinator } from "./conversations.ts";
import type { GossipRound } from "./gossip/gossip_driver.ts";
import type { SliceCoordinator } from "./listing/slice_coordinator.ts";
import type { OrphanCall } from "./membership/orphaned_replicas.ts";
import type { AdvanceCall } from "./membership/range_sender.ts";
import type { KeyPull, RangeTransfer } from "./membership/range_transfer.ts";
import type { ConfirmCall } from "./membership/register_confirmations.ts";
import type { NodeContext } from "./node_context.ts";
import type { Parts } from "./parts.ts";
import type { KeyLookup } from "./repair/lost_keys.ts";
import type { BootCheck } from "./recovery/boot_checks.ts";
import type { RestoreCheck } from "./recovery/restore.ts";
import type { Exchange } from "./repair/exchange.ts";
import type { HintDelivery } from "./repair/handoff.ts";
import type { KeyRepair } from "./repair/key_repairs.ts";
import type { ReapCall } from "./repair/reaping.ts";
import type { RecordRescue } from "./requests/damaged_records.ts";
import type { ForwardCore } from "./requests/forward_core.ts";
import type { GetCoordinator } from "./requests/get_coordinator.ts";
import type { PutCoordinator } from "./requests/put_coordinator.ts";
import type { ReadRepair } from "./requests/read_repairs.ts";
import type { Micros, NodeId } from "./types/ids.ts";
import type { PeerReply } from "./types/peer_messages.ts";
import type { Caveat, StoredRecord } from "./types/records.ts";

type AnyCoordinator =
  | GetCoordinator
  | PutCoordinator
  | SliceCoordinator
  | ForwardCore
  | RecordRescue
  | HintDelivery
  | GossipRound
  | Exchange
  | KeyRepair
  | ReapCall
  | RangeTransfer
  | KeyPull
  | AdvanceCall
  | ConfirmCall
  | OrphanCall
  | BootCheck
  | RestoreCheck
  | KeyLookup
  | ReadRepair;

/** A call that the host has reported as failed, or whose reply had to be discarded. */
interface FailedCall {
  readonly to: NodeId;
  readonly reason: string;
  /** True if the peer certainly did not carry the call out. */
  readonly undelivered: boolean;
}

/** The result of checking a conversation for nodes that have not answered in time. */
export interface Silence {
  /** The nodes whose answers have just become overdue. Empty for listings and forwarding. */
  readonly nodes: readonly NodeId[];
  /** The key of the delayed get or put. Null for any other conversation. */
  readonly key: string | null;
  /**
   * True if the failure detector should count the silence against the late nodes. False if the
   * request's timeout is below `patienceMs`, because such a timeout may be too short for any reply.
   */
  readonly isEvidence?: boolean;
  /** When to check the conversation for late nodes again. Null means no further check. */
  readonly nextAt: Micros | null;
}

interface ConversationHandler<C extends Coordinator = Coordinator> {
  onReply(parts: Parts, conversation: Conversation<C>, reply: PeerReply, from: NodeId): void;
  onFailed(parts: Parts, conversation: Conversation<C>, call: FailedCall): void;
  /** Handles the timeout of the whole conversation, or of one of its calls. */
  onTimeout(parts: Parts, conversation: Conversation<C>): void;
  /**
   * Checks for nodes that have not answered in time, normally within `patienceMs`. Work without
   * this handler simply waits for its timeout.
   */
  onPatienceOver?(parts: Parts, conversation: Conversation<C>): Silence;
  /** Receives this node's own record, which the conversation has asked the disk for. */
  onRecord?(
    parts: Parts,
    conversation: Conversation<C>,
    record: StoredRecord | null,
    caveat?: Caveat,
  ): void;
  onRecordFailed?(parts: Parts, conversation: Conversation<C>, reason: string): void;
}

type Kind = AnyCoordinator["kind"];

const HANDLERS: {
  readonly [K in Kind]: ConversationHandler<AnyCoordinator & { readonly kind: K }>;
} = {
  "get": {
    onReply: ({ reads }, conversation, reply, from) =>
      reads.onReply(conversation, conversation.coordinator, from, reply),
    onFailed: ({ reads }, conversation, { to, reason }) =>
      reads.onCallFailed(conversation, conversation.coordinator, to, reason),
    onTimeout: ({ reads }, conversation) => reads.onTimeout(conversation, conversation.coordinator),
    onPatienceOver: ({ node, reads }, conversation) => {
      const { coordinator } = conversation;
      const nodes = reads.onPatienceOver(conversation, coordinator);
      return silenceIn(node, coordinator, nodes);
    },
    onRecord: ({ reads }, conversation, record, caveat) =>
      reads.onOwnRead(conversation, conversation.coordinator, record, caveat),
    onRecordFailed: ({ node, reads }, conversation, reason) =>
      reads.onCallFailed(conversation, conversation.coordinator, node.self, reason),
  },
  "put": {
    onReply: ({ writes }, conversation, reply, from) =>
      writes.onReply(conversation, conversation.coordinator, from, reply),
    onFailed: ({ writes }, conversation, { to, reason }) =>
      writes.onCallFailed(conversation, conversation.coordinator, to, reason),
    onTimeout: ({ writes }, conversation) =>
      writes.onTimeout(conversation, conversation.coordinator),
    onPatienceOver: ({ node, writes }, conversation) => {
      const { coordinator } = conversation;
      const nodes = writes.onPatienceOver(conversation, coordinator);
      return silenceIn(node, coordinator, nodes);
    },
  },
  "slice": {
    onReply: ({ listings }, slice, reply, from) => listings.onReply(slice, from, reply),
    onFailed: ({ listings }, slice, { to, reason }) => listings.onCallFailed(slice, to, reason),
    onTimeout: ({ listings }, slice) => listings.finish(slice),
    onPatienceOver: ({ listings }, slice) => {
      const nextAt = listings.onPatienceOver(slice);
      // A scan can be slow on a healthy node, so the failure detector is not told of late scans.
      return { nodes: [], key: null, nextAt };
    },
  },
  "forward": {
    onReply: ({ forwardDriver }, conversation, reply) =>
      forwardDriver.onReply(conversation, conversation.coordinator, reply),
    onFailed: ({ forwardDriver }, conversation, { to, reason, undelivered }) =>
      forwardDriver.onCallFailed(
        conversation,
        conversation.coordinator,
        undelivered,
        `${to}: ${reason}`,
      ),
    onTimeout: ({ forwardDriver }, conversation) =>
      forwardDriver.onTimeout(conversation, conversation.coordinator),
    onPatienceOver: ({ node, forwardDriver }, conversation) => {
      const { coordinator } = conversation;
      forwardDriver.onPatienceOver(conversation, coordinator);
      // A silent coordinator may be waiting for its replicas, so the failure detector is not told.
      return { nodes: [], key: null, nextAt: node.out.now + node.calls.patienceUs(coordinator) };
    },
  },
  "read-repair": background(
    ({ reads }, { coordinator }) => reads.repairs.end(coordinator),
    ({ reads }, repair) => reads.repairs.end(repair),
  ),
  "record-rescue": {
    onReply: ({ damagedRecords }, { coordinator }, reply) =>
      damagedRecords.onReply(coordinator, reply),
    onFailed: ({ damagedRecords }, { coordinator }) => damagedRecords.onReply(coordinator, null),
    onTimeout: ({ damagedRecords }, { coordinator }) => damagedRecords.end(coordinator, false),
  },
  "gossip": {
    ...background<GossipRound>(
      ({ gossipDriver }, conversation, reply) =>
        gossipDriver.onReply(conversation, conversation.coordinator, reply),
      ({ node }, round) => node.conversations.end(round.id),
    ),
    onPatienceOver: (_, { coordinator }) => ({
      nodes: [coordinator.peer],
      key: null,
      isEvidence: true,
      nextAt: null,
    }),
  },
  "handoff": {
    ...background<HintDelivery>(
      ({ handoff }, conversation, reply) =>
        handoff.onReply(conversation, conversation.coordinator, reply),
      ({ handoff }, delivery) => handoff.onFailed(delivery),
    ),
    onRecord: ({ handoff }, conversation, record) =>
      handoff.onRead(conversation, conversation.coordinator, record),
    onRecordFailed: ({ handoff }, { coordinator }) => handoff.onReadFailed(coordinator),
  },
  "reap": {
    onReply: ({ reaping }, { coordinator }, reply, from) =>
      reaping.onAnswer(coordinator.id, from, reply),
    onFailed: ({ reaping }, { coordinator }, { to }) => reaping.onUnanswered(coordinator, to),
    onTimeout: ({ reaping }, { coordinator }) => reaping.onUnanswered(coordinator),
  },
  "anti-entropy": background(
    ({ antiEntropy }, conversation, reply) =>
      antiEntropy.onReply(conversation, conversation.coordinator, reply),
    ({ antiEntropy }, exchange) => antiEntropy.onFailed(exchange),
  ),
  "key-repair": {
    ...background<KeyRepair>(
      ({ antiEntropy }, { coordinator }, reply) =>
        antiEntropy.repairs.onPeerRecord(coordinator, reply),
      ({ antiEntropy }, repair) => antiEntropy.repairs.finish(repair, false),
    ),
    onRecord: ({ antiEntropy }, conversation, record) =>
      antiEntropy.repairs.onOwnRecord(conversation, conversation.coordinator, record),
    onRecordFailed: ({ antiEntropy }, { coordinator }) =>
      antiEntropy.repairs.finish(coordinator, false),
  },
  "transfer": background(
    ({ rangeReceiver }, conversation, reply) =>
      rangeReceiver.onReply(conversation, conversation.coordinator, reply),
    ({ rangeReceiver }, transfer) => rangeReceiver.onFailed(transfer),
  ),
  "key-pull": background(
    ({ rangeReceiver }, { coordinator }, reply) => rangeReceiver.onRecord(coordinator, reply),
    ({ rangeReceiver }, pull) => rangeReceiver.finishPull(pull, false),
  ),
  "advance": background(
    ({ rangeSender }, { coordinator }, reply) => rangeSender.onReply(coordinator, reply),
    ({ rangeSender }, call) => rangeSender.end(call),
  ),
  "confirm": background(
    ({ registerWriter }, { coordinator }, reply) =>
      registerWriter.confirmations.onReply(coordinator, reply),
    ({ registerWriter }, call) => registerWriter.confirmations.onReply(call, null),
  ),
  "orphan": background(
    ({ orphanedReplicas }, { coordinator }, reply) => orphanedReplicas.onReply(coordinator, reply),
    ({ orphanedReplicas }, call) => orphanedReplicas.onFailed(call),
  ),
  "key-lookup": {
    onReply: ({ lostKeys }, { coordinator }, reply) => lostKeys.onReply(coordinator, reply),
    onFailed: ({ lostKeys }, { coordinator }) => lostKeys.onReply(coordinator, null),
    onTimeout: ({ lostKeys }, { coordinator }) => lostKeys.end(coordinator, null),
  },
  "boot-check": background(
    ({ recoveryDriver }, { coordinator }, reply) => recoveryDriver.onReply(coordinator, reply),
    ({ recoveryDriver }, check) => recoveryDriver.onReply(check, null),
  ),
  "restore-check": background(
    ({ recoveryDriver }, { coordinator }, reply) =>
      recoveryDriver.restore.onReply(coordinator, reply),
    ({ recoveryDriver }, check) => recoveryDriver.restore.onReply(check, null),
  ),
};

/**
 * Returns the handler for the conversation's kind. `Conversations` stores each kind as a plain
 * string, so the kind must be cast.
 */
export function handlerOf({ coordinator }: Conversation): ConversationHandler {
  return HANDLERS[coordinator.kind as Kind];
}

/** Builds a handler for background work, where a failed call and a timeout both call `onOver`. */
function background<C extends AnyCoordinator>(
  onReply: ConversationHandler<C>["onReply"],
  onOver: (parts: Parts, coordinator: C) => void,
): ConversationHandler<C> {
  const end = (parts: Parts, { coordinator }: Conversation<C>) => onOver(parts, coordinator);
  return { onReply, onFailed: end, onTimeout: end };
}

function silenceIn(
  node: NodeContext,
  { key, responses, options }: GetCoordinator | PutCoordinator,
  nodes: readonly NodeId[],
): Silence {
  const patienceUs = node.calls.patienceUs(options);
  const isEvidence = options.timeoutMs >= node.config.patienceMs;
  const passOverAt = responses.nextPassOverAt(patienceUs);
  // If no replica becomes late at a known future time, check again after one patience period. That
  // check finds the deadlines of any replicas that were asked in the meantime.
  const nextAt = passOverAt !== null && passOverAt > node.out.now
    ? passOverAt
    : node.out.now + patienceUs;
  return { nodes, key, isEvidence, nextAt };
}
