/**
 * The schemas of what a node reports about itself: `/status`, `/latencies`, `/health`, `/ready`.
 */
import * as z from "zod";
import type { Counters, PeerHealth } from "../dynamo/counters.ts";
import type { Upkeep } from "../health/backlog.ts";
import type { MemberReport } from "../health/health.ts";
import type { RecoveryState } from "../dynamo/types/boot.ts";
import type { ClusterConfig } from "../dynamo/types/config.ts";
import { antiEntropyState } from "./anti_entropy.ts";
import { faultSettings } from "./faults.ts";
import {
  type FieldsOf,
  flag,
  type Frozen,
  integer,
  map,
  members,
  memberStatus,
  nodeId,
  nodeIds,
  number,
  oneOf,
  position,
  text,
} from "./fields.ts";
import { KV_ACCESS } from "./kv_access.ts";

const recovery = z.object(
  {
    status: oneOf(["settled", "unconfirmed", "recovering"]).describe(
      "`unconfirmed`: no peer has confirmed yet that the disk is not an older copy; `recovering`: " +
        "the disk was replaced or restored, and is filled from peers",
    ),
    cause: oneOf(["replaced", "restored"]).nullable(),
    ranges: integer("The ranges that it still has to copy from their other owners"),
    waitingFor: nodeIds(),
    restoring: text(
      "The name given to `--restored`, while it waits for those nodes to come with it",
    )
      .exactOptional(),
    otherSide: nodeIds(
      "Those of them whose snapshots are from the other side of an earlier restore",
    ).exactOptional(),
    neverComplete: z.array(position)
      .describe("The starts of its ranges that this disk has never had whole").exactOptional(),
    unchecked: nodeIds(
      "The nodes that have lost a disk or were removed, until every member has said whether it has lost a disk too",
    ).exactOptional(),
    doubtful: z.array(position).describe(
      "The starts of the cluster's ranges that may lack writes, as W of their disks were missing at once",
    ).exactOptional(),
    missing: z.array(z.object({ id: nodeId, dataId: text() }))
      .describe(
        "The missing disks that may have the only copies of writes: the node, and its data directory",
      )
      .exactOptional(),
    lacksSnapshots: flag("Some of them were missing at the last restore already").exactOptional(),
  } satisfies FieldsOf<RecoveryState>,
).describe("Whether the node's answers count for reads, and the peers that it waits for");

const peerHealth = z.object(
  {
    up: flag(),
    phi: number("The suspicion; null without gossip").nullable(),
    cause: oneOf(["silent", "refused", "unanswered"]).nullable().describe(
      "Why it is believed down: phi is above the threshold, a call was refused, or calls had no answer",
    ),
  } satisfies FieldsOf<PeerHealth>,
);

const restore = z.object({
  name: text("The name that was given to `--restored`"),
  era: integer("The era of reaping with which the cluster went on; compare it with `reapingEra`"),
  earlierNames: z.array(text()).describe("The restores that its snapshots had been through"),
  at: text("When it was made, in ISO 8601; absent if an older release made it").optional(),
  disks: z.array(z.object({
    id: nodeId,
    lastRanAt: text("When the disk had last run; null if it was empty, or that is unknown")
      .nullable(),
    empty: flag(),
  })).describe("The disks that it merged; absent if an older release made it").optional(),
}).describe("The cluster's last restore from snapshots; absent if this disk knows of none");

const upkeep = z.object(
  {
    comparedAgoMs: map(
      number().nullable(),
      "For each co-owner, the time since a comparison last succeeded; null if none has since the start",
    ),
    scrubbedAgoMs: number(
      "The time since the scrub's last pass; null if none has ended since the start",
    )
      .nullable(),
    tombstonePastGraceMs: number(
      "How long the oldest tombstone is past its grace time: negative while that time lasts, and " +
        "null if there is no tombstone or the keys are being counted",
    ).nullable(),
  } satisfies FieldsOf<Upkeep>,
).describe("How far the background work has got, by the node's own clock");

