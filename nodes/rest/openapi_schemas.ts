/**
 * The schemas of the REST API's bodies as JSON Schema, for its description. Those of requests say all
 * that the node demands of a request by itself; what depends on the cluster's state is in the answers.
 */
import { KEY_BYTES_MAX } from "../../lib/dynamo/types/config.ts";
import { PROBLEM_CODES, PROBLEM_TYPE_PREFIX } from "../http/problems.ts";
import { WEIGHT_MAX } from "../config/cluster_config_file.ts";
import { BACKUP_SCHEMAS } from "./backup_schemas.ts";
import { FAULT_SCHEMAS, faultFields } from "./fault_schemas.ts";
import { TOKEN_CHARACTERS_MAX } from "../codec/context_token.ts";
import {
  type Fields,
  flag,
  givenId,
  integer,
  list,
  map,
  nodeId,
  nodeIds,
  number,
  object,
  oneOf,
  onlyTrue,
  orNull,
  ref,
  request,
  type Schema,
  text,
  tuple,
} from "./json_schema.ts";

const ANYTHING: Schema = {};
const token: Schema = {
  ...text(
    "Opaque: the versions that the client has seen. Send it back with the next write of the key.",
  ),
  pattern: "^[A-Za-z0-9_-]+$",
  minLength: 1,
  maxLength: TOKEN_CHARACTERS_MAX,
};
const position: Schema = {
  ...text("A position on the ring: 32 hex digits", "699e0311097c48b46019dcfc07c772a1"),
  pattern: "^[0-9a-f]{32}$",
};
const dot = tuple(
  [text(), integer()],
  "[actor, counter]: identifies the write of the version",
  ["n1/8t3938c1/1.1", 3],
);

const clock = list(
  tuple([text(), integer()]),
  "For each actor, its last write that is covered; sorted by actor",
  [["n1/8t3938c1/1.1", 2], ["n3/1dj1p1c9/1.1", 7]],
);

const hintTargets = list(
  object({ node: nodeId, sinceMs: number() }),
  "The nodes that the record is a hint for, and since when (ms since 1970)",
);
const heldKey = { key: text(), hash: position, siblings: integer() };

const memberFields = { id: nodeId, url: text(), weight: number() };
const memberOptions = { zone: text(), dataId: text("The id of the member's data directory") };
const memberStatus = oneOf(
  ["member", "leaving", "left", "removed"],
  "`leaving`: still serves while it hands its data over; `removed`: was dead",
);
const members = (description?: string) =>
  list(object({ ...memberFields, memberStatus }, memberOptions), description);

const newNode = {
  url: {
    ...text("The new node's address; it is called there and tells its id", "http://127.0.0.1:9106"),
    format: "uri",
    pattern: "^https?://",
  },
};
const newNodeOptions = {
  weight: {
    ...number("Its capacity relative to the others; default 1"),
    exclusiveMinimum: 0,
    maximum: WEIGHT_MAX,
  },
  zone: { ...text(), pattern: "^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$" },
};
/** First a plan, then its commit. */
const actRequest = (required: Fields, optional: Fields = {}): Schema => ({
  oneOf: [
    request(
      { plan: onlyTrue("Plan the change, and say what it would move"), ...required },
      optional,
    ),
    request({ planId: { ...text("Commit this plan"), minLength: 1, maxLength: 256 } }),
  ],
});

const rangeMove = {
  range: integer(),
  from: orNull(nodeId),
  to: orNull(nodeId),
};
const balance = map(object({
  tokens: integer(),
  ranges: integer("The ranges that the node owns"),
  share: number("Their share of the ring; the shares of all nodes add up to N"),
}));

const antiEntropyState = {
  paused: flag(),
  ready: flag("Whether the trees have been built"),
  underWay: orNull(nodeId, "The peer of the comparison in progress"),
  last: map(ref("Exchange"), "The last comparison with each peer"),
};

