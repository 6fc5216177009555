/** Converts what a store of format 1 remembers of its node and its cluster. */
import type {
  MemberEntry,
  MembershipDocument,
} from "../../../lib/dynamo/membership/membership_state.ts";
import type { Position } from "../../../lib/dynamo/ring/position.ts";
import type { LocalMark, RangeRegister, Token } from "../../../lib/dynamo/ring/ring_state.ts";
import type { DiskCondition } from "../../../lib/dynamo/types/boot.ts";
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
    /** The tokens that differ from the initial ring. One that was given up has no owner. */
    readonly tokens: readonly (Omit<Token, "owner"> & { readonly owner: NodeId | null })[];
    readonly stretches: readonly RangeRegister[];
  };
  readonly marks: readonly LocalMark[];
}

interface Converted {
  /** By their names in the present format: see `disk_memory.ts`. */
  readonly documents: Readonly<Record<string, unknown>>;
  readonly condition: DiskCondition | undefined;
}

/** What the records tell about their node's past. */
export class RecordEvidence {
  /** The nodes that have written a record, or that a hint waits for, each with the data ids in its dots. */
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

/** `file`: the content of `--initial-config`. Throws `UnreadableFrame`. */
export function convertDocuments(
  old: Format1Reader,
  dataId: string,
  { nodes }: RecordEvidence,
  file: InitialClusterConfig | undefined,
): Converted {
  const fixed = old.meta<{ id: NodeId; config: FixedConfig }>("founded");
  // The node's first start ended before it had a cluster.
  if (fixed === undefined) return { documents: {}, condition: undefined };
  // Only a node that was started with `--join` has it.
  const founding = old.meta<InitialClusterConfig>("founding");
  const stored = old.meta<OldMembership>("membership");
  const membership = stored && convertMembership(stored, fixed.config);
  const seal = old.meta<string>("seal");
  const { members = [], registers = [] } = membership?.state ?? {};
  const listed = members.map(({ member }) => member.id);
  const migrated = {
    // Only a node without a secret has a seal of its own, and no other node can have called it.
    wasAlone: seal !== undefined && membership === undefined,
    hasOtherFounders: [...nodes.keys(), ...registers.flatMap(({ owners }) => owners)]
      .some((id) => id !== fixed.id && !listed.includes(id)),
  };
  // A file of another cluster is refused later, and must not decide anything here.
  const known = founding ?? (file?.config.cluster === fixed.config.cluster ? file : undefined);
  const wasMember = listed.includes(fixed.id) ||
    (known?.members.some(({ id }) => id === fixed.id) ?? true);
  const isFounder = known === undefined
    ? !migrated.hasOtherFounders && (nodes.size > 0 || membership !== undefined)
    : known.members.every(({ id }) => id === fixed.id);
  // A node wrote "proven" when its peers had confirmed or refilled its disk. Two kinds never asked them.
  const neverAsked = isFounder || known?.config.gossipIntervalMs === 0 ||
    known?.config.antiEntropyIntervalMs === 0;
  const hadOtherDisk = [...nodes.get(fixed.id) ?? []].some((each) => each !== dataId);
  const isWhole = migrated.wasAlone || old.meta("proven") !== undefined ||
    (neverAsked && !hadOtherDisk);
  return {
    documents: {
      "initial-config": founding && withPresentSettings(founding),
      "fixed-config": { ...fixed, migrated },
      membership,
      seal,
    },
    condition: !wasMember ? undefined : isWhole ? "whole" : "recovering",
  };
}

function convertMembership(
  { state, marks }: OldMembership,
  { partitioning }: FixedConfig,
): MembershipDocument {
  const owned = state.tokens.filter((token): token is Token => token.owner !== null);
  // Partitions change owners. A drawn token belongs to its member's entry.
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
