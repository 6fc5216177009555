/**
 * The JSON types of the dashboard's API, as its pages read them: the resources under
 * `/api/clusters`, and the events of `/api/clusters/{id}/events`. The name of a quantity ends with
 * its unit.
 */
import type { AutoscaleSettings, LiveDecision } from "../lib/autoscale/live_settings.ts";
import type { Finding } from "../lib/health/findings.ts";
import type { MemberReport } from "../lib/health/health.ts";
import type { MissingDisk } from "../lib/health/losses.ts";
import type { RingState } from "../lib/dynamo/ring/ring_state.ts";
import type { AntiEntropyState } from "../lib/dynamo/types/admin.ts";
import type { LoadFindings } from "../lib/load/load_run.ts";
import type { LoadedCluster } from "../lib/load/loaded_cluster.ts";
import type { LoadMoment } from "../lib/load/report.ts";
import type { LoadFigures } from "../lib/experiments/workload/tally.ts";
import type { ClusterConfig } from "../lib/dynamo/types/config.ts";
import type { NodeId } from "../lib/dynamo/types/ids.ts";
import type { Observation } from "../lib/dynamo/types/observations.ts";
import type { NodeStatus as StatusAnswer, Shape } from "../lib/node_api/routes.ts";
import type { LinkFault } from "../lib/faults/faults.ts";

export type ClusterState = "starting" | "running" | "failed" | "ending";

/**
 * A node's state. `unreachable` means that a member started by hand does not answer, for unknown
 * reasons.
 */
export type NodeState =
  | "starting"
  | "running"
  | "paused"
  | "stopped"
  | "killed"
  | "crashed"
  | "unreachable";

/** The actions that the dashboard can perform on a node's process. */
export const NODE_ACTS = ["kill", "stop", "pause", "resume", "restart", "wipe"] as const;
export type NodeAct = typeof NODE_ACTS[number];

/** The actions that the dashboard can perform on all nodes of a cluster at once. */
export const CLUSTER_ACTS = ["stop", "restart"] as const;
export type ClusterAct = typeof CLUSTER_ACTS[number];

type ShownField =
  | "uptimeMs"
  | "keys"
  | "liveKeys"
  | "deletedKeys"
  | "bytesOnDisk"
  | "requests"
  | "memory"
  | "hints"
  | "peers"
  | "warnings";

/** The part of a node's `GET /status` that the pages show. */
export interface NodeStatus extends Omit<MemberReport, ShownField>, Pick<StatusAnswer, ShownField> {
  readonly repairs: RepairView;
  /**
   * The client requests a second since the node's previous status. It is 0 in the first status, and
   * if a restart has reset the node's count.
   */
  readonly servedPerSecond: number;
}

/** A node's anti-entropy state, with its totals since its process started. */
interface RepairView extends AntiEntropyState {
  readonly keysRepaired: number;
  /**
   * The bytes spent on comparing Merkle trees. `copiedBytes` counts the records copied between
   * replicas.
   */
  readonly comparedBytes: number;
  readonly copiedBytes: number;
}

interface NodeExit {
  readonly code: number;
  readonly signal: string | null;
  /** The last part of what the process wrote to stderr. */
  readonly stderrTail: string;
}

export interface NodeView {
  readonly id: NodeId;
  readonly url: string;
  /**
   * True if the dashboard started this node. It cannot stop or restart any other node's process.
   */
  readonly isLaunched: boolean;
  /** The id of the node's process, or null if it has none. */
  readonly pid: number | null;
  readonly state: NodeState;
  /** How the node's last process ended, or null if none has ended. */
  readonly exit: NodeExit | null;
  /** The last status that the node sent, or null if it has sent none. */
  readonly status: NodeStatus | null;
  /** The index of the node's colour and pattern. It never changes, and is unique in the cluster. */
  readonly mark: number;
}

/** The ways in which a cluster's membership can be changed. */
export const CHANGE_KINDS = ["add", "remove", "replace"] as const;
export type ChangeKind = typeof CHANGE_KINDS[number];