export const Status = z.object({
  id: nodeId,
  cluster: text(),
  url: text(),
  pid: integer(),
  incarnation: integer(),
  dataId: text(),
  uptimeMs: number(),
  ready: flag(),
  config: map(z.unknown()) as z.ZodType as z.ZodType<ClusterConfig>,
  ringVersion: text(),
  memberStatus: memberStatus.nullable()
    .describe("Its own status; null: it has never been a member, and may join"),
  recovery,
  members: members("Current and former members"),
  latency: text().nullable(),
  loss: number("The share of messages to and from peers that --loss loses"),
  keys: integer("The records on its disk, including tombstones"),
  liveKeys: integer("The keys that have a value; null while the node is counting them")
    .nullable(),
  deletedKeys: integer("The keys that have only tombstones; null while the node is counting them")
    .nullable(),
  upkeep,
  keysMax: number("From this number of keys on, the node refuses new ones").nullable(),
  bytesOnDisk: number().nullable(),
  requests: z.object({
    inFlight: number(),
    served: number(),
    failed: number(),
    offered: number("The requests that clients have sent to this node, refused ones included"),
    asReplica: number("The clients' requests in which it has taken part as a replica"),
  }),
  hints: map(integer(), "The hints that this node keeps, by the node that they are for"),
  peers: map(peerHealth, "The other nodes' health as this node sees it"),
  antiEntropy: antiEntropyState,
  traffic: map(
    z.object({ calls: number(), sentBytes: number(), receivedBytes: number() }),
    "The calls that this node made to its peers, by method and purpose",
  ),
  work: z.object({ steps: number(), messages: number() }).describe(
    "The events that this process has handled, without timers, and the messages of peers among them",
  ),
  faults: faultSettings.nullable().describe("As in /faults; null without --allow-faults"),
  counters: map(number()) as z.ZodType as z.ZodType<Counters>,
  memory: z.object({ rssBytes: number(), heapUsedBytes: number() }),
  warnings: z.array(text()),
  warningCodes: z.array(text()).describe("The code of each warning, in the same order"),
  warningFiles: z.array(z.object({ code: text(), path: text() })).describe(
    "The absolute paths of the files that warnings are about; empty if the caller may not read keys",
  ),
  storeFile: text(
    "The store's absolute path; null if it is no file, or the caller may not read keys",
  )
    .nullable(),
  clusterId: text("Tells this cluster from others with the same name"),
  version: text("The version of the node's program"),
  reapingEra: integer("The era of reaping that it has reached"),
  restore: restore.exactOptional(),
  movesKeys: flag("Whether `keys` may include ranges that it is receiving or has handed over"),
  lostRanges: integer("Its ranges of which no owner has a disk that was ever complete"),
  refusesCopies: flag("Whether its store refuses new keys, even from other replicas"),
  hotKey: text(
    "The key with a quarter or more of its latest requests as a replica; null if there is none, or " +
      "if the caller may not read keys",
  ).nullable(),
  kvAccess: oneOf(KV_ACCESS).describe(
    "Whom /kv serves: those with the `token`, or everybody (`open`). On a new disk without a token, " +
      "nobody: no member has answered (`undecided`), or one requires a token (`withheld`)",
  ),
  claimed: flag("Whether a member of another cluster calls it, and that cluster lists it"),
});

// These lines fail to compile if a field that `health.ts` reads is renamed here. `health.ts` would
// otherwise silently treat it as an optional field that is absent.
Status.shape satisfies Record<keyof MemberReport, z.ZodType>;
recovery.shape satisfies Record<keyof MemberReport["recovery"], z.ZodType>;

/** The answer to `/status`. */
export type NodeStatus = Frozen<z.infer<typeof Status>>;

/**
 * Some status fields by which a node is told from another server. Nested ones are checked loosely,
 * because later releases may add values to them.
 */
const Recognisable = Status.pick({
  id: true,
  cluster: true,
  ready: true,
  ringVersion: true,
  keys: true,
  bytesOnDisk: true,
  hints: true,
  warnings: true,
}).extend(
  {
    config: z.object({ n: number(), r: number(), w: number(), pr: number(), pw: number() }),
    recovery: z.object({ status: text(), waitingFor: nodeIds() }),
    members: z.array(members().element.pick({ id: true, url: true, memberStatus: true })),
    peers: map(peerHealth.pick({ up: true })),
    antiEntropy: antiEntropyState.pick({ ready: true }),
  } satisfies Partial<Record<keyof NodeStatus, z.ZodType>>,
);

/** True if the answer is the status of a node of any release, and not from some other server. */
export function isNodeStatus(answer: unknown): answer is NodeStatus {
  return Recognisable.safeParse(answer).success;
}

export const Latencies = z.object({
  served: z.array(z.tuple([number().nullable(), integer()])).meta({
    description:
      "Requests that were served, in buckets: the upper bound in ms, null for slower ones, and the count",
    example: [[2.5, 120], [2.6, 14]],
  }),
  failed: integer("Requests that were answered with an error"),
});

export const Alive = z.object({ status: oneOf(["alive"]) });
export const Ready = z.object({ status: oneOf(["ready"]) });
