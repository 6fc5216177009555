/**
 * Descriptions of events and messages, one line each, for transcripts, traces and diagrams.
 */
import type { AdminRequest } from "../../dynamo/types/admin.ts";
import type { CountsText } from "../../dynamo/gossip/counts.ts";
import { type StateLine, stateOf } from "../../dynamo/gossip/gossip_core.ts";
import type { MembershipState } from "../../dynamo/membership/membership_state.ts";
import { BOOT_NUMBERS } from "../../dynamo/types/boot.ts";
import type { ClientReply, ClientRequest } from "../../dynamo/types/client_messages.ts";
import type { Event } from "../../dynamo/types/events.ts";
import type { PeerReply, PeerRequest } from "../../dynamo/types/peer_messages.ts";
import type { KeyDigest, StoredRecord } from "../../dynamo/types/records.ts";
import type { Clock, Dot } from "../../dynamo/versions/clock.ts";
import { decodeNumbers } from "../../dynamo/util/vlq.ts";
import type { CausalContext, Siblings, Version } from "../../dynamo/versions/versions.ts";
import { plural, wordFor } from "../../text/format.ts";
import type { ListReply, ListRequest } from "../../dynamo/types/listing.ts";

const TEXT_SHOWN_MAX = 24;

/**
 * Returns a value in readable form: its text if that is printable, otherwise its length. A
 * tombstone is shown as †.
 */
export function describeValue(base64: string | null): string {
  if (base64 === null) return "†";
  const text = atob(base64).replace(/\.+$/, "");
  if (!/^[\x20-\x7e]*$/.test(text)) return `${text.length} bytes`;
  return text.length <= TEXT_SHOWN_MAX ? text : `${text.slice(0, TEXT_SHOWN_MAX)}…`;
}

/**
 * Describes a dot, such as `n1:3`. The rest of the actor's name is shown only if it is not the
 * node's first actor.
 */
function describeDot([actor, counter]: Dot): string {
  return `${describeActor(actor)}:${counter}`;
}

export function describeActor(actor: string): string {
  const [node, data, boot = ""] = actor.split("/");
  // The boot's random number is left out, because within one run the incarnation identifies the
  // boot.
  const [incarnation, count] = boot.replace(/-[^.]*/, "").split(".");
  const isFirst = data === "d1" && incarnation === "1" && count === "1";
  return isFirst ? node as string : `${node}/${data}/${incarnation}.${count}`;
}

/** Shortens a request id. For example, `n1.d1/2/7` is the seventh request of n1's second start. */
function describeRequestId(requestId: string): string {
  const [sender, start, sequence] = requestId.split("/");
  return `${sender}/${Math.floor(Number(start) / BOOT_NUMBERS)}/${sequence}`;
}

function describeClock(clock: Clock): string {
  return `{${clock.map(([actor, counter]) => describeDot([actor, counter])).join(" ")}}`;
}

function describeVersion(version: Version): string {
  const over = version.clock.length === 0 && version.dots === undefined
    ? ""
    : ` over ${describeContext({ ...version })}`;
  return `${describeValue(version.value)} (${describeDot(version.dot)}${over})`;
}

/** Describes the versions of a key, each with its dot and clock. */
export function describeSiblings(siblings: Siblings): string {
  return siblings.length === 0 ? "nothing" : siblings.map(describeVersion).join(" | ");
}

function describeContext(context: Pick<CausalContext, "clock" | "dots"> | null): string {
  if (context === null) return "no context";
  const detached = (context.dots ?? []).map((dot) => describeDot(dot));
  return [describeClock(context.clock), ...detached].join(" + ");
}

function namesOf(keys: readonly KeyDigest[]): string {
  return keys.map(([key]) => key).join(", ");
}

/**
 * Shortens the name of a round of reaping, by dropping the prefix that identifies its node's start.
 */
function describeRound(name: string): string {
  return name.replace(/^.*\./, "");
}