/** The effects of a planned or committed membership change. */
export interface ChangePlan
  extends Pick<Shape<"Plan">, "planId" | "moves" | "bytes" | "lost" | "atRisk" | "balance"> {
  readonly act: Shape<"Plan">["act"]["kind"];
  /** The node that joins, or null if none does. */
  readonly comes: NodeId | null;
  /** The node that leaves, or null if none does. */
  readonly goes: NodeId | null;
  /**
   * Warnings about data that the change can destroy, and what it may wait for. Only before the
   * commit.
   */
  readonly warnings?: readonly string[];
}

/** A summary of either the lost ranges or the ranges in doubt. */
export interface LostRanges {
  /**
   * The id to send to accept the loss. It identifies the current lost and doubtful ranges together.
   */
  readonly planId: string;
  readonly ranges: number;
  /** The share of the ring that these ranges cover, from 0 to 1. */
  readonly share: number;
  /**
   * The members whose previous disks would bring the data back. For lost ranges, these are the
   * owners.
   */
  readonly waitingFor: readonly NodeId[];
  /** The missing disks of both lost and doubtful ranges, as far as the nodes can identify them. */
  readonly missing: readonly MissingDisk[];
}

export interface ClusterSummary {
  readonly id: string;
  readonly state: ClusterState;
  /**
   * True if the cluster was started elsewhere. The dashboard then only shows it, and gets and puts
   * keys.
   */
  readonly isAttached: boolean;
  /** Why the cluster failed to start, or null if it did not fail. */
  readonly failure: string | null;
  readonly startedAt: string;
  readonly config: ClusterConfig;
  /** The spec of the injected latency, or null if none is injected. */
  readonly latency: string | null;
  /** The share of the messages between nodes that are dropped on purpose, from 0 to 1. */
  readonly loss: number;
  /**
   * Warnings about settings that work badly together. For an attached cluster, a warning if the
   * dashboard lacks the token for `/kv`.
   */
  readonly warnings: readonly string[];
  readonly nodes: readonly NodeView[];
  /** The lost ranges, or null if no range is known to be lost. */
  readonly lost: LostRanges | null;
  /** The ranges in doubt: none of them if only sloppy writes may be lost. Otherwise null if none. */
  readonly doubtful: LostRanges | null;
  /** The health findings that `admin status` would print, the most severe first. */
  readonly findings: readonly Finding[];
}

export type Diagnosis = Pick<ClusterSummary, "lost" | "doubtful" | "findings">;

export interface ClusterDetail extends ClusterSummary {
  /**
   * The ring's tokens and owners, as one of the nodes reports them. Null until the cluster runs.
   */
  readonly ring: RingState | null;
  readonly transfers: TransfersView;
  /** The faults that the dashboard has injected and that are still active. */
  readonly faults: readonly ActiveFault[];
  readonly autoscale: AutoscaleView;
}

export interface AutoscaleView {
  /** The autoscaler's settings, or null while it is off. */
  readonly settings: AutoscaleSettings | null;
  /** The autoscaler's most recent decisions, oldest first. */
  readonly decisions: readonly LiveDecision[];
}

/** The progress of the range transfers after a membership change. */
export interface TransfersView {
  /** The number of ownership changes that are still pending. */
  readonly left: number;
  /** The highest value of `left` since it was last 0. */
  readonly most: number;
  /** Nodes that are transferring their data to others in order to leave. */
  readonly leaving: readonly NodeId[];
}

// History -------------------------------------------------------------------------------------------

/** What the whole cluster did during one second. */
export interface Sample {
  /** The end of that second, in milliseconds since 1970. */
  readonly at: number;
  /** The number of client requests served in that second. */
  readonly opsPerSecond: number;
  readonly failedPerSecond: number;
  /** The median latency of the served requests. It and `p99Ms` are null if none was served. */
  readonly p50Ms: number | null;
  readonly p99Ms: number | null;
  /** The number of running nodes. */
  readonly nodes: number;
  /** The total number of hints on the running nodes. */
  readonly hints: number;
  /** The number of keys whose replicas on running nodes differ, or null if it is unknown. */
  readonly divergentKeys: number | null;
}

