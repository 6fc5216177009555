/**
 * Large values travel only where they are missing. A get asks every replica, and most have the same
 * versions as the coordinator. So where this node has large values of a key, it asks its peers for a
 * *brief* answer, which omits them, and completes it from its own disk. Only if a peer has others, it is
 * asked again for everything. The protocol core notices nothing of it.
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

/** The number of a sibling that has an empty value instead of its own, and the length of that. */
export type Omission = readonly [sibling: number, characters: number];

export type BriefReply = RecordReply & { readonly omitted?: readonly Omission[] };

/** Shorter values cost less than finding out who has them. */
const OMITTED_CHARACTERS_MIN = 4_096;

/** A disk that takes this much longer than the peer may hang. Then the peer is asked for everything, ms. */
const OWN_DISK_MS_MAX = 20;

type OwnRecords = Pick<RecordStore, "sizeOf" | "load">;

/** The reply without large values. */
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

/** Asks for brief answers to gets, and completes them. */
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

  /** This node's versions of the key; null if it has no large value. */
  private ownLarge(key: string): Promise<Siblings> | null {
    const position = positionOf(key);
    if (this.store.sizeOf(key, position) < OMITTED_CHARACTERS_MIN) return null;
    // The coordinator reads its own copy at the same time, and shares this access to the disk.
    return this.store.load(key, position).then(siblingsOf, () => []);
  }
}

const siblingsOf = (record: StoredRecord | null): Siblings => record?.siblings ?? [];

function isBrief(
  outcome: CallAnswer,
): outcome is CallAnswer & { kind: "reply"; reply: Required<BriefReply> } {
  return outcome.kind === "reply" && (outcome.reply as BriefReply).omitted !== undefined;
}

/** The versions, or none if they do not arrive within this time. */
async function orNone(versions: Promise<Siblings>, waitMs: number): Promise<Siblings> {
  return await waitAtMost(waitMs, versions) ?? [];
}

/** The reply with our own copies of the omitted values; null if one is missing. */
function completed(brief: Required<BriefReply>, own: Siblings): CallAnswer | null {
  const { omitted, ...reply } = brief;
  const siblings = [...reply.siblings];
  for (const [number, characters] of omitted) {
    const version = siblings[number];
    if (version === undefined) return null;
    const known = own.find((each) =>
      sameVersion(each, version) && each.contentType === version.contentType &&
      each.value?.length === characters
    );
    if (known === undefined) return null;
    siblings[number] = { ...version, value: known.value };
  }
  return { kind: "reply", reply: { ...reply, siblings } };
}