export function describeRequest(request: ClientRequest | ListRequest | PeerRequest): string {
  switch (request.method) {
    case "list":
    case "replica.list":
      return `${request.method} ${request.prefix}* from ${request.start.slice(0, 6)}…`;
    case "get":
      return `get ${request.key}${describeOptions(request)}`;
    case "put":
      return `put ${request.key} = ${describeValue(request.value)}, ` +
        `${describeContext(request.context)}${describeOptions(request)}`;
    case "delete":
      return `delete ${request.key}, ${describeContext(request.context)}` +
        describeOptions(request);
    case "replica.get":
      return `replica.get ${request.key}${request.standIn === true ? ", as a stand-in" : ""}` +
        (request.purpose === undefined ? "" : ` (${request.purpose})`);
    case "replica.put": {
      const hint = request.hintFor === undefined ? "" : ` with a hint for ${request.hintFor}`;
      return `replica.put (${request.purpose}) ${request.key}: ` +
        `${describeSiblings(request.siblings)}${hint}`;
    }
    case "forward": {
      const id = describeRequestId(request.requestId);
      const ring = describeRing(request.ringVersion);
      return `forward ${id}, ${ring}: ${describeRequest(request.request)}`;
    }
    case "boot.check":
      return `boot.check of start ${request.life.incarnation}, ${request.status}`;
    case "gossip.counts":
      return `gossip heartbeats: ${describeHeartbeats(request.counts)}`;
    case "gossip": {
      const beats = request.digest.map(([id, incarnation, beat]) =>
        describeBeat(id, incarnation, beat)
      );
      return `gossip digest: ${beats.join(", ")}`;
    }
    case "gossip.states":
      return `gossip states: ${describeStates(request.states)}`;
    case "membership":
      return `membership: ${describeMembership(request.state)}` +
        (request.parts === undefined ? "" : "; what do you know there?");
    case "range.keys":
      return `list the keys of a range, epoch ${request.epoch}`;
    case "range.fence":
      return `fence the range, epoch ${request.epoch}`;
    case "range.advance":
      return `advance the register of the range, epoch ${request.epoch}: ` +
        `from ${request.sender ?? "nobody"} to ${request.receiver ?? "nobody"}`;
    case "range.confirm":
      return "store these registers, so that their ranges can be joined";
    case "orphan.check":
      return `orphaned copies: ${request.keys.map(([key]) => key).join(", ")}; what do you lack?`;
    case "restore.check":
      return `have you come for the restore ${request.name}?`;
    case "key.lookup":
      return `which key is at ${request.position}?`;
    case "reap.ask":
      return `may the tombstones of ${namesOf(request.keys)} go?`;
    case "reap.mark": {
      const { era, rounds } = request;
      if (rounds.length === 0) return `era ${era}`;
      const names = rounds.map(describeRound).join(", ");
      return `era ${era}; mark the tombstones of ${wordFor(rounds.length, "round")} ${names}`;
    }
    case "reap.drop":
      return `drop the tombstones of ${namesOf(request.keys)}`;
    case "tree.roots": {
      const each = request.rangesEach === undefined ? "" : ` of ${request.rangesEach} ranges each`;
      const roots = request.roots.map(([range, hash]) => `range ${range} ${describeHash(hash)}`);
      return `tree roots${each}: ${roots.join(", ")}`;
    }
    case "tree.children":
      return `tree children of range ${request.range}, level ${request.level}, ` +
        `${wordFor(request.nodes.length, "node")} ${request.nodes.join(" ")}`;
    case "tree.keys":
      return `tree keys of range ${request.range}, ` +
        `${wordFor(request.leaves.length, "leaf", "leaves")} ${request.leaves.join(" ")}`;
  }
}

/** Describes a heartbeat. For example, `n1 1/7` is the seventh heartbeat of n1's first start. */
function describeBeat(id: string, incarnation: number, heartbeat: number): string {
  return `${id} ${incarnation}/${heartbeat}`;
}

/**
 * Lists the heartbeats in a gossip message. The message has no node ids, so they are listed in the
 * order of the ids.
 */
function describeHeartbeats(counts: CountsText): string {
  let heartbeat = 0;
  return heartbeatsIn(counts).map((difference) => {
    heartbeat += difference;
    return heartbeat;
  }).join(", ");
}

function heartbeatsIn(counts: CountsText): number[] {
  return (decodeNumbers(counts) ?? []).filter((_, i) => i % 2 === 0);
}

function describeStates(lines: readonly StateLine[]): string {
  if (lines.length === 0) return "none";
  return lines.map(stateOf)
    .map(({ id, incarnation, heartbeat }) => describeBeat(id, incarnation, heartbeat))
    .join(", ");
}

/** Shortens a hash to its first digits, which are enough to see whether two hashes are equal. */
function describeHash(hash: string): string {
  return /^0*$/.test(hash) ? "empty" : `${hash.slice(0, 6)}…`;
}

function describeRing(version: string): string {
  return `ring ${version.slice(0, 6)}…`;
}

function describeMembership({ members, tokens, registers }: MembershipState): string {
  const parts = members.map(({ member, memberStatus }) => `${member.id} is ${memberStatus}`);
  if (tokens.length > 0) parts.push(`${plural(tokens.length, "token")} to other nodes`);
  if (registers.length > 0) parts.push(`${plural(registers.length, "range")} with other owners`);
  return parts.length === 0 ? "nothing new" : parts.join(", ");
}

function describeOptions({ r, w }: ClientRequest): string {
  return `${r === undefined ? "" : `, R=${r}`}${w === undefined ? "" : `, W=${w}`}`;
}

export function describeReply(
  reply: ClientReply | PeerReply | { readonly status: string },
): string {
  return describeKnownReply(reply as ClientReply | PeerReply);
}

