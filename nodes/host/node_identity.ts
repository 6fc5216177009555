/**
 * The RPC methods that prepare a join; the caller need not be a member. `initial-config` gives a joining
 * node the initial configuration and the current membership. `identify` tells a member which node
 * listens at an address, and which configuration that node has.
 *
 * The caller must have the cluster's secret. The member compares the configurations before it plans a
 * join. So a node of another cluster, or with another initial configuration, never receives keys.
 */
import { md5 } from "js-md5";
import type { MembershipState } from "../../lib/dynamo/membership/membership_state.ts";
import type { Position } from "../../lib/dynamo/ring/position.ts";
import { type DiskCondition, type RecoveryState, SETTLED } from "../../lib/dynamo/types/boot.ts";
import { type ClusterConfig, fixedPart } from "../../lib/dynamo/types/config.ts";
import type { MemberStatus, NodeId } from "../../lib/dynamo/types/ids.ts";
import type { InitialClusterConfig } from "../../lib/dynamo/types/initial_config.ts";
import type { OpenMethods } from "../rpc/server.ts";
import * as g from "../codec/guards.ts";
import { ID } from "../codec/record_guards.ts";
import {
  MEMBER_STATUS,
  MEMBERSHIP,
  NODE_URL,
  POSITION,
  SHORT_TEXT,
  WEIGHT,
  ZONE,
} from "../rpc/membership_guards.ts";

/**
 * How messages name the flags for joining. `--peers` comes first, because the manual's nodes use
 * it, and a node refuses both flags together.
 */
export const JOIN_FLAGS = "the cluster's --peers (or, without that flag, --join URL)";

/** The answer to `initial-config`. */
export interface InitialConfigAnswer {
  readonly initialConfig: InitialClusterConfig;
  readonly membership: MembershipState;
  /**
   * True if the answering node's store has a record. This decides between two clusters with the
   * same members.
   */
  readonly hasKeys: boolean;
  /**
   * The name of the restore that the answering node is waiting for. While it waits, it reports era
   * 0, because the restore will replace its era.
   */
  readonly restoring?: string;
}

export const INITIAL_CONFIG_ANSWER: g.Guard<InitialConfigAnswer> = g.object({
  // The guard checks no details, because the caller passes this to `parseInitialConfig`, like a
  // file.
  initialConfig: g.leaf("an object", g.isObject),
  membership: MEMBERSHIP,
  hasKeys: g.BOOLEAN,
  restoring: g.optional(g.TEXT),
});

/** The answer to `identify`. */
export interface Identity {
  readonly id: NodeId;
  /** The id of the node's data directory. */
  readonly dataId: string;
  /** The saved condition of the node's disk; null if the disk never belonged to a member. */
  readonly condition: DiskCondition | null;
  /** The URL at which other nodes should call the node. */
  readonly url: string;
  /** The node's `--weight`; null if the flag was not given. */
  readonly weight: number | null;
  /** The node's `--zone`; null if the flag was not given. */
  readonly zone: string | null;
  readonly memberStatus: MemberStatus | null;
  readonly fixedConfig: ReturnType<typeof fixedPart>;
  /** A digest that is equal for all nodes with the same initial configuration. */
  readonly initialConfigId: string;
  /** The ids that identify the node's cluster; see {@link clusterIdsOf}. */
  readonly clusterIds: readonly string[];
  /** The starts of the node's ranges that were never complete on its disk; absent if none. */
  readonly neverComplete?: readonly Position[] | undefined;
  /** The zone rule of the node's ring, if it has one. Release 0.7.0 admits no node without it. */
  readonly zoneRule?: string | undefined;
  /** The node's access rule for `/kv`; see `kv_gate.ts`. */
  readonly kvAccess: string;
}

const IDENTITY = g.object<Identity>({
  id: ID,
  dataId: ID,
  condition: g.nullable(g.oneOf(SETTLED, "recovering")),
  url: NODE_URL,
  weight: g.nullable(WEIGHT),
  zone: g.nullable(ZONE),
  memberStatus: g.nullable(MEMBER_STATUS),
  // The guard checks no details, because the fields are only compared with this node's own.
  fixedConfig: g.leaf("an object", g.isObject),
  initialConfigId: SHORT_TEXT,
  clusterIds: g.list(g.TEXT),
  neverComplete: g.optional(g.list(POSITION)),
  zoneRule: g.optional(g.TEXT),
  kvAccess: g.TEXT,
});

