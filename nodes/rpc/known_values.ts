/**
 * Avoids sending large values to a coordinator that already has them.
 *
 * A get asks every replica, and most have the same versions as the coordinator. So if this node has
 * large values of a key, it asks its peers for a *brief* answer, which omits large values, and
 * fills them in from its own disk. Only a peer with other versions is asked again, for its full
 * answer. The protocol core sees none of this.
 */
import { positionOf } from "../../lib/dynamo/ring/position.ts";
import type { NodeId } from "../../lib/dynamo/types/ids.ts";
import type { PeerReply, PeerRequest } from "../../lib/dynamo/types/peer_messages.ts";
import type { StoredRecord } from "../../lib/dynamo/types/records.ts";
import { sameVersion, type Siblings } from "../../lib/dynamo/versions/versions.ts";
import type { RecordStore } from "../storage/storage.ts";
import type { CallAnswer, PeerCaller } from "./peer_caller.ts";
import { waitAtMost } from "../system/wait_at_most.ts";

export type GetRequest = Extract<PeerRequest, { method: "replica.get" }> & {
  readonly brief?: true;
};

type RecordReply = Extract<PeerReply, { status: "record" }>;

/** A value left out of a brief answer: the index of its sibling, and the value's base64 length. */
export type Omission = readonly [sibling: number, characters: number];

export type BriefReply = RecordReply & { readonly omitted?: readonly Omission[] };

/** Shorter values are always sent, which costs less than finding out who has them. */
const OMITTED_CHARACTERS_MIN = 4_096;

/**
 * How long to wait for the local disk after the peer has answered. The disk may be hanging, so the
 * peer is then asked for its full answer.
 */
const OWN_DISK_MS_MAX = 20;

type OwnRecords = Pick<RecordStore, "sizeOf" | "load">;

/** Returns a brief reply: large values are replaced with "", and listed in `omitted`. */
export function briefOf(reply: PeerReply): PeerReply {
  if (reply.status !== "record") return reply;
  const omitted: Omission[] = [];
  const siblings = reply.siblings.map((version, i) => {
    const { value } = version;
    if (value === null || value.length < OMITTED_CHARACTERS_MIN) return version;
    omitted.push([i, value.length]);
    return { ...version, value: "" };
  });
  return omitted.length === 0 ? reply : { ...reply, siblings, omitted } as BriefReply;
}

/** A `PeerCaller` that asks for brief answers to gets, and fills in the values from local disk. */
export class KnownValueCaller implements PeerCaller {
  constructor(private readonly peers: PeerCaller, private readonly store: OwnRecords) {}

  call(
    to: NodeId,
    request: PeerRequest,
    timeoutMs: number,
    answer: (answer: CallAnswer) => void,
  ): void {
    const own = request.method === "replica.get" ? this.ownLarge(request.key) : null;
    if (own === null) this.peers.call(to, request, timeoutMs, answer);
    else this.callBriefly(to, request as GetRequest, timeoutMs, answer, own);
  }

  private callBriefly(
    to: NodeId,
    request: GetRequest,
    timeoutMs: number,
    answer: (answer: CallAnswer) => void,
    own: Promise<Siblings>,
  ): void {
    const deadline = performance.now() + timeoutMs;
    const brief: GetRequest = { ...request, brief: true };
    this.peers.call(to, brief, timeoutMs, async (outcome) => {
      const complete = isBrief(outcome)
        ? completed(outcome.reply, await orNone(own, OWN_DISK_MS_MAX))
        : outcome;
      if (complete !== null) answer(complete);
      else this.peers.call(to, request, Math.max(1, deadline - performance.now()), answer);
    });
  }

  /** Starts loading this node's versions of the key. Returns null if its record is not large. */
  private ownLarge(key: string): Promise<Siblings> | null {
    const position = positionOf(key);
    if (this.store.sizeOf(key, position) < OMITTED_CHARACTERS_MIN) return null;
    // The coordinator reads its own copy at the same time, so both reads share one disk access.
    return this.store.load(key, position).then(siblingsOf, () => []);
  }
}

const siblingsOf = (record: StoredRecord | null): Siblings => record?.siblings ?? [];

function isBrief(
  outcome: CallAnswer,
): outcome is CallAnswer & { kind: "reply"; reply: Required<BriefReply> } {
  return outcome.kind === "reply" && (outcome.reply as BriefReply).omitted !== undefined;
}

/** Returns the versions, or an empty list if they do not arrive within `waitMs`. */
async function orNone(versions: Promise<Siblings>, waitMs: number): Promise<Siblings> {
  return await waitAtMost(waitMs, versions) ?? [];
}

/** Fills a brief reply's omitted values in from local versions. Returns null if one is missing. */
function completed(brief: Required<BriefReply>, own: Siblings): CallAnswer | null {
  const { omitted, ...reply } = brief;
  const siblings = [...reply.siblings];
  for (const [number, characters] of omitted) {
    const version = siblings[number];
    if (version === undefined) return null;
    const known = own.find((each) =>
      sameVersion(each, { ...version, value: each.value }) &&
      each.contentType === version.contentType &&
      each.value?.length === characters
    );
    if (known === undefined) return null;
    siblings[number] = { ...version, value: known.value };
  }
  return { kind: "reply", reply: { ...reply, siblings } };
}
