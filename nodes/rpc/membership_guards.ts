/** The guards for the membership state that nodes send to each other and store on disk. */
import type {
  MemberEntry,
  MembershipDocument,
  MembershipState,
  Restored,
  RestoredDisk,
} from "../../lib/dynamo/membership/membership_state.ts";
import { INCARNATION_MAX } from "../../lib/dynamo/recovery/lives.ts";
import type { Interval } from "../../lib/dynamo/ring/ownership.ts";
import type { LocalMark, RangeRegister, Token } from "../../lib/dynamo/ring/ring_state.ts";
import type { DoubtRecord, MissingDisk, RangeDoubt } from "../../lib/dynamo/types/doubt.ts";
import type { Member, MemberStatus } from "../../lib/dynamo/types/ids.ts";
import type { Life, PeerLife } from "../../lib/dynamo/types/life.ts";
import { POSITION as POSITION_FORM, URL_CHARACTERS_MAX } from "../../lib/node_api/limits.ts";
import * as g from "../codec/guards.ts";
import { ID } from "../codec/record_guards.ts";

/** The most entries in a list of members, counting both current and former ones. */
const MEMBERS_LIMIT = 10_000;
/** The most owners of one range. A range has N owners, and more only during a transfer. */
const OWNERS_LIMIT = 1_000;
const REMOVED_DATA_LIMIT = 1_000;
/** The most ring tokens that one node may have. */
const TOKENS_LIMIT = 10_000;

/**
 * Guards a digest or a name. It may be empty, as is the digest of an unchanged initial membership.
 */
export const SHORT_TEXT: g.Guard<string> = g.textOfLength(0, 64);
export const ZONE: g.Guard<string> = g.textOfLength(1, 64);
export const WEIGHT: g.Guard<number> = g.refined(g.NUMBER, "be above 0", (weight) => weight > 0);
export const EPOCH: g.Guard<number> = g.integer(1);
export const MEMBER_STATUS: g.Guard<MemberStatus> = g.oneOf("member", "leaving", "left", "removed");
export const POSITION: g.Guard<string> = g.text(
  "32 lower-case hex digits",
  (digits) => POSITION_FORM.test(digits),
);
export const NODE_URL: g.Guard<string> = g.text(
  "an http or https URL",
  (url) => url.length <= URL_CHARACTERS_MAX && /^https?:$/.test(URL.parse(url)?.protocol ?? ""),
);

export const INTERVAL_FIELDS: g.Fields<Interval> = { start: POSITION, end: POSITION };
export const LIFE_FIELDS: g.Fields<Life> = {
  dataId: ID,
  incarnation: g.integer(0, INCARNATION_MAX),
  bootNumber: g.COUNT,
  writes: g.COUNT,
};
export const LIFE: g.Guard<Life> = g.object(LIFE_FIELDS);

export const MISSING_DISKS: g.Guard<readonly MissingDisk[]> = g.list(
  g.object<MissingDisk>({ id: ID, ...LIFE_FIELDS, isBack: g.FLAG }),
  MEMBERS_LIMIT,
);

export const DOUBTS: g.Guard<DoubtRecord> = g.object({
  open: g.list(g.object<RangeDoubt>({
    id: SHORT_TEXT,
    w: g.COUNT,
    disks: MISSING_DISKS,
    ranges: g.list(g.object<Interval>(INTERVAL_FIELDS)),
    version: g.COUNT,
  })),
  ended: g.list(SHORT_TEXT),
});

export const REGISTER: g.Guard<RangeRegister> = g.refined(
  g.object<RangeRegister>({
    ...INTERVAL_FIELDS,
    owners: distinct(g.list(ID, OWNERS_LIMIT)),
    slots: g.optional(distinct(g.list(g.COUNT))),
    epoch: EPOCH,
  }),
  "have one slot for each owner",
  ({ owners, slots }) => slots === undefined || slots.length === owners.length,
);

const MEMBER_ENTRY = g.object<MemberEntry>({
  member: g.object<Member>({
    id: ID,
    url: NODE_URL,
    weight: WEIGHT,
    zone: g.optional(ZONE),
    dataId: g.optional(ID),
  }),
  memberStatus: MEMBER_STATUS,
  version: g.integer(1),
  removedData: g.optional(g.list(ID, REMOVED_DATA_LIMIT)),
  asInitial: g.FLAG,
  tokens: g.optional(g.list(POSITION, TOKENS_LIMIT)),
  epochsFrom: g.optional(EPOCH),
});

const RESTORED = g.object<Restored>({
  era: g.COUNT,
  names: g.list(g.TEXT),
  absent: g.list(g.TEXT),
  atMs: g.optional(g.TIME_MS),
  disks: g.optional(g.list(
    g.object<RestoredDisk>({ id: ID, ranAtMs: g.optional(g.TIME_MS), isEmpty: g.FLAG }),
    MEMBERS_LIMIT,
  )),
});

export const MEMBERSHIP: g.Guard<MembershipState> = g.object({
  members: g.list(MEMBER_ENTRY, MEMBERS_LIMIT),
  tokens: g.list(g.object<Token>({ position: POSITION, owner: ID, epoch: EPOCH })),
  registers: g.list(REGISTER),
  era: g.optional(g.COUNT),
  restored: g.optional(RESTORED),
});

/**
 * Guards the membership on disk. A node does not start if this fails, so it must accept what any
 * release has stored.
 */
export const STORED_MEMBERSHIP: g.Guard<MembershipDocument> = g.object({
  state: MEMBERSHIP,
  marks: g.list(
    g.object<LocalMark>({ ...INTERVAL_FIELDS, epoch: EPOCH, mark: g.oneOf("fenced", "filled") }),
  ),
  peers: g.optional(g.list(g.object<PeerLife>({ id: ID, ...LIFE_FIELDS }), MEMBERS_LIMIT)),
  neverComplete: g.optional(g.list(POSITION)),
  unreplaced: g.optional(MISSING_DISKS),
  blank: g.FLAG,
  replaced: g.optional(LIFE),
  olderThan: g.optional(g.list(g.COUNT, MEMBERS_LIMIT)),
  doubts: g.optional(DOUBTS),
  unchecked: g.optional(MISSING_DISKS),
  returnedAt: g.optional(g.NUMBER),
  clocksAgreedMs: g.optional(g.NUMBER),
  unfinishedRestore: g.optional(g.TEXT),
});

function distinct<T>(items: g.Guard<readonly T[]>): g.Guard<readonly T[]> {
  return g.refined(items, "have no duplicates", (all) => new Set(all).size === all.length);
}