/**
 * The parts of a node that its answers are made from. They can change, so they are read for each
 * answer.
 */
interface IdentifiedNode {
  readonly initialConfig: InitialClusterConfig;
  readonly replica: {
    readonly durableMembership: MembershipState;
    readonly recovery: RecoveryState;
  };
  readonly boot: { readonly self: NodeId; readonly dataId: string };
  readonly self: { readonly url: string };
  readonly memberStatus: MemberStatus | null;
  readonly store: { readonly condition?: DiskCondition | undefined; count(): number };
  readonly gate: { readonly reportedAccess: string };
  readonly joinAttributes: {
    readonly weight?: number | undefined;
    readonly zone?: string | undefined;
  };
}

export function openMethodsOf(service: IdentifiedNode): OpenMethods {
  const fixedConfig = fixedPart(service.initialConfig.config);
  const initialConfigId = initialConfigIdOf(service.initialConfig);
  return {
    initialConfig: () => {
      const { durableMembership: membership, recovery: { restoring } } = service.replica;
      const answer: InitialConfigAnswer = {
        initialConfig: service.initialConfig,
        membership,
        hasKeys: service.store.count() > 0,
        ...restoring !== undefined && { restoring, membership: { ...membership, era: 0 } },
      };
      return answer;
    },
    identify: () => {
      const { boot, self, memberStatus, store, joinAttributes } = service;
      const answer: Identity = {
        id: boot.self,
        dataId: boot.dataId,
        condition: store.condition ?? null,
        url: self.url,
        weight: joinAttributes.weight ?? null,
        zone: joinAttributes.zone ?? null,
        memberStatus,
        fixedConfig,
        initialConfigId,
        clusterIds: clusterIdsOf(service.initialConfig, service.replica.durableMembership),
        neverComplete: service.replica.recovery.neverComplete,
        zoneRule: service.initialConfig.ring.zoneRule,
        kvAccess: service.gate.reportedAccess,
      };
      return answer;
    },
  };
}

/**
 * Returns a digest of the fixed settings and the first ring. Separate clusters that were founded
 * with the same settings and ring have the same digest.
 */
export function initialConfigIdOf({ config, ring }: InitialClusterConfig): string {
  return md5(JSON.stringify([fixedPart(config), ring])).slice(0, 12);
}

/**
 * Returns the ids that distinguish this cluster from any other, even from one that was founded with
 * the same settings. The first is the cluster's id: the random id of its first member's first data
 * directory.
 *
 * If that member has a new data directory, the list also has the id of the new directory. In release
 * 0.1, a founder made a new initial configuration on each new disk, so the members of one cluster may
 * differ in the first id.
 * Two nodes therefore belong to the same cluster if they have any id in common.
 */
export function clusterIdsOf(
  initialConfig: InitialClusterConfig,
  state?: MembershipState | undefined,
): [string, ...string[]] {
  const [first] = initialConfig.members;
  const id = first?.dataId ?? initialConfigIdOf(initialConfig);
  const present = state?.members.find(({ member }) => member.id === first?.id)?.member.dataId;
  return present === undefined || present === id ? [id] : [id, present];
}

/** True if another node's cluster ids show that its cluster was founded separately. */
export function isOtherFounding(own: readonly string[], theirs: readonly string[]): boolean {
  return !theirs.some((id) => own.includes(id));
}

/** Returns the answer to `identify` as an {@link Identity}, or null if it is malformed. */
export function parseIdentity(given: unknown): Identity | null {
  return g.fits(IDENTITY, given) ? given : null;
}

/**
 * Describes how another node's initial configuration differs from `own`; null if it does not
 * differ.
 */
export function initialConfigDifference(
  own: InitialClusterConfig,
  state: MembershipState | undefined,
  { fixedConfig, initialConfigId, clusterIds }: Pick<
    Identity,
    "fixedConfig" | "initialConfigId" | "clusterIds"
  >,
): string | null {
  const ours = fixedPart(own.config);
  for (const name of Object.keys(ours) as (keyof ClusterConfig & keyof typeof ours)[]) {
    if (fixedConfig[name] !== ours[name]) {
      return `its ${name} is '${fixedConfig[name]}', this cluster's is '${ours[name]}'`;
    }
  }
  const isOther = isOtherFounding(clusterIdsOf(own, state), clusterIds);
  if (initialConfigId === initialConfigIdOf(own) && !isOther) return null;
  return `it was founded apart from this one: start it on an empty directory, with ${JOIN_FLAGS}`;
}
