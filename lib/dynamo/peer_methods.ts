/**
 * Lists the methods that nodes call on each other, and the part of the replica that answers each.
 * `types/peer_messages.ts` defines the requests and replies. A method is a type error unless it has
 * both an entry in this file and a validator in `nodes/rpc`.
 */
import type { Parts } from "./parts.ts";
import type { Change } from "./records/record_changes.ts";
import { whyNoBlindDelete } from "./requests/disk_limits.ts";
import { refusal } from "./types/errors.ts";
import type { NodeId } from "./types/ids.ts";
import type { PeerMethod, PeerRequest, RequestOf } from "./types/peer_messages.ts";

/**
 * The names of a call's request and reply in the WARS model (PBS, VLDB 2012, section 4.1). W is a
 * write's request to a replica, and A is the acknowledgement. R is a read's request, and S is the
 * response. Background work, such as a repair, uses the same names to read or write a record. Calls
 * such as gossip are named `other`. The simulator picks a message's latency by this name.
 */
type CallLegs = typeof WRITE | typeof READ | typeof OTHER;

const WRITE = ["W", "A"] as const;
const READ = ["R", "S"] as const;
const OTHER = ["other", "other"] as const;

interface PeerMethodEntry<M extends PeerMethod> {
  readonly legs: CallLegs;
  /**
   * By default, a call is refused if its caller or its callee was removed, because a removed node
   * may hold values whose tombstones have been reaped. A callee that waits for a restore, or whose
   * disk seems outdated, refuses too. A method can be exempt from this check:
   *
   * - `answered`: the check is skipped, for example so that a node can learn of its own removal.
   * - `refused-there`: the method's handler makes the check itself.
   */
  readonly removed?: "answered" | "refused-there";
  /**
   * True if the call could spread deleted values from an outdated disk. A restarted node refuses
   * such a call, and also a forwarded get, while it withholds its records from the caller: see
   * `Recovery.withholdsFrom`.
   */
  readonly showsDisk?: true;
  answer(parts: Parts, id: number, request: RequestOf<M>, from: NodeId): void;
}

export const PEER_METHODS: { readonly [M in PeerMethod]: PeerMethodEntry<M> } = {
  "replica.get": { legs: READ, showsDisk: true, answer: onReplicaGet },
  "replica.put": { legs: WRITE, answer: onReplicaPut },
  "replica.list": {
    legs: READ,
    showsDisk: true,
    answer: ({ listings }, id, request) => listings.onAsked(id, request),
  },
  "forward": {
    legs: OTHER,
    // `ForwardDriver` must remember that it refused a removed node's write. Otherwise it would
    // carry out a duplicate that arrives after the sender has been admitted again.
    removed: "refused-there",
    answer: ({ forwardDriver }, id, request, from) => forwardDriver.onForwarded(id, from, request),
  },
  "gossip.counts": {
    legs: OTHER,
    removed: "answered",
    answer: ({ node, gossipDriver }, id, request, from) => {
      node.recovery.doubts.onPeerW(from, request.w);
      node.clocks.onTimeOf(from, request.time);
      gossipDriver.onCounts(id, request);
    },
  },
  "gossip": {
    legs: OTHER,
    removed: "answered",
    answer: ({ gossipDriver }, id, request) =>
      gossipDriver.onDigest(id, request.digest, request.membership),
  },
  "gossip.states": {
    legs: OTHER,
    answer: ({ gossipDriver }, id, request) => gossipDriver.onStates(id, request.states),
  },
  "boot.check": {
    legs: OTHER,
    removed: "answered",
    answer: ({ recoveryDriver }, id, request, from) => recoveryDriver.onAsked(id, from, request),
  },
  "restore.check": {
    legs: OTHER,
    removed: "answered",
    answer: ({ recoveryDriver }, id, request, from) =>
      recoveryDriver.restore.onAsked(id, from, request),
  },
  "membership": {
    legs: OTHER,
    removed: "answered",
    answer: ({ gossipDriver }, id, request) => gossipDriver.onMembership(id, request),
  },
  "range.keys": {
    legs: OTHER,
    showsDisk: true,
    answer: ({ rangeReceiver }, id, request, from) =>
      rangeReceiver.listings.onRequest(id, from, request),
  },
  "range.fence": {
    legs: OTHER,
    answer: ({ rangeSender }, id, request, from) => rangeSender.onFenceRequest(id, from, request),
  },
  "range.advance": {
    legs: OTHER,
    answer: ({ registerWriter }, id, request, from) => registerWriter.advance(id, from, request),
  },
  "range.confirm": {
    legs: OTHER,
    answer: ({ registerWriter }, id, request) => registerWriter.confirmations.onAsked(id, request),
  },
  "orphan.check": {
    legs: OTHER,
    answer: ({ orphanedReplicas }, id, request) => orphanedReplicas.onAsked(id, request.keys),
  },
  "key.lookup": {
    legs: OTHER,
    answer: ({ lostKeys }, id, request) => lostKeys.onAsked(id, request),
  },
  "tree.roots": { legs: OTHER, showsDisk: true, answer: onTreeRequest },
  "tree.children": { legs: OTHER, showsDisk: true, answer: onTreeRequest },
  "tree.keys": { legs: OTHER, showsDisk: true, answer: onTreeRequest },
  "reap.ask": {
    legs: OTHER,
    answer: ({ node, reaping }, id, request, from) => {
      node.clocks.onTimeOf(from, request.time);
      reaping.answers.onAsk({ request: id }, request);
    },
  },
  "reap.mark": {
    legs: OTHER,
    answer: ({ reaping }, id, request) => reaping.answers.onMark({ request: id }, request),
  },
  "reap.drop": {
    legs: OTHER,
    answer: ({ reaping }, id, request) => reaping.answers.onDrop({ request: id }, request.keys),
  },
};