function describeKnownReply(reply: ClientReply | ListReply | PeerReply): string {
  switch (reply.status) {
    case "listed":
      return `listed: ${reply.keys.join(", ") || "nothing"}`;
    case "slice":
      return `records of ${reply.entries.map(([key]) => key).join(", ") || "no key"}`;
    case "read":
      return `read: ${describeSiblings(reply.siblings)}`;
    case "written": {
      const hints = reply.hints.map(({ holder, for: target }) => `${holder} for ${target}`);
      return `written on ${reply.acks.join(", ")}` +
        (hints.length === 0 ? "" : `, hints: ${hints.join(", ")}`);
    }
    case "record":
      return `record: ${describeSiblings(reply.siblings)}` +
        (reply.doubt === undefined ? "" : ` (${reply.doubt})`);
    case "forwarded":
      return `forwarded: ${describeReply(reply.reply)}`;
    case "restore":
      return `restore: ${reply.stage}`;
    case "boot":
      return reply.remembered === null
        ? "boot: nothing remembered"
        : `boot: start ${reply.remembered.incarnation} remembered`;
    case "counts": {
      if (reply.ahead === null) return "gossip: other states are known here";
      const ahead = heartbeatsIn(reply.ahead).map((difference) => Math.max(0, difference));
      const view = reply.membership === undefined ? "" : "; another view of the membership";
      return `gossip ahead by: ${ahead.join(", ")}${view}`;
    }
    case "gossip": {
      const wanted = reply.wanted.length === 0 ? "" : `; wanted: ${reply.wanted.join(", ")}`;
      const view = reply.membership === undefined ? "" : "; another view of the membership";
      return `gossip newer: ${describeStates(reply.newer)}${wanted}${view}`;
    }
    case "membership":
      return `membership: ${describeMembership(reply.state)}`;
    case "missing":
    case "found":
      return `${reply.status}: ${reply.keys.join(", ") || "none"}`;
    case "reap":
      return [
        `era ${reply.era}`,
        ...reply.rounds.map(([name, refused]) =>
          `round ${describeRound(name)}: ` +
          (refused.length === 0 ? "all may go" : `${refused.join(", ")} must stay`)
        ),
      ].join("; ");
    case "roots":
      return reply.differing.length === 0
        ? "all roots are equal"
        : `roots differ: ${wordFor(reply.differing.length, "range")} ${reply.differing.join(", ")}`;
    case "tree":
      return `children: ${reply.children.map(describeChildren).join(" | ")}`;
    case "keys": {
      const keys = reply.keys.map(([key, hash]) => `${key} ${describeHash(hash)}`);
      return `keys: ${keys.join(", ") || "none"}`;
    }
    case "error": {
      const { code, definite, ringVersion, registers = [] } = reply.error;
      const ring = ringVersion === undefined ? "" : `, ${describeRing(ringVersion)}`;
      const owners = registers.map(({ owners, epoch }) =>
        `, the owners are ${owners.join(", ")} at epoch ${epoch}`
      );
      return `error ${code}${definite ? "" : ", outcome unknown"}${ring}${owners.join("")}`;
    }
    default:
      return reply.status;
  }
}

/** Lists the children of a Merkle tree node that are not empty, with their hashes. */
function describeChildren(hashes: readonly string[]): string {
  const full = hashes.flatMap((hash, i) => hash === "" ? [] : [`${i} ${describeHash(hash)}`]);
  return full.length === 0 ? "all empty" : full.join(", ");
}

function describeRecord(record: StoredRecord | null): string {
  return record === null ? "no record" : describeSiblings(record.siblings);
}

/** Describes an event that a replica receives, in one line. */
export function describeEvent(event: Event): string {
  switch (event.kind) {
    case "client":
      return `client asks: ${describeRequest(event.request)}`;
    case "peer":
      return `${event.from} asks: ${describeRequest(event.request)}`;
    case "reply":
      return `answer: ${describeReply(event.reply)}`;
    case "call-failed":
      return `call failed: ${event.reason}${event.undelivered ? " (not delivered)" : ""}`;
    case "loaded":
      return `loaded: ${describeRecord(event.record)}`;
    case "storage-failed":
      return `disk failed: ${event.reason}`;
    case "scanned":
      return `scanned ${plural(event.records.length, "record")}`;
    case "hints-scanned":
      return `found ${plural(event.places.length, "hint")}`;
    case "admin":
      return `administrator asks: ${describeAdminRequest(event.request)}`;
    default:
      return event.kind;
  }
}

function describeAdminRequest(request: AdminRequest): string {
  switch (request.method) {
    case "membership.plan": {
      const { act } = request;
      return `plan to ${act.kind} ${act.kind === "join" ? act.member.id : act.node}`;
    }
    case "membership.commit":
      return "commit that plan";
    case "membership.transfers":
      return "how far have the transfers come?";
    case "anti-entropy":
      return "compare trees now";
    case "loss.accept":
      return `accept the loss of ${request.ranges.length} ranges`;
  }
}

/** Describes the content of any message, whether request, reply or failure, in one line. */
export function describeContent(content: unknown): string {
  if (typeof content !== "object" || content === null) return `${content}`;
  if ("method" in content) return describeRequest(content as PeerRequest);
  if ("status" in content) return describeReply(content as PeerReply);
  if ("kind" in content && content.kind === "call-failed") return describeEvent(content as Event);
  return "kind" in content ? `connection ${content.kind}` : JSON.stringify(content);
}
