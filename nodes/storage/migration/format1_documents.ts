/** Converts the metadata that a store of format 1 holds about its node and its cluster. */
import type {
  MemberEntry,
  MembershipDocument,
} from "../../../lib/dynamo/membership/membership_state.ts";
import type { Position } from "../../../lib/dynamo/ring/position.ts";
import type { LocalMark, RangeRegister, Token } from "../../../lib/dynamo/ring/ring_state.ts";
import { type DiskCondition, SETTLED } from "../../../lib/dynamo/types/boot.ts";
import type { FixedConfig } from "../../../lib/dynamo/types/config.ts";
import type { MemberStatus, NodeId } from "../../../lib/dynamo/types/ids.ts";
import type { InitialClusterConfig } from "../../../lib/dynamo/types/initial_config.ts";
import type { StoredRecord } from "../../../lib/dynamo/types/records.ts";
import { withPresentSettings } from "./format1_cluster.ts";
import type { Format1Reader } from "./format1_reader.ts";

interface OldMembership {
  readonly state: {
    readonly members: readonly (
      & Pick<MemberEntry, "member" | "version" | "removedData">
      & { readonly standing: MemberStatus }
    )[];
    /** The tokens that differ from the initial ring. A token that was given up has a null owner. */
    readonly tokens: readonly (Omit<Token, "owner"> & { readonly owner: NodeId | null })[];
    readonly stretches: readonly RangeRegister[];
  };
  readonly marks: readonly LocalMark[];
}

interface Converted {
  /** The converted documents, by their names in the current format (see `disk_memory.ts`). */
  readonly documents: Readonly<Record<string, unknown>>;
  readonly condition: DiskCondition | undefined;
}

/** Collects what a store's records reveal about the nodes and disks that the cluster has had. */
export class RecordEvidence {
  /**
   * Each node that has written a record or is the target of a hint, with the data ids found in its
   * dots.
   */
  readonly nodes = new Map<NodeId, Set<string>>();

  note({ siblings, hintFor = [] }: StoredRecord): void {
    for (const { node } of hintFor) this.#dataIdsOf(node);
    for (const { dot: [actor] } of siblings) {
      const [node = "", dataId = ""] = actor.split("/");
      this.#dataIdsOf(node).add(dataId);
    }
  }

  #dataIdsOf(node: NodeId): Set<string> {
    const dataIds = this.nodes.get(node) ?? new Set();
    this.nodes.set(node, dataIds);
    return dataIds;
  }
}

/**
 * Converts the old store's metadata documents, and derives the condition of its disk. `file` is the
 * content of `--initial-config`. Throws `UnreadableFrame`.
 */
export function convertDocuments(
  old: Format1Reader,
  dataId: string,
  { nodes }: RecordEvidence,
  file: InitialClusterConfig | undefined,
): Converted {
  const fixed = old.meta<{ id: NodeId; config: FixedConfig }>("founded");
  // Without this document, the node's first start ended before it belonged to a cluster.
  if (fixed === undefined) return { documents: {}, condition: undefined };
  // Only a node that was started with `--join` has stored the initial configuration.
  const founding = old.meta<InitialClusterConfig>("founding");
  const stored = old.meta<OldMembership>("membership");
  const membership = stored && convertMembership(stored, fixed.config);
  const seal = old.meta<string>("seal");
  const { members = [], registers = [] } = membership?.state ?? {};
  const listed = members.map(({ member }) => member.id);
  const migrated = {
    // Only a node without a cluster secret stores its own seal key, and no other node can call such
    // a node.
    wasAlone: seal !== undefined && membership === undefined,
    hasOtherFounders: [...nodes.keys(), ...registers.flatMap(({ owners }) => owners)]
      .some((id) => id !== fixed.id && !listed.includes(id)),
  };
  // Ignore the `--initial-config` of another cluster here. The start refuses that file later.
  const known = founding ?? (file?.config.cluster === fixed.config.cluster ? file : undefined);
  const wasMember = listed.includes(fixed.id) ||
    (known?.members.some(({ id }) => id === fixed.id) ?? true);
  const isFounder = known === undefined
    ? !migrated.hasOtherFounders && (nodes.size > 0 || membership !== undefined)
    : known.members.every(({ id }) => id === fixed.id);
  // A node of format 1 wrote "proven" once its peers had confirmed or refilled its disk. But a sole
  // founder never asked its peers, nor did a node whose gossip or anti-entropy was off.
  const neverAsked = isFounder || known?.config.gossipIntervalMs === 0 ||
    known?.config.antiEntropyIntervalMs === 0;
  const hadOtherDisk = [...nodes.get(fixed.id) ?? []].some((each) => each !== dataId);
  const isSettled = migrated.wasAlone || old.meta("proven") !== undefined ||
    (neverAsked && !hadOtherDisk);
  const memberCondition: DiskCondition = isSettled ? SETTLED : "recovering";
  return {
    documents: {
      "initial-config": founding && withPresentSettings(founding),
      "fixed-config": { ...fixed, migrated },
      membership,
      seal,
    },
    condition: wasMember ? memberCondition : undefined,
  };
}

function convertMembership(
  { state, marks }: OldMembership,
  { partitioning }: FixedConfig,
): MembershipDocument {
  const owned = state.tokens.filter((token): token is Token => token.owner !== null);
  // With equal partitions, a token changes owners, and stays in the state's `tokens`. With the
  // other partitionings, each member draws its own tokens, and they move into its entry.
  const areDrawn = partitioning !== "equal-partitions";
  const members = state.members.map(({ member, standing, version, removedData }): MemberEntry => {
    const tokens: Position[] = areDrawn && standing === "member"
      ? owned.filter(({ owner }) => owner === member.id).map(({ position }) => position)
      : [];
    return {
      member,
      memberStatus: standing,
      version,
      ...removedData && { removedData },
      ...tokens.length > 0 && { tokens },
    };
  });
  return { state: { members, tokens: areDrawn ? [] : owned, registers: state.stretches }, marks };
}