/**
 * Passes a peer's call to the handler of its method, unless the call must be refused, or is
 * answered by `Timelines` because a restore from snapshots separates the two nodes.
 */
export function answerPeer(parts: Parts, id: number, from: NodeId, request: PeerRequest): void {
  const { node, recoveryDriver } = parts;
  if (!recoveryDriver.timelines.admit(id, from, request)) return;
  const method: PeerMethodEntry<PeerMethod> = PEER_METHODS[request.method];
  const error = method.removed === undefined ? node.removal.whyRefused(from) : null;
  const showsDisk = request.method === "forward"
    ? request.request.method === "get"
    : method.showsDisk === true;
  if (error !== null) node.out.refuse(id, error);
  else if (showsDisk && node.out.guard("disk-withheld", node.recovery.withholdsFrom(from))) {
    const why =
      `${node.self} has just started: it does not know yet whether its disk is up to date`;
    node.out.refuse(id, refusal("recovering", why));
  } else method.answer(parts, id, request, from);
}

function onReplicaGet(parts: Parts, id: number, request: RequestOf<"replica.get">): void {
  const { node, recoveryDriver: { age } } = parts;
  const { key, purpose, standIn, era, listedBy = node.boot.bootNumber } = request;
  if (node.out.guard("reader-ahead", age.isBehind(era)) && !age.accepts(era)) {
    return node.removal.refuse(id);
  }
  const inDoubt = request.forDelete === true ? whyNoBlindDelete(node, key) : null;
  if (inDoubt !== null) node.out.refuse(id, inDoubt);
  else if (node.out.guard("source-restarted", listedBy !== node.boot.bootNumber)) {
    node.out.refuse(
      id,
      refusal("too-late", `${node.self} has started again since it listed '${key}'`),
    );
  } else if (
    purpose === undefined && standIn !== true &&
    node.out.guard("read-at-non-owner", !node.ownership.isPrimaryOf(key))
  ) {
    node.ownership.refuseAsNoOwner(id, key);
  } else if (
    purpose !== "repair" && node.out.guard("disk-untrusted", !node.ownership.isTrustedFor(key))
  ) {
    node.out.refuse(id, refusal("recovering", node.ownership.whyUntrusted(key)));
  } else {
    node.records.read(
      key,
      { kind: "request", request: id, withSent: purpose === "repair" },
      node.out,
    );
  }
}

function onReplicaPut(
  { node, handoff }: Parts,
  id: number,
  request: RequestOf<"replica.put">,
): void {
  // Reaping asks only members for their copies of a key, so a non-member must not keep any.
  const mayKeep = request.hintFor === undefined
    ? node.ownership.isPrimaryOf(request.key)
    : node.isMember;
  if (node.out.guard("write-at-non-owner", !mayKeep)) {
    node.ownership.refuseAsNoOwner(id, request.key);
    return;
  }
  if (node.out.guard("copy-outdated", node.conversations.isOutdated(request.era))) {
    const message = `The copy of '${request.key}' is too old: it may have been deleted since`;
    node.out.refuse(id, refusal("too-late", message));
    return;
  }
  if (!handoff.admit(id, request)) return;
  const { key, siblings, hintFor = null, buffered = false } = request;
  const merge: Change = { kind: "merge", siblings, request: id, hintFor, buffered };
  if (!node.records.change(key, merge, node.out)) {
    handoff.release(id);
    node.out.refuse(id, refusal("overloaded", `Too many changes of '${key}' are waiting`));
  }
}

function onTreeRequest(
  { antiEntropy }: Parts,
  id: number,
  request: RequestOf<"tree.roots" | "tree.children" | "tree.keys">,
  from: NodeId,
): void {
  antiEntropy.onRequest(id, request, from);
}
