/** The options with which a `NodeService` is created. */
import type { MembershipDocument } from "../../lib/dynamo/membership/membership_state.ts";
import type { Member, NodeId } from "../../lib/dynamo/types/ids.ts";
import type { InitialClusterConfig } from "../../lib/dynamo/types/initial_config.ts";
import type { Warning } from "../../lib/health/warnings.ts";
import type { Legs } from "../../lib/random/latency.ts";
import type { ZoneLatency } from "../../lib/random/zone_latency.ts";
import type { ContextTokens } from "../codec/context_token.ts";
import type { RecordStore } from "../storage/storage.ts";
import type { GateOptions } from "./kv_gate.ts";
import type { ContactListener } from "./peer_contacts.ts";

export interface JoinAttributes {
  readonly weight?: number | undefined;
  readonly zone?: string | undefined;
}

export interface ServiceOptions {
  readonly initialConfig: InitialClusterConfig;
  /** The stored membership: the changes since the initial configuration. */
  readonly membership?: MembershipDocument | undefined;
  /** This node: its id if it is a member, or its full description if it has not joined yet. */
  readonly self: NodeId | Member;
  /** The weight and zone from the command line, with which the node would join a cluster. */
  readonly joinAttributes?: JoinAttributes | undefined;
  readonly store: RecordStore;
  /** The location of the store: a path, a URL or `:memory:`. */
  readonly kv?: string;
  /** Puts of new keys are refused once the node has this many keys. Default: no limit. */
  readonly keysMax?: number;
  readonly secret: string | null;
  readonly kvToken?: string | null;
  /**
   * The options of the token gate (`kv_gate.ts`). Without them, the node serves keys without asking
   * the other members.
   */
  readonly gate?: GateOptions;
  readonly tokens: ContextTokens;
  readonly ca?: string | undefined;
  readonly legs?: Legs | undefined;
  readonly zones?: ZoneLatency | undefined;
  /** The share of messages between nodes that are lost, 0 to 1. */
  readonly loss?: number | undefined;
  /** True if faults may be injected through `/faults`. */
  readonly allowFaults?: boolean | undefined;
  readonly seed?: string | undefined;
  /**
   * The value of `--restored`: the name of the restore in which all members start from snapshots.
   */
  readonly restored?: string | undefined;
  /** Returns further warnings for the operator, for example that a file was set aside. */
  readonly warnings?: (namesKeys: boolean) => readonly Warning[];
  readonly contacts?: ContactListener;
  /** True if the node's peers may know it under another URL. */
  readonly hasMoved?: boolean;
  /** Called when the replica throws; the process should end. */
  readonly onDefect: (error: unknown) => void;
}