/** By the names that routes and references use. */
export const SCHEMAS = {
  ...FAULT_SCHEMAS,
  ...BACKUP_SCHEMAS,
  AcceptLossRequest: request({ ranges: list(position, "The starts of the lost ranges") }),
  AcceptedLoss: object({ accepted: list(position, "Those of them that were lost on this node") }),
  Alive: object({ status: oneOf(["alive"]) }),
  AntiEntropy: object({
    ...antiEntropyState,
    exchanges: list(ref("Exchange"), "The comparisons of this request"),
    unreachable: nodeIds("Co-owners that are believed down and were not compared"),
  }),
  AntiEntropyRequest: {
    ...request({}, {
      range: { ...integer("Compare only this range of the ring"), minimum: 0 },
      key: {
        ...text("Compare only the range that this key is in"),
        minLength: 1,
        maxLength: KEY_BYTES_MAX,
      },
      pause: flag("Pause or resume scheduled comparisons; without range or key, compare nothing"),
    }),
    not: { required: ["range", "key"] },
  },
  Anything: ANYTHING,
  Context: token,
  Exchange: object({
    peer: nodeId,
    startedAt: number("µs since 1970"),
    tookUs: number(),
    ranges: integer("Ranges whose trees were compared"),
    rangesDiffering: integer(),
    keysRepaired: integer(),
    keysFailed: integer(),
    completed: flag("false: the peer did not answer or refused"),
  }),
  HeldRecord: object({
    key: text(),
    hash: position,
    node: nodeId,
    primary: flag(),
    actor: orNull(text()),
    hintFor: hintTargets,
    siblings: list(ref("Version")),
  }),
  JoinRequest: actRequest(newNode, newNodeOptions),
  KeyPage: object({
    keys: list(object(heldKey)),
    hints: list(
      object({ ...heldKey, for: hintTargets }),
      "Records kept for other nodes until they can be delivered",
    ),
    next: orNull(text(), "`after` of the next page"),
  }),
  Latencies: object({
    served: list(
      tuple([orNull(number()), integer()]),
      "Requests that were served, in buckets: the upper bound in ms, null for slower ones, and the count",
      [[2.5, 120], [2.6, 14]],
    ),
    failed: integer("Requests that were answered with an error"),
  }),
  LeaveRequest: actRequest({ node: givenId }),
  Member: object(memberFields, memberOptions),
  Place: object({
    key: text(),
    hash: position,
    partition: integer(),
    preferenceList: list(object({ id: nodeId, url: text(), primary: flag() })),
    ringVersion: text(),
  }),
  Plan: object({
    planId: text(),
    act: object(
      { kind: oneOf(["join", "leave", "remove", "replace"]) },
      { node: nodeId, member: ref("Member"), dataId: text(), force: onlyTrue() },
    ),
    moves: list(object({
      ...rangeMove,
      start: position,
      share: number("The range's share of the ring, 0 to 1"),
    })),
    ranges: integer("Ranges whose owners change"),
    copies: integer("Copies of ranges that move over the network"),
    keys: integer("The keys that move, estimated from what this node stores"),
    bytes: integer("The bytes of JSON that move, estimated likewise"),
    balance: object({ before: balance, after: balance }),
  }, {
    committed: onlyTrue(),
    lost: object(
      { ranges: integer(), share: number("Their share of the ring, 0 to 1") },
      {},
      "Of a forced removal: the ranges whose last owner the node is",
    ),
    warnings: list(text(), "What to know before the commit, such as keys with few copies"),
  }),
  Problem: object({
    type: text(`${PROBLEM_TYPE_PREFIX} and one of: ${PROBLEM_CODES.join(", ")}`),
    title: text(),
    status: integer(),
    detail: text(),
    definite: flag(
      "Writes: true if the write certainly had no effect; false if it may exist on some replicas",
    ),
  }, {
    needed: integer(),
    got: integer(),
    unreachable: nodeIds(),
    context: orNull(token),
  }),
  Read: object({
    key: text(),
    context: token,
    siblings: list(ref("Version")),
    coordinator: nodeId,
    replicas: list(ref("ReplicaTrace")),
  }),
  Ready: object({ status: oneOf(["ready"]) }),
  RemoveRequest: actRequest({ node: givenId }, {
    force: flag("Remove the node even if it is the last owner of some ranges, which are then lost"),
  }),
  ReplaceRequest: actRequest({ node: givenId, ...newNode }, newNodeOptions),
  ReplicaTrace: object({
    node: nodeId,
    primary: flag(),
    outcome: oneOf(["answered", "failed", "pending"]),
    sentUs: number("µs after the coordinator received the request"),
  }, {
    answeredUs: number(),
    dots: list(dot, "Reads: the versions that the replica had"),
    reason: text(),
  }),
  Ring: object({
    ringVersion: text(),
    n: integer(),
    partitioning: text(),
    partitions: integer(),
    members: members("Members and leaving nodes, which may still own ranges"),
    tokens: list(object({ position, owner: nodeId, epoch: integer() })),
    ranges: list(object({
      index: integer(),
      start: position,
      end: position,
      share: number("Its share of the ring, 0 to 1"),
      primaries: nodeIds(),
      epoch: integer("Starts at 1 and grows with every change of an owner"),
    })),
  }, {
    segments: list(
      object({ start: position, owners: nodeIds(), epoch: integer() }, {
        slots: list(
          integer(),
          "The slot of each owner, which its successor inherits; 0, 1, 2, … if missing",
        ),
      }),
      "After a membership change: the current owners, until all data has moved to the owners that the " +
        "tokens name",
    ),
  }),
  RpcRefusal: object({ jsonrpc: oneOf(["2.0"]), id: { type: "null" }, error: ANYTHING }),
  Status: object({
    id: nodeId,
    cluster: text(),
    url: text(),
    pid: integer(),
    incarnation: integer(),
    dataId: text(),
    uptimeMs: number(),
    ready: flag(),
    config: map(ANYTHING),
    ringVersion: text(),
    memberStatus: orNull(
      memberStatus,
      "Its own status; null: it has never been a member, and may join",
    ),
    recovery: object(
      {
        status: oneOf(
          ["settled", "unconfirmed", "recovering"],
          "`unconfirmed`: no peer has confirmed yet that the disk is not an older copy; `recovering`: " +
            "the disk was replaced or restored, and is filled from peers",
        ),
        cause: orNull(oneOf(["replaced", "restored"])),
        ranges: integer("The ranges whose data may be incomplete"),
        waitingFor: nodeIds(),
      },
      {
        neverComplete: list(
          position,
          "The starts of its ranges that this disk has never had whole",
        ),
      },
      "Whether the node's answers count for reads, and the peers that it waits for",
    ),
    members: members("Current and former members"),
    latency: orNull(text()),
    loss: number("The share of messages to and from peers that --loss loses"),
    keys: integer(),
    keysMax: orNull(number("From this number of keys on, the node refuses new ones")),
    bytesOnDisk: orNull(number()),
    requests: object({
      inFlight: number(),
      served: number(),
      failed: number(),
      offered: number("The requests that clients have sent to this node, refused ones included"),
      asReplica: number(
        "The clients' requests in which it has taken part as a replica",
      ),
    }),
    hints: map(integer(), "The hints that this node keeps, by the node that they are for"),
    peers: map(
      object({
        up: flag(),
        phi: orNull(number("The suspicion; null without gossip")),
        cause: orNull(
          oneOf(["silent", "refused", "unanswered"]),
          "Why it is believed down: phi is above the threshold, a call was refused, or calls had no answer",
        ),
      }),
      "The other nodes' health as this node sees it",
    ),
    antiEntropy: object(antiEntropyState),
    traffic: map(
      object({ calls: number(), sentBytes: number(), receivedBytes: number() }),
      "The calls that this node made to its peers, by method and purpose",
    ),
    faults: orNull(object(faultFields), "As in /faults; null without --allow-faults"),
    counters: map(number()),
    memory: object({ rssBytes: number(), heapUsedBytes: number() }),
    warnings: list(text()),
  }, {
    clusterId: text("Tells this cluster from others with the same name"),
    version: text("The version of the node's program"),
    lostRanges: integer("Its ranges of which no owner has a disk that was ever complete"),
    refusesCopies: flag("Whether its store refuses new keys, even from other replicas"),
    claimed: flag("Whether a member of another cluster calls it, and that cluster lists it"),
  }),
  Text: text(),
  Transfers: object({
    members: members(),
    left: integer(
      "Changes of one owner that are still to be made; 0: all ranges have their new owners",
    ),
    moves: list(object({
      ...rangeMove,
      start: position,
      epoch: integer(),
      phase: oneOf(
        ["reading", "copying", "fencing", "closing", "saving", "advancing", "waiting"],
        "On nodes other than the receiver it is always `waiting`",
      ),
      keys: integer("Copied by this node so far"),
    })),
    orphanedReplicas: flag(
      "Whether this node still stores copies of ranges that it no longer owns",
    ),
    hints: integer("Records that this node keeps for others and has not delivered yet"),
  }),
  Trees: object({
    grid: text("Ranges have the same numbers, and trees the same leaves, where this is equal"),
    ranges: list(
      tuple([integer(), text()]),
      "The number of each range that the node owns, and the root of its tree",
      [[3, "8f14e45fceea167a"]],
    ),
    leaves: list(
      tuple([integer(), integer(), text()]),
      "Range, leaf and hash: the leaves that are not empty, of the ranges that were asked for",
    ),
  }),
  Value: { ...text(), format: "binary" },
  Version: object({
    contentType: text(),
    clock: {
      ...clock,
      description: "The vector clock, sorted by actor: the versions that the writer had seen",
    },
    dot,
    stampUs: integer("The coordinator's time, µs since 1970"),
  }, {
    value: text("The value, if it is UTF-8 text that JSON does not lengthen"),
    valueBase64: text("Otherwise: the value in base64"),
    deleted: onlyTrue("A tombstone, in /debug only"),
    dots: list(dot, "Dots that the writer had seen and the clock does not cover"),
  }),
  Written: object({
    key: text(),
    context: token,
    coordinator: nodeId,
    acks: nodeIds("The nodes that had stored it before this answer"),
    hints: list(
      object({ holder: nodeId, for: nodeId }),
      "The nodes among them that keep it as a hint for another node",
    ),
  }, {
    replicas: list(
      ref("ReplicaTrace"),
      "Only with Accept: application/json: what each replica did",
    ),
    seen: {
      ...object({ clock }, { dots: list(dot, "Beyond the clock") }),
      description: "Only with Accept: application/json: the versions that the context covers, " +
        "this one included",
    },
  }),
};

export type SchemaName = keyof typeof SCHEMAS;