/** An action on the cluster, such as a fault, which the plots mark on their time axis. */
export interface Marker {
  /** When the action happened, in milliseconds since 1970. */
  readonly at: number;
  readonly kind: "fault" | "healed" | "membership";
  /** A short description of the action, such as "n3 crashed". */
  readonly text: string;
}

/** A cluster's samples and markers of the last minutes, oldest first. */
export interface ClusterHistory {
  readonly samples: readonly Sample[];
  readonly markers: readonly Marker[];
}

// Faults --------------------------------------------------------------------------------------------

/** The kinds of faults that affect the links between nodes. */
export const LINK_FAULTS = ["cut", "delay", "loss"] as const;
export const DISK_FAULTS = ["slow-disk", "full-disk", "failing-disk"] as const;
export type FaultKind = typeof LINK_FAULTS[number] | typeof DISK_FAULTS[number];

/** Which messages of a link a fault affects: all, those that `node` sends, or those that it gets. */
export const DIRECTIONS = ["both", "out", "in"] as const;

/** A request to inject a fault, as the API accepts it. */
export interface FaultOrder {
  /**
   * The kind of fault. A scenario's link fault that is not a {@link FaultKind} also has its
   * scenario fields.
   */
  readonly kind: FaultKind | LinkFault["kind"];
  readonly node: NodeId;
  /** For a `cut`, the other nodes that are on the same side as `node`. */
  readonly side?: readonly NodeId[] | undefined;
  /**
   * The node at the other end of the link. If absent, the fault affects the links to all other
   * nodes.
   */
  readonly peer?: NodeId | undefined;
  /** The direction of the messages that a link fault affects. The default is "both". */
  readonly direction?: typeof DIRECTIONS[number] | undefined;
  /**
   * The added milliseconds: for each message with `delay`, and for each disk access with
   * `slow-disk`.
   */
  readonly ms?: number | undefined;
  /**
   * The probability, from 0 to 1, that a message is lost (`loss`) or a disk access fails
   * (`failing-disk`).
   */
  readonly probability?: number | undefined;
}

export interface ActiveFault extends FaultOrder {
  /** The fault's number within its cluster, counted from 1. */
  readonly id: number;
  /** When the fault was injected, in milliseconds since 1970. */
  readonly since: number;
}

/** An observation as a node's `/events` sends it. */
export type ProtocolEvent = Observation & {
  /** The node that observed the event. */
  readonly node: NodeId;
  /** When the event happened, in milliseconds since 1970. */
  readonly at: number;
};

/** A message of `/api/clusters/{id}/events`: the SSE event's name, and its data. */
export type LiveMessage =
  | { readonly event: "cluster"; readonly data: ClusterDetail }
  | { readonly event: "nodes"; readonly data: readonly NodeView[] }
  /** Sent when the owners of ranges have changed. */
  | { readonly event: "ring"; readonly data: RingState }
  | { readonly event: "transfers"; readonly data: TransfersView }
  /** Sent when the lost or doubtful ranges, or the health findings, have changed. */
  | { readonly event: "lost"; readonly data: Diagnosis }
  /** The cluster's whole history, sent once at the start of the stream. */
  | { readonly event: "history"; readonly data: ClusterHistory }
  | { readonly event: "sample"; readonly data: Sample }
  | { readonly event: "marker"; readonly data: Marker }
  /** All active faults, sent whenever they change. */
  | { readonly event: "faults"; readonly data: readonly ActiveFault[] }
  | { readonly event: "autoscale"; readonly data: AutoscaleView }
  | { readonly event: "protocol"; readonly data: ProtocolEvent }
  /**
   * How many protocol events were skipped since the last such message, because there were too many.
   */
  | { readonly event: "dropped"; readonly data: { readonly count: number } }
  | { readonly event: "load"; readonly data: LoadRunView }
  /** The numbers of the load runs that were deleted. */
  | { readonly event: "load-cleared"; readonly data: { readonly runs: readonly number[] } }
  | { readonly event: "ended"; readonly data: Record<string, never> };

