/**
 * The page's state of a membership change, which is requested, shown as a plan, and then committed
 * or cancelled. The event stream reports the transfers that follow.
 */
import { batch, signal } from "@preact/signals";
import type { Ring } from "../../lib/dynamo/ring/ring.ts";
import type { RangeMove } from "../../lib/dynamo/types/membership_plan.ts";
import type { ChangePlan, Problem, TransfersView } from "../../contract/api.ts";
import type { ClusterApi, WantedChange } from "./cluster_api.ts";
import { turnOf } from "../../components/ring/ring_geometry.ts";
import { positionAt } from "../../components/ring/track_geometry.ts";

/** A requested membership change, and the plan that the server made for it. */
interface PlannedChange {
  readonly change: WantedChange;
  readonly plan: ChangePlan;
}

/** The initial state of the membership panel, as the server rendered it. */
export interface ChangeStart {
  readonly planned: PlannedChange | null;
  readonly problem: Problem | null;
}

export const NO_CHANGE: ChangeStart = { planned: null, problem: null };

export class ChangeModel {
  readonly planned;
  readonly problem;
  /** The API request that is in progress, or null if none is. */
  readonly busy = signal<"plan" | "commit" | null>(null);
  /** The membership change that the user requested last. */
  readonly requested = signal<WantedChange | null>(null);
  /** The last committed plan. It is cleared when the next change begins. */
  readonly committed = signal<ChangePlan | null>(null);
  readonly #api: ClusterApi;
  /** True once all transfers of the committed change have finished. */
  #isComplete = false;

  constructor(api: ClusterApi, start: ChangeStart = NO_CHANGE) {
    this.#api = api;
    this.planned = signal(start.planned);
    this.problem = signal(start.problem);
  }

  /** Clears the plans, because the cluster that they were made for is gone. */
  forget(): void {
    this.planned.value = null;
    this.problem.value = null;
    this.committed.value = null;
  }

  /** Asks the server for the plan of a membership change. */
  async plan(change: WantedChange): Promise<void> {
    if (this.busy.value !== null) return;
    batch(() => {
      this.busy.value = "plan";
      this.requested.value = change;
      this.planned.value = null;
      this.problem.value = null;
      this.committed.value = null;
    });
    const answer = await this.#api.planChange(change);
    batch(() => {
      this.busy.value = null;
      if (answer.ok) this.planned.value = { change, plan: answer.value };
      else this.problem.value = answer.problem;
    });
  }

  /** Commits the plan that is shown. */
  async commit(): Promise<void> {
    const planned = this.planned.value;
    if (planned === null || this.busy.value !== null) return;
    batch(() => {
      this.busy.value = "commit";
      this.problem.value = null;
    });
    const answer = await this.#api.commitChange(planned.change, planned.plan.planId);
    batch(() => {
      this.busy.value = null;
      this.planned.value = null;
      if (answer.ok) this.committed.value = answer.value;
      else this.problem.value = answer.problem;
    });
  }

  /**
   * Tracks the progress of transfers. Transfers that start after the committed change is complete
   * belong to another change, so the committed plan is cleared.
   */
  follow(transfers: TransfersView): void {
    const isIdle = progressOf(transfers) === null;
    if (!isIdle && this.#isComplete) this.committed.value = null;
    this.#isComplete = isIdle && this.committed.value !== null;
  }

  /** Discards the plan that is shown. */
  async cancel(): Promise<void> {
    const planned = this.planned.value;
    if (planned === null || this.busy.value !== null) return;
    batch(() => {
      this.planned.value = null;
      this.problem.value = null;
    });
    await this.#api.discardPlan(planned.plan.planId);
  }
}

/** Describes a membership change, as in "n6 joins", "n2 leaves" or "n7 replaces n3". */
export function describeChange({ act, comes, goes }: ChangePlan): string {
  switch (act) {
    case "join":
      return `${comes} joins`;
    case "leave":
      return `${goes} leaves`;
    case "remove":
      return `${goes} is removed`;
    case "replace":
      return `${comes} replaces ${goes}`;
  }
}

/**
 * Says in a sentence where the new owners copy their data from. A removed or replaced node is
 * always dead.
 */
export function describeSource({ act, goes, lost }: ChangePlan): string {
  if (act === "join" || act === "leave") {
    return "Each old owner keeps its copy until the new owner has a complete one.";
  }
  const where = lost === undefined ? "" : ", where there are any";
  return `${goes} is dead, so the new owners copy from the other owners${where}.`;
}

/** A node's partition counts before and after a membership change. */
export interface BalanceRow {
  readonly id: string;
  /** The number of the node's tokens. */
  readonly tokens: readonly [before: number, after: number];
  /** The number of partitions of which the node stores a replica. */
  readonly replicas: readonly [before: number, after: number];
}

/**
 * Returns one row of counts for each node, sorted by the number at the end of the node's
 * name.
 */
export function balanceRows({ balance: { before, after } }: ChangePlan): BalanceRow[] {
  const ids = [...new Set([...Object.keys(before), ...Object.keys(after)])];
  return ids.toSorted((a, b) => numberIn(a) - numberIn(b) || (a < b ? -1 : 1)).map((id) => ({
    id,
    tokens: [before[id]?.tokens ?? 0, after[id]?.tokens ?? 0],
    replicas: [before[id]?.ranges ?? 0, after[id]?.ranges ?? 0],
  }));
}

function numberIn(id: string): number {
  return Number(/\d+$/.exec(id)?.[0] ?? 0);
}

/**
 * Returns how many ranges the plan changes. That can be fewer than its moves, as one range can have
 * several.
 */
export function rangesTouched({ moves }: ChangePlan): number {
  return new Set(moves.map(({ range }) => range)).size;
}

/** Returns the moves of a plan whose new owner does not own the range yet. */
export function movesLeft({ moves }: ChangePlan, ring: Ring): RangeMove[] {
  return moves.filter(({ start, share, to }) => {
    // The range is looked up by the move's midpoint, because the ring's boundaries may have changed
    // since the plan.
    const range = ring.rangeAt(positionAt(turnOf(start) + share / 2));
    return to !== null && !ring.primaries(range).includes(to);
  });
}

/**
 * Returns the share of the transfers that is done, from 0 to 1, or null if no transfer is in
 * progress.
 */
export function progressOf({ left, most, leaving }: TransfersView): number | null {
  if (left === 0 && leaving.length === 0) return null;
  return most === 0 ? 1 : 1 - left / most;
}
