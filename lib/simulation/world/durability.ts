/**
 * Compares what a node tells its peers with what is on its disk. A register, a fence, a member, a
 * data directory or an incarnation must be durable before peers learn of it. Otherwise a crash
 * could undo it, and two nodes would act on different histories.
 */
import { type StateLine, stateOf } from "../../dynamo/gossip/gossip_core.ts";
import { isNewer, isNewerToken } from "../../dynamo/membership/membership.ts";
import type { MembershipState } from "../../dynamo/membership/membership_state.ts";
import type { Replica } from "../../dynamo/replica.ts";
import { isWithin } from "../../dynamo/ring/ownership.ts";
import type { Boot } from "../../dynamo/types/boot.ts";
import type { Effect } from "../../dynamo/types/events.ts";
import type { Life } from "../../dynamo/types/life.ts";
import type { PeerRequest } from "../../dynamo/types/peer_messages.ts";
import type { Fence, Served } from "../record/register_log.ts";
import type { SimulatedDisk } from "./disk.ts";

const NO_STATE: MembershipState = { members: [], tokens: [], registers: [] };

type Message = Extract<Effect, { kind: "call" | "respond" }>;

/**
 * Describes the first part of the message that is not yet on the sender's disk. Returns null if all
 * is on the disk, and undefined if the message carries nothing that must be. If the message is a
 * reply, `asked` is the request that it answers.
 */
export function notYetDurable(
  node: string,
  message: Message,
  asked: PeerRequest | null,
  disk: SimulatedDisk,
): string | null | undefined {
  if (asked?.method === "range.fence" && isStored(message)) {
    const { start, epoch } = asked;
    const { marks = [], state: { registers } = NO_STATE } = disk.document ?? {};
    const isFenced = marks.some((each) =>
      each.mark === "fenced" && each.epoch === epoch && isWithin(start, each.start, each.end)
    );
    // Once the disk has a later epoch of the range, it need not remember the fence.
    const isOver = registers.some((each) =>
      each.epoch > epoch && isWithin(start, each.start, each.end)
    );
    return isFenced || isOver ? null : `the fence of the range at ${start}`;
  }
  if (asked?.method === "reap.mark" && message.kind === "respond") {
    const { reply } = message;
    if (reply.status === "reap") return unknownOf({ ...NO_STATE, era: reply.era }, disk);
  }
  const { state, life } = contentOf(node, message);
  if (state === null && life === null) return undefined;
  const unsaved = state === null ? null : unknownOf(state, disk);
  if (unsaved !== null || life === null) return unsaved;
  const isLifeSaved = life.incarnation <= disk.incarnation && life.dataId === disk.dataId;
  return isLifeSaved ? null : `incarnation ${life.incarnation} over ${life.dataId}`;
}

/**
 * Throws if a node that has just been created would not save again what its disk holds of its
 * own state. A field that is saved but not loaded is otherwise missed only in rare runs.
 */
export function requireLoaded({ self, membership }: Boot, replica: Replica): void {
  if (membership === undefined) return;
  const { state: _state, marks: _marks, peers: _peers, ...stored } = membership;
  const { clocks, recovery } = replica["node"];
  const loaded: Record<string, unknown> = { ...recovery.document(), ...clocks.document() };
  for (const [field, value] of Object.entries(stored)) {
    if (JSON.stringify(loaded[field]) === JSON.stringify(value)) continue;
    throw new Error(`Node ${self} has started without the field ${field} that its disk holds`);
  }
}

function isStored(message: Message): boolean {
  return message.kind === "respond" && message.reply.status === "stored";
}

/**
 * Returns the range that the sender of this message promises to stop serving, or null if the
 * message makes no such promise.
 */
export function fencePromised(
  node: string,
  message: Message,
  asked: PeerRequest | null,
): Fence | null {
  if (asked?.method === "range.fence" && isStored(message)) return asked;
  const request = message.kind === "call" ? message.request : null;
  return request?.method === "range.advance" && request.sender === node ? request : null;
}

/**
 * Returns the write or the slice of a listing that the node serves as an owner with this message,
 * or null if it serves none.
 */
export function servedAsOwner(
  node: string,
  message: Message,
  asked: PeerRequest | null,
): Served | null {
  if (asked?.method === "replica.list" && asked.owners.includes(node)) {
    const isSlice = message.kind === "respond" && message.reply.status === "slice";
    return isSlice ? { position: asked.start } : null;
  }
  const isOwners = asked?.method === "replica.put" && asked.hintFor === undefined;
  return isOwners && isStored(message) ? { key: asked.key } : null;
}

interface Content {
  readonly state: MembershipState | null;
  /** The sender's own life, if the message carries it. */
  readonly life: Life | null;
}

const NOTHING: Content = { state: null, life: null };

function lifeIn(lines: readonly StateLine[], node: string): Life | null {
  const own = lines.find(([id]) => id === node);
  return own === undefined ? null : stateOf(own);
}

function contentOf(node: string, message: Message): Content {
  if (message.kind === "call") {
    const { request } = message;
    switch (request.method) {
      case "membership":
      case "restore.check":
      case "range.confirm":
        return { ...NOTHING, state: request.state };
      case "boot.check":
        return { ...NOTHING, life: request.life };
      case "gossip.states":
        return { ...NOTHING, life: lifeIn(request.states, node) };
      default:
        return NOTHING;
    }
  }
  const { reply } = message;
  switch (reply.status) {
    case "gossip":
      return { ...NOTHING, life: lifeIn(reply.newer, node) };
    case "boot":
      return { state: reply.membership?.state ?? null, life: reply.life };
    case "membership":
    case "restore":
      return { ...NOTHING, state: reply.state };
    case "error": {
      const { registers } = reply.error;
      if (registers === undefined) return NOTHING;
      return { ...NOTHING, state: { members: [], tokens: [], registers } };
    }
    default:
      return NOTHING;
  }
}

function unknownOf(
  { members, tokens, registers, era = 0 }: MembershipState,
  { document }: SimulatedDisk,
): string | null {
  if (era > (document?.state.era ?? 0)) return `era ${era}`;
  const known = document?.state ?? NO_STATE;
  for (const entry of members) {
    const { member: { id, dataId }, version, epochsFrom = 1 } = entry;
    // The disk need not have this very entry, because another entry of the same version may have
    // won since.
    const isKnown = known.members.some((each) =>
      each.member.id === id && !isNewer(entry, each) && (each.epochsFrom ?? 1) >= epochsFrom
    );
    if (!isKnown) return `version ${version} of member ${id} with ${dataId}`;
  }
  for (const token of tokens) {
    const { position, epoch } = token;
    const isKnown = known.tokens.some((each) =>
      each.position === position && !isNewerToken(token, each)
    );
    if (!isKnown) return `epoch ${epoch} of the token at ${position}`;
  }
  for (const { start, epoch } of registers) {
    const isKnown = known.registers.some((each) =>
      each.epoch >= epoch && isWithin(start, each.start, each.end)
    );
    if (!isKnown) return `epoch ${epoch} of the range at ${start}`;
  }
  return null;
}