export const LIVE_EVENTS: readonly LiveMessage["event"][] = [
  "cluster",
  "nodes",
  "ring",
  "transfers",
  "lost",
  "history",
  "sample",
  "marker",
  "faults",
  "autoscale",
  "protocol",
  "dropped",
  "load",
  "load-cleared",
  "ended",
];

// Load ----------------------------------------------------------------------------------------------

export const KEY_CHOICES = [
  "uniform",
  "hot-set",
  "zipfian",
  "latest",
  "scrambled-zipfian",
] as const;
export type KeyChoice = typeof KEY_CHOICES[number];

/** The settings of a load test. An undefined field means no limit, or the cluster's default. */
export interface LoadPlan {
  /** The mix of requests: a YCSB workload (`A` to `F`), `gets` or `puts`. */
  readonly workload: string;
  /** The operation of a workload that has only gets or only puts. Undefined for a mix. */
  readonly operation?: "get" | "put" | undefined;
  /** The load ends after `count` requests or after `seconds`, whichever comes first. */
  readonly count?: number | undefined;
  readonly seconds?: number | undefined;
  /** The requests a second of an open loop. Undefined means a closed loop. */
  readonly ratePerSecond?: number | undefined;
  /** The number of clients, or in an open loop, the most requests in flight. */
  readonly concurrency: number;
  readonly rampUpSeconds: number;
  readonly keys: KeyChoice;
  /** The number of distinct keys. */
  readonly keyCount: number;
  readonly valueBytes: number;
  /** True if each key is written once before the load starts. */
  readonly fill: boolean;
  /**
   * Where requests go: a node's id, `any` (round robin) or `partition-aware` (an owner of the key).
   */
  readonly to: string;
  readonly r?: number | undefined;
  readonly w?: number | undefined;
  /** The limits that the results are checked against, such as `p99<50ms`. */
  readonly thresholds: readonly string[];
}

export interface LoadRunView {
  /** The load run's number within its cluster, counted from 1. */
  readonly run: number;
  readonly name: string;
  /** True if the user has kept this run, so that newer runs do not evict it. */
  readonly kept: boolean;
  readonly state: "running" | "done" | "stopped" | "failed";
  readonly plan: LoadPlan;
  readonly cluster: LoadedCluster & { readonly id: string };
  readonly startedAt: string;
  /** The number of keys written so far during the fill before the load. Null at other times. */
  readonly filled: number | null;
  readonly done: number;
  readonly failed: number;
  readonly failure: string | null;
  /** The final figures over all requests. Null while the load runs, and if it has failed. */
  readonly result: LoadFigures | null;
  /**
   * The figures so far, updated once a second, or null before the first. In the list of all loads,
   * only the newest load includes its time series.
   */
  readonly findings: LoadFindings | null;
  /** The faults and membership changes since the load began. */
  readonly moments: readonly LoadMoment[];
}

// Keys ----------------------------------------------------------------------------------------------

/** A problem report (RFC 9457), with the extra fields of the nodes. */
export interface Problem {
  readonly type: string;
  readonly title: string;
  readonly status: number;
  readonly detail?: string | undefined;
  readonly needed?: number | undefined;
  readonly got?: number | undefined;
  readonly definite?: boolean | undefined;
  readonly unreachable?: readonly string[] | undefined;
  readonly errors?: readonly { readonly field: string; readonly message: string }[] | undefined;
  /**
   * For a failed listing, the range that cannot be read. `skip` is the cursor just past that range.
   */
  readonly range?: Shape<"Span"> | undefined;
  readonly skip?: string | null | undefined;
}

export type SiblingView = Omit<Shape<"Version">, "stampUs">;

/** A node's answer to a read, if the request accepts JSON. `context` is null for an absent key. */
export interface ReadEnvelope extends Partial<Pick<Shape<"Read">, "coordinator" | "replicas">> {
  readonly key: string;
  readonly context: string | null;
  readonly siblings: readonly SiblingView[];
}

/** A node's answer to a write. */
export type WriteEnvelope = Shape<"Written">;

/** A set of versions, written as a vector clock plus single dots. */
export type SeenVersions = NonNullable<WriteEnvelope["seen"]>;
