/** The state of the fault form on a cluster's page, and the requests that inject and end faults. */
import { batch, computed, type ReadonlySignal, signal } from "@preact/signals";
import type { NodeId } from "../../../lib/dynamo/types/ids.ts";
import type { ActiveFault, FaultKind, FaultOrder, Problem } from "../../../contract/api.ts";
import type { ApiResult } from "../../../contract/ask_api.ts";
import { isSplit, ownSide } from "../../../contract/cluster/splits.ts";
import type { ClusterApi } from "../cluster_api.ts";

type Direction = NonNullable<FaultOrder["direction"]>;

interface FaultAbout {
  readonly kind: FaultKind;
  readonly label: string;
  /** The form fields that this kind of fault has, besides `kind` and `node`. */
  readonly fields: readonly (keyof FaultDraft)[];
}

/** Every kind of fault, in the order in which the form lists them. */
export const FAULT_KINDS: readonly FaultAbout[] = [
  { kind: "cut", label: "cut: lose all messages", fields: ["peer", "direction"] },
  { kind: "delay", label: "delay messages", fields: ["peer", "direction", "ms"] },
  { kind: "loss", label: "lose some messages", fields: ["peer", "direction", "probability"] },
  { kind: "slow-disk", label: "slow disk", fields: ["ms"] },
  { kind: "full-disk", label: "full disk", fields: [] },
  { kind: "failing-disk", label: "failing disk", fields: ["probability"] },
];

/** The values of the fault form. Fields that the chosen kind of fault does not have are ignored. */
export interface FaultDraft {
  readonly kind: FaultKind;
  readonly node: string;
  /** The node at the other end of the link. Empty means all other nodes. */
  readonly peer: string;
  readonly direction: Direction;
  readonly ms: number;
  readonly probability: number;
}

const FIRST_DRAFT: FaultDraft = {
  kind: "cut",
  node: "",
  peer: "",
  direction: "both",
  ms: 50,
  probability: 0.1,
};

export class FaultsModel {
  readonly draft: ReadonlySignal<FaultDraft>;
  readonly order: ReadonlySignal<FaultOrder>;
  readonly isBusy = signal(false);
  readonly problem = signal<Problem | null>(null);
  readonly #chosen = signal(FIRST_DRAFT);

  /**
   * `nodes` are the ids to choose from. If the chosen node leaves that list, the draft falls back
   * to the first.
   */
  constructor(
    private readonly api: ClusterApi,
    private readonly nodes: ReadonlySignal<readonly NodeId[]>,
  ) {
    this.draft = computed(() => {
      const chosen = this.#chosen.value;
      const ids = nodes.value;
      const node = ids.includes(chosen.node) ? chosen.node : ids[0] ?? "";
      // The peer must differ from the node, because a node has no link to itself.
      const peer = ids.includes(chosen.peer) && chosen.peer !== node ? chosen.peer : "";
      return { ...chosen, node, peer };
    });
    this.order = computed(() => orderOf(this.draft.value));
  }

  change(change: Partial<FaultDraft>): void {
    this.#chosen.value = { ...this.draft.value, ...change };
  }

  begin(order = this.order.value): Promise<void> {
    return this.#call(() => this.api.beginFault(order));
  }

  /** Cuts off the smaller half of the nodes, or heals the network if it is already split. */
  toggleSplit(active: readonly ActiveFault[]): Promise<void> {
    const ids = this.nodes.value;
    return this.#splitOff(active.some(isSplit) ? [] : ids.slice(Math.ceil(ids.length / 2)), active);
  }

  /**
   * Moves a node to the other side of the split. If there is no split, cuts off that node alone.
   */
  move(id: NodeId, active: readonly ActiveFault[]): Promise<void> {
    const far = active.filter(isSplit).flatMap(ownSide);
    return this.#splitOff(
      this.nodes.value.filter((each) => far.includes(each) !== (each === id)),
      active,
    );
  }

  /**
   * Replaces the active splits with one that cuts off the nodes in `far`. The new split begins
   * before the old ones end, so that no message gets through in between. If `far` has no nodes or
   * all of them, the network is healed.
   */
  async #splitOff(far: readonly NodeId[], active: readonly ActiveFault[]): Promise<void> {
    const [node, ...side] = far;
    if (node !== undefined && far.length < this.nodes.value.length) {
      await this.begin({ kind: "cut", node, side });
      if (this.problem.value !== null) return;
    }
    for (const { id } of active.filter(isSplit)) await this.end(id);
  }

  /** Ends the fault with this id, or all faults if no id is given. */
  end(id?: number): Promise<void> {
    return this.#call(() => this.api.endFaults(id));
  }

  async #call(request: () => Promise<ApiResult<unknown>>): Promise<void> {
    if (this.isBusy.value) return;
    this.isBusy.value = true;
    const answer = await request();
    batch(() => {
      this.isBusy.value = false;
      this.problem.value = answer.ok ? null : answer.problem;
    });
  }
}

export function fieldsOf(kind: unknown): FaultAbout["fields"] {
  return FAULT_KINDS.find((each) => each.kind === kind)?.fields ?? [];
}

/**
 * Converts the form's values to an API request, without the fields that the kind of fault does not
 * have.
 */
function orderOf(draft: FaultDraft): FaultOrder {
  const chosen = fieldsOf(draft.kind).filter((field) => draft[field] !== "")
    .map((field) => [field, draft[field]]);
  return { kind: draft.kind, node: draft.node, ...Object.fromEntries(chosen) };
}
