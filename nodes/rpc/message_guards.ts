/**
 * The guards for peers' requests and replies. Data from the network is never trusted, so a message
 * that does not fit its type is refused before the core sees it.
 *
 * `lib/dynamo/types/peer_messages.ts` declares the messages and says what their fields mean. A
 * field that is added there fails the type check until it has a guard here.
 */
import type { StateLine } from "../../lib/dynamo/gossip/gossip_core.ts";
import {
  type MembershipDifference,
  PART_DIGESTS_LENGTH_MAX,
} from "../../lib/dynamo/membership/membership_difference.ts";
import { DEPTH_MAX, FAN_OUT, LEAVES_MAX } from "../../lib/dynamo/repair/merkle.ts";
import { isBelow } from "../../lib/dynamo/ring/span.ts";
import type {
  PeerMethod,
  PeerReply,
  Question,
  Timed,
} from "../../lib/dynamo/types/peer_messages.ts";
import type { Caveat, KeyDigest, KeyPlace } from "../../lib/dynamo/types/records.ts";
import { decodeNumbers } from "../../lib/dynamo/util/vlq.ts";
import * as g from "../codec/guards.ts";
import { DOT, ID, KEY, SIBLINGS, SIBLINGS_LIMIT } from "../codec/record_guards.ts";
import { CLIENT_REPLY, CLIENT_REQUEST } from "./forward_guards.ts";
import type { BriefReply, GetRequest, Omission } from "./known_values.ts";
import {
  DOUBTS,
  EPOCH,
  INTERVAL_FIELDS,
  LIFE,
  LIFE_FIELDS,
  MEMBERSHIP,
  MISSING_DISKS,
  POSITION,
  SHORT_TEXT,
} from "./membership_guards.ts";

/** The params of any call on the wire. A get has the extra field `brief` (`known_values.ts`). */
type Params = Exclude<Question, { method: "replica.get" }> | Omit<GetRequest, keyof Timed>;
/** The result of any call on the wire. Errors are excluded, as they travel as JSON-RPC errors. */
type Result = Exclude<PeerReply, { status: "record" | "error" }> | BriefReply;

/** The most keys in one request. A node asks about one page of its disk at a time. */
const ASKED_KEYS_LIMIT = 10_000;

const isHash = (digits: string): boolean => /^[0-9a-f]{16}$/.test(digits);
const HASH = g.text("16 hex digits", isHash);
const CHILDREN = g.refined(
  g.list(g.text("16 hex digits, or empty", (hash) => hash === "" || isHash(hash))),
  `have ${FAN_OUT} hashes`,
  (hashes) => hashes.length === FAN_OUT,
);
const KEY_DIGEST = g.tuple<KeyDigest>([KEY, HASH]);
const ASKED_KEYS = g.list(KEY_DIGEST, ASKED_KEYS_LIMIT);
const PLACE = g.object<KeyPlace>({ key: KEY, position: POSITION });
const RANGE = { ...INTERVAL_FIELDS, epoch: EPOCH };
const TIME = g.optional(g.NUMBER);
const LIFE_STATUS = g.oneOf("unconfirmed", "recovering", "settled");
const PART_DIGESTS = g.text(
  "the digests of its parts",
  (digests) => digests.length <= PART_DIGESTS_LENGTH_MAX && /^([0-9a-f]{18})*$/.test(digests),
);
const COUNTS = g.text(
  "two Base64 VLQ numbers for each node",
  (counts) => (decodeNumbers(counts)?.length ?? 1) % 2 === 0,
);
const STATE_LINE = g.tuple<StateLine>([
  ID,
  LIFE_FIELDS.dataId,
  LIFE_FIELDS.incarnation,
  LIFE_FIELDS.bootNumber,
  LIFE_FIELDS.writes,
  g.COUNT, // heartbeat
  g.integer(1), // intervalMs
  // The status of the node's disk. It is omitted when "settled", the usual case, to save bytes.
  g.optional(g.oneOf("unconfirmed", "recovering")),
]);
const TIMED = g.object<Timed>({ timeline: g.optional(g.COUNT) });

