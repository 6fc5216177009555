/** Faults on a cluster's page: the one that is being composed, and the requests that begin and end them. */
import { batch, computed, type ReadonlySignal, signal } from "@preact/signals";
import type { NodeId } from "../../../lib/dynamo/types/ids.ts";
import type { ActiveFault, FaultKind, FaultOrder, Problem } from "../../../contract/api.ts";
import type { Answer } from "../../../contract/ask_api.ts";
import { isSplit, ownSide } from "../../../contract/cluster/splits.ts";
import type { ClusterApi } from "../cluster_api.ts";

type Direction = NonNullable<FaultOrder["direction"]>;

interface FaultAbout {
  readonly kind: FaultKind;
  readonly label: string;
  /** The fields that it has besides `kind` and `node`. */
  readonly fields: readonly (keyof FaultDraft)[];
}

/** Every kind of fault, in the order of the choice. */
export const FAULT_KINDS: readonly FaultAbout[] = [
  { kind: "cut", label: "cut: lose all messages", fields: ["peer", "direction"] },
  { kind: "delay", label: "delay messages", fields: ["peer", "direction", "ms"] },
  { kind: "loss", label: "lose some messages", fields: ["peer", "direction", "probability"] },
  { kind: "slow-disk", label: "slow disk", fields: ["ms"] },
  { kind: "full-disk", label: "full disk", fields: [] },
  { kind: "failing-disk", label: "failing disk", fields: ["probability"] },
];

/** What is chosen in the form. Fields that the kind of fault does not have are ignored. */
export interface FaultDraft {
  readonly kind: FaultKind;
  readonly node: string;
  /** Empty: all other nodes. */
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

  /** `nodes` may change: a node that is gone is not chosen any more. */
  constructor(
    private readonly api: ClusterApi,
    private readonly nodes: ReadonlySignal<readonly NodeId[]>,
  ) {
    this.draft = computed(() => {
      const chosen = this.#chosen.value;
      const ids = nodes.value;
      const node = ids.includes(chosen.node) ? chosen.node : ids[0] ?? "";
      // A node has no link to itself.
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

  /** Cuts the smaller half of the nodes off, or heals the network if it is split. */
  toggleSplit(active: readonly ActiveFault[]): Promise<void> {
    const ids = this.nodes.value;
    return this.#splitOff(active.some(isSplit) ? [] : ids.slice(Math.ceil(ids.length / 2)), active);
  }

  /** Moves a node to the other side of the split, or cuts it off alone. */
  move(id: NodeId, active: readonly ActiveFault[]): Promise<void> {
    const far = active.filter(isSplit).flatMap(ownSide);
    return this.#splitOff(
      this.nodes.value.filter((each) => far.includes(each) !== (each === id)),
      active,
    );
  }

  /** The new split begins before the old ones end, so that no message slips through between them. */
  async #splitOff(far: readonly NodeId[], active: readonly ActiveFault[]): Promise<void> {
    const [node, ...side] = far;
    if (node !== undefined && far.length < this.nodes.value.length) {
      await this.begin({ kind: "cut", node, side });
      if (this.problem.value !== null) return;
    }
    for (const { id } of active.filter(isSplit)) await this.end(id);
  }

  /** Ends one fault, or all. */
  end(id?: number): Promise<void> {
    return this.#call(() => this.api.endFaults(id));
  }

  async #call(request: () => Promise<Answer<unknown>>): Promise<void> {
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

/** The fault as the API takes it, without the fields that its kind does not have. */
function orderOf(draft: FaultDraft): FaultOrder {
  const chosen = fieldsOf(draft.kind).filter((field) => draft[field] !== "")
    .map((field) => [field, draft[field]]);
  return { kind: draft.kind, node: draft.node, ...Object.fromEntries(chosen) };
}
