/**
 * What a node that has lost its disk could know of that. The log knows what each restore has undone, and
 * sees the boot checks on the wire. It never asks what the node makes of the answers, so a node that
 * misjudges them is not excused.
 */
import type { MembershipState } from "../../dynamo/membership/membership_state.ts";
import type { NodeId } from "../../dynamo/types/ids.ts";
import type { Life } from "../../dynamo/types/life.ts";
import type { BootStep, Rollback } from "../world/world.ts";

/** The boot checks of a node's latest start. */
interface Start {
  readonly at: number;
  /** The peer of each open check, and until when the node listens for its answer. */
  readonly open: Map<number, { readonly peer: NodeId; readonly until: number }>;
  /** The peers that it has asked while it waited, and that have not answered. */
  readonly unheard: Set<NodeId>;
  /** When its patience ends, or when it first had no open check, whichever is earlier. */
  waitedAt: number;
  /** When the first peer answered. */
  answeredAt: number;
  /** By the first answer of one of those, it has known that members or tokens have changed. */
  hasHeardOfMoves: boolean;
  /** The keys of which it took writes before it had word of a restore. It answers them afterwards too. */
  readonly takenUnaware: Set<string>;
}

interface Restore extends Rollback {
  readonly node: number;
  readonly at: number;
  /** The starts of the node since. */
  readonly starts: Start[];
  /** When a peer first answered with a life that the restore has undone. */
  toldAt: number;
  /** When a peer first answered with an era that shows the backup to be outdated. */
  outdatedAt: number;
}

export class BootLog {
  private readonly starts = new Map<number, Start>();
  private readonly restores: Restore[] = [];

  onRestored(node: number, rollback: Rollback, at: number): void {
    this.restores.push({
      ...rollback,
      node,
      at,
      starts: [],
      toldAt: Infinity,
      outdatedAt: Infinity,
    });
  }

  onStep(node: number, step: BootStep, at: number): void {
    if (step.kind === "start") return this.onStart(node, at, at + step.patienceUs);
    const start = this.starts.get(node);
    if (start === undefined) return;
    if (step.kind === "write") {
      if (this.restores.length > 0 && at >= start.waitedAt && this.untold(node).length > 0) {
        start.takenUnaware.add(step.key);
      }
      return;
    }
    if (step.kind === "ask") {
      start.open.set(step.call, { peer: step.peer, until: at + step.timeoutUs });
      if (at < start.waitedAt) start.unheard.add(step.peer);
      return;
    }
    const check = start.open.get(step.call);
    if (check === undefined) return;
    start.open.delete(step.call);
    if (start.open.size === 0) start.waitedAt = Math.min(start.waitedAt, at);
    if (step.kind === "failure" || at > check.until) return;
    start.answeredAt = Math.min(start.answeredAt, at);
    if (start.unheard.delete(check.peer)) start.hasHeardOfMoves ||= step.views.some(hasChanges);
    for (const restore of this.untold(node)) {
      if (step.remembered !== null && isUndone(step.remembered, restore)) restore.toldAt = at;
      if (step.views.some(({ era = 0 }) => era >= restore.era + 2)) {
        restore.outdatedAt = Math.min(restore.outdatedAt, at);
      }
    }
  }

  /**
   * The restores that their nodes had no word of at some moment of that time, although they had waited.
   * `isAlone`: also if no peer had answered at all.
   */
  unnoticed(from: number, until: number, isAlone: boolean): Pick<Restore, "node" | "at">[] {
    return this.restores.filter(({ starts, toldAt }) =>
      starts.some(({ waitedAt, answeredAt }) => {
        const since = Math.max(from, waitedAt, isAlone ? 0 : answeredAt);
        return since <= until && since < toldAt;
      })
    );
  }

  /**
   * Whether these restores have put back a backup that its node could not know to be outdated at that time.
   * A directory that returns with a later era than before has heard of that era.
   */
  isUndated(restoredAts: readonly number[], at: number): boolean {
    const unnoticed = this.unnoticed(at, at, true);
    const restores = this.restores.filter((each) => restoredAts.includes(each.at));
    const hasAged = restores.some((one) =>
      restores.some((other) =>
        other.node === one.node && other.at > one.at && other.era >= one.era + 2
      )
    );
    return !hasAged &&
      restores.some((each) => each.isAgeless || (unnoticed.includes(each) && at < each.outdatedAt));
  }

  /**
   * Whether a node that lost its disk at `lostAt` has waited, and still cannot know of its fences.
   * `isMisled`: whether a peer on whose word it relies has been without its own disk since that time.
   */
  isUnawareOfFences(
    node: number,
    key: string,
    lostAt: number,
    now: number,
    isMisled: (since: number) => boolean,
  ): boolean {
    const start = this.starts.get(node);
    if (start === undefined) return false;
    if (start.takenUnaware.has(key)) return true;
    // A node that takes a backup for its own disk believes the first peer that answers.
    if (this.untold(node).some(({ at }) => at >= lostAt)) {
      return now >= Math.min(start.waitedAt, start.answeredAt);
    }
    return now >= start.waitedAt && (!start.hasHeardOfMoves || isMisled(start.at));
  }

  private onStart(node: number, at: number, waitedAt: number): void {
    const start: Start = {
      at,
      open: new Map(),
      unheard: new Set(),
      waitedAt,
      answeredAt: Infinity,
      hasHeardOfMoves: false,
      takenUnaware: new Set(),
    };
    this.starts.set(node, start);
    for (const { starts } of this.untold(node)) starts.push(start);
  }

  private untold(node: number): Restore[] {
    return this.restores.filter((each) => each.node === node && each.toldAt === Infinity);
  }
}

/** A life on another directory shows that only if its incarnation does not look earlier. */
function isUndone(life: Life, { kept, bootNumbers }: Rollback): boolean {
  if (life.bootNumber === kept.bootNumber) return life.writes > kept.writes;
  return bootNumbers.includes(life.bootNumber) &&
    (life.dataId === kept.dataId || life.incarnation >= kept.incarnation);
}

function hasChanges({ members, tokens }: MembershipState): boolean {
  return tokens.length > 0 || members.some(({ asInitial }) => asInitial !== true);
}
