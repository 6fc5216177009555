/**
 * Turns the actions of a node's menu and of the split button into faults that last until another
 * action ends them. Only a wiped node starts again by itself.
 */
import type { NodeAct } from "../../components/stage/node_acts.ts";
import { isRemoval, isStopped, memberChangeOf } from "../../lib/faults/fault_traits.ts";
import { DURATION_MS_MAX, endOf, type Fault } from "../../lib/faults/faults.ts";

const WIPED_DOWN_MS = 200;

/**
 * A scenario's faults as they stand at one time. The object is immutable: each change returns a new
 * list of faults.
 */
export class LastingFaults {
  /** `ids` are all machines of the scenario, including those that have not joined yet. */
  constructor(
    private readonly faults: readonly Fault[],
    private readonly ids: readonly string[],
    private readonly atMs: number,
  ) {}

  /**
   * The machines that are members at this time: initial nodes and those told to join, unless told
   * to leave.
   */
  get members(): string[] {
    const isOut = (fault: Fault) =>
      fault.kind === "join"
        ? fault.atMs > this.atMs
        : memberChangeOf(fault).goes !== undefined && fault.atMs <= this.atMs;
    return this.ids.filter((id) => !this.faults.some((fault) => isOf(id, fault) && isOut(fault)));
  }

  /** The members that are neither down nor paused. */
  get running(): string[] {
    return this.members.filter((id) => !isStopped(this.faults, id, this.atMs));
  }

  /** The nodes that the current split has cut off. Empty if the network is not split. */
  get farSide(): readonly string[] {
    const split = this.active.findLast((fault) => fault.kind === "partition");
    return split?.groups.slice(1).flat() ?? [];
  }

  /**
   * Returns the actions that a node's menu offers. A node can be removed only if `n` members would
   * remain.
   */
  offered(node: string, n: number): NodeAct[] {
    const has = (isMeant: (fault: Fault) => boolean) =>
      this.active.some((fault) => isOf(node, fault) && isMeant(fault));
    const isRemoved = this.faults.some((fault) =>
      isOf(node, fault) && isRemoval(fault) && fault.atMs <= this.atMs
    );
    if (isRemoved || !this.ids.includes(node)) return [];
    const isDown = has(isOutage);
    const isPaused = has(({ kind }) => kind === "pause");
    const { members } = this;
    const mayGo = members.filter((id) => id !== node).length >= n &&
      (members.includes(node) || isDown);
    return [
      ...isDown ? ["restart"] as const : ["crash", isPaused ? "resume" : "pause"] as const,
      ...members.length < 2 ? [] : [this.farSide.length === 0 ? "cut" : "move"] as const,
      "wipe",
      ...mayGo ? ["remove"] as const : [],
    ];
  }

  after(act: NodeAct, node: string): Fault[] {
    const { faults, atMs, farSide } = this;
    const ending = (isMeant: (fault: Fault) => boolean) =>
      this.endingNow((fault) => isOf(node, fault) && isMeant(fault));
    const isPause = ({ kind }: Fault) => kind === "pause";
    switch (act) {
      case "crash":
        return [...ending(isPause), { kind: "crash", node, atMs, downMs: DURATION_MS_MAX }];
      case "restart":
        return ending(isOutage);
      case "pause":
        return [...faults, { kind: "pause", node, atMs, forMs: DURATION_MS_MAX }];
      case "resume":
        return ending(isPause);
      case "wipe":
        return [...ending(isPause), { kind: "wipe", node, atMs, downMs: WIPED_DOWN_MS }];
      case "remove":
        // A running node leaves and hands over its data. A stopped node is removed by force, and
        // its data is given up.
        return isStopped(faults, node, atMs)
          ? [...faults, { kind: "remove", node, atMs, force: true }]
          : [...faults, { kind: "leave", node, atMs, ends: true }];
      default:
        return this.splitOff(
          farSide.includes(node) ? farSide.filter((id) => id !== node) : [...farSide, node],
        );
    }
  }

  /**
   * Returns the faults with the current split replaced by one that cuts off `far`. If `far` has no
   * members or all of them, the network heals. Nodes that join later are on the near side.
   */
  splitOff(far: readonly string[]): Fault[] {
    const others = this.endingNow(({ kind }) => kind === "partition");
    if (far.length === 0 || this.members.every((id) => far.includes(id))) return others;
    const groups = [this.ids.filter((id) => !far.includes(id)), far];
    const { atMs } = this;
    return [...others, { kind: "partition", groups, how: "drop", atMs, forMs: DURATION_MS_MAX }];
  }

  private get active(): Fault[] {
    return this.faults.filter((fault) => fault.atMs <= this.atMs && this.atMs < endOf(fault));
  }

  private endingNow(isChosen: (fault: Fault) => boolean): Fault[] {
    const { atMs, active } = this;
    return this.faults.flatMap((fault): Fault[] => {
      if (!isChosen(fault) || !active.includes(fault)) return [fault];
      const ms = Math.round((atMs - fault.atMs) * 1_000) / 1_000;
      if (ms === 0) return [];
      return ["forMs" in fault ? { ...fault, forMs: ms } : { ...fault, downMs: ms } as Fault];
    });
  }
}

function isOf(node: string, fault: Fault): boolean {
  return "node" in fault && fault.node === node;
}

function isOutage(fault: Fault): boolean {
  return "downMs" in fault;
}