const PARAMS: g.Variants<Params, "method"> = {
  "replica.get": g.object({
    key: KEY,
    standIn: g.FLAG,
    forDelete: g.FLAG,
    era: g.optional(g.COUNT),
    purpose: g.optional(g.oneOf("repair")),
    listedBy: g.optional(g.COUNT),
    brief: g.FLAG,
  }),
  "replica.put": g.object({
    key: KEY,
    siblings: SIBLINGS,
    purpose: g.oneOf("replicate", "repair", "handoff"),
    hintFor: g.optional(ID),
    buffered: g.FLAG,
    era: g.optional(g.COUNT),
  }),
  "replica.list": g.refined(
    g.object({
      start: POSITION,
      end: g.nullable(POSITION),
      prefix: KEY,
      limit: g.COUNT,
      owners: g.list(ID),
    }),
    "have an end after the start",
    ({ start, end }) => isBelow(start, end),
  ),
  "gossip.counts": g.object({
    fingerprint: HASH,
    counts: COUNTS,
    membership: SHORT_TEXT,
    time: TIME,
    w: g.optional(g.COUNT),
  }),
  "gossip": g.object({
    digest: g.list(g.tuple([ID, LIFE_FIELDS.incarnation, g.COUNT, LIFE_FIELDS.bootNumber])),
    membership: SHORT_TEXT,
  }),
  "gossip.states": g.object({ states: g.list(STATE_LINE) }),
  "boot.check": g.object({
    life: LIFE,
    status: LIFE_STATUS,
    membership: PART_DIGESTS,
    era: g.optional(g.COUNT),
    time: TIME,
    doubts: g.optional(DOUBTS),
    w: g.optional(g.COUNT),
  }),
  "restore.check": g.object({ name: SHORT_TEXT, digest: SHORT_TEXT, state: MEMBERSHIP }),
  "membership": g.object({ state: MEMBERSHIP, parts: g.optional(g.list(g.COUNT)) }),
  "range.keys": g.object({
    ...RANGE,
    after: g.nullable(PLACE),
    purpose: g.optional(g.oneOf("recovery")),
    listedBy: g.optional(g.COUNT),
    missing: g.optional(MISSING_DISKS),
  }),
  "range.fence": g.object(RANGE),
  "range.advance": g.object({ ...RANGE, sender: g.nullable(ID), receiver: g.nullable(ID) }),
  "range.confirm": g.object({ state: MEMBERSHIP }),
  "orphan.check": g.object({ keys: ASKED_KEYS }),
  "key.lookup": g.object({ position: POSITION, ringVersion: g.TEXT }),
  "reap.ask": g.object({ plan: SHORT_TEXT, keys: ASKED_KEYS, time: TIME }),
  "reap.mark": g.object({ era: g.COUNT, plan: SHORT_TEXT, rounds: g.list(SHORT_TEXT) }),
  "reap.drop": g.object({ keys: ASKED_KEYS }),
  "tree.roots": g.object({
    grid: SHORT_TEXT,
    roots: g.list(g.tuple([g.COUNT, HASH])),
    rangesEach: g.optional(g.integer(1)),
  }),
  "tree.children": g.refined(
    g.object({
      grid: SHORT_TEXT,
      range: g.COUNT,
      level: g.integer(0, DEPTH_MAX - 1),
      nodes: g.list(g.COUNT),
    }),
    "name only nodes that the level has",
    ({ level, nodes }) => nodes.every((node) => node < FAN_OUT ** level),
  ),
  "tree.keys": g.object({
    grid: SHORT_TEXT,
    range: g.COUNT,
    leaves: g.list(g.integer(0, LEAVES_MAX - 1)),
    after: g.nullable(PLACE),
  }),
  "forward": g.object({
    requestId: g.textOfLength(0, 256),
    stampUs: g.optional(g.COUNT),
    request: CLIENT_REQUEST,
    ringVersion: g.TEXT,
  }),
};

const RESULT = g.variants<Result, "status">("status", {
  record: g.object({
    siblings: SIBLINGS,
    doubt: g.optional(g.openName<Caveat>()),
    omitted: g.optional(g.list(g.tuple<Omission>([g.COUNT, g.COUNT]))),
  }),
  stored: g.object({ twins: g.optional(g.list(DOT, SIBLINGS_LIMIT)) }),
  slice: g.object({
    entries: g.list(g.tuple([KEY, SIBLINGS])),
    end: g.nullable(POSITION),
    examined: g.COUNT,
    removed: g.list(ID),
    isFull: g.BOOLEAN,
    isInDoubt: g.BOOLEAN,
  }),
  found: g.object({ keys: g.list(KEY) }),
  counts: g.object({ ahead: g.nullable(COUNTS), membership: g.optional(PART_DIGESTS) }),
  gossip: g.object({
    newer: g.list(STATE_LINE),
    wanted: g.list(ID),
    membership: g.optional(PART_DIGESTS),
  }),
  boot: g.object({
    remembered: g.nullable(LIFE),
    life: LIFE,
    lifeStatus: LIFE_STATUS,
    membership: g.optional(
      g.object<MembershipDifference>({ parts: g.list(g.COUNT), state: MEMBERSHIP }),
    ),
    neverComplete: g.optional(g.list(POSITION)),
    blank: g.FLAG,
    unchecked: g.optional(MISSING_DISKS),
    doubts: g.optional(DOUBTS),
    w: g.optional(g.COUNT),
  }),
  restore: g.object({
    stage: g.oneOf("empty", "waits", "serves"),
    dataId: ID,
    ranAtMs: g.optional(g.TIME_MS),
    digest: SHORT_TEXT,
    state: MEMBERSHIP,
  }),
  membership: g.object({ state: MEMBERSHIP }),
  missing: g.object({ keys: g.list(KEY) }),
  roots: g.object({ differing: g.list(g.COUNT), unknown: g.list(g.COUNT) }),
  tree: g.object({ children: g.list(CHILDREN) }),
  keys: g.object({
    keys: g.list(KEY_DIGEST),
    next: g.nullable(PLACE),
    large: g.list(g.tuple([KEY, g.COUNT, g.COUNT])),
    copying: g.FLAG,
    incomplete: g.FLAG,
    bootNumber: g.optional(g.COUNT),
    missing: g.optional(MISSING_DISKS),
  }),
  reap: g.object({ era: g.COUNT, rounds: g.list(g.tuple([SHORT_TEXT, g.list(KEY)])) }),
  forwarded: g.object({ reply: CLIENT_REPLY }),
});

export const METHOD_NAMES = Object.keys(PARAMS) as readonly PeerMethod[];

export function isPeerMethod(method: unknown): method is PeerMethod {
  return typeof method === "string" && Object.hasOwn(PARAMS, method);
}

export function validateParams(method: PeerMethod, params: unknown): g.Invalid {
  return g.validate(PARAMS[method], params, "params") ?? g.validate(TIMED, params, "params");
}

export function validateReply(reply: unknown): g.Invalid {
  return g.validate(RESULT, reply, "a reply") ?? g.validate(TIMED, reply, "a reply");
}
