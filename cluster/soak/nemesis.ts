/**
 * Injects faults during a soak, like the *nemesis* of a Jepsen test. Only one act runs at a time,
 * and each is undone before the next. The seed determines the acts and the nodes.
 *
 * An act that destroys data on a disk waits until earlier damage is repaired. Otherwise several
 * such acts could destroy all copies of a write, which no store survives.
 *
 * Membership changes are only started. Their data moves while the next acts run, which may hit the
 * same nodes.
 */
import type { SeededRandom } from "../../lib/random/seeded.ts";
import { FAULTS } from "../../lib/faults/fault_table.ts";
import { DISK_DEFAULT } from "../../lib/simulation/scenario/scenario.ts";
import type { ClusterView } from "../client/cluster_view.ts";
import { FaultApplier } from "../faults/fault_applier.ts";
import type { ProcessFault } from "../faults/fault_request.ts";
import { LaunchError, type RunningCluster } from "../launcher/launcher.ts";
import { describeExit } from "../launcher/node_process.ts";
import { faultsOfAct } from "./act_faults.ts";
import { DESTROYING, type FaultAct } from "./acts.ts";
import { untilRedundant } from "./disks.ts";
import { shuffled, waitAbout } from "./pacing.ts";

/**
 * How long a destructive act waits for the repair of earlier damage. After that, the act is
 * skipped.
 */
const REPAIR_MS_MAX = 60_000;

interface NemesisOptions {
  readonly cluster: RunningCluster;
  readonly view: ClusterView;
  readonly random: SeededRandom;
  readonly acts: readonly FaultAct[];
  /**
   * The mean duration of an injected fault, in milliseconds. The pauses between faults are half as
   * long.
   */
  readonly actMs: number;
  readonly onAct: (act: FaultAct, nodes: readonly string[]) => void;
  readonly onCut: (isCut: boolean) => void;
  /** Called just before the process of this node is ended. */
  readonly onEnding: (node: string) => void;
  /** Called when a fault that affects these nodes begins, and again when it ends. */
  readonly onDisturbed: (nodes: readonly string[]) => void;
}

export class Nemesis {
  private readonly applier: FaultApplier;
  private deck: FaultAct[] = [];
  /** The nodes that have joined during the soak and were not yet told to leave. */
  private joined: string[] = [];
  private readonly leaving = new Set<string>();
  /** True if a disk has lost data, and the repair of that loss is not confirmed yet. */
  private isDamaged = false;

  constructor(private readonly options: NemesisOptions) {
    const { cluster, onEnding } = options;
    this.applier = new FaultApplier(cluster, { disk: DISK_DEFAULT, onEnding });
  }

  /** True if all nodes that were told to leave are gone. */
  get areDecommissionsDone(): boolean {
    return this.options.cluster.nodes.every(({ id }) => !this.leaving.has(id));
  }

  /**
   * Injects one fault after another until `signal` is aborted. Afterwards all nodes run and can
   * reach each other.
   */
  async run(signal: AbortSignal): Promise<void> {
    const { actMs } = this.options;
    while (!signal.aborted) {
      await this.wait(actMs / 2, signal);
      if (!signal.aborted) await this.act(this.next(), signal);
    }
  }

  /**
   * Draws the next act from a shuffled deck, so that each comes once before any is repeated. `join`
   * always comes before `leave`.
   */
  private next(): FaultAct {
    if (this.deck.length === 0) {
      this.deck = shuffled(this.options.acts, this.options.random);
      const join = this.deck.indexOf("join");
      const leave = this.deck.indexOf("leave");
      // Acts are taken from the end of the deck, so `join` needs the higher index.
      if (leave > join) {
        this.deck[join] = "leave";
        this.deck[leave] = "join";
      }
    }
    return this.deck.pop() as FaultAct;
  }

  private async act(act: FaultAct, signal: AbortSignal): Promise<void> {
    const { cluster, actMs, random, onCut } = this.options;
    const destroys = DESTROYING.includes(act);
    if (destroys && !await this.untilRepaired(signal)) return;
    this.isDamaged ||= destroys;
    const ids = shuffled(cluster.nodes.map(({ id }) => id), random);
    const node = ids.find((id) => !destroys || !this.leaving.has(id)) ?? "";
    switch (act) {
      case "join":
      case "leave":
        return await this[act]();
      case "remove":
      case "replace":
        return await this.during(act, [node], () => this.destroy(act, node));
      case "wipe":
      case "restore":
        return await this.during(act, [node], () => this.damage({ kind: act, node }, signal));
      case "stop-all":
        return await this.during(act, ids, () => this.stopAll(ids, signal));
    }
    const { nodes, faults } = faultsOfAct(act, node, ids, random, actMs);
    const isCut = faults.some(({ kind }) => kind !== "stop" && FAULTS[kind].symptom === "cut");
    await this.during(act, nodes, async () => {
      onCut(isCut);
      await this.apply(faults);
      await this.wait(actMs, signal);
      await this.apply([]);
      onCut(false);
    }, isCut ? ids : nodes);
  }

  private async join(): Promise<void> {
    const comes = joiningNode(await this.options.cluster.addNode());
    this.joined.push(comes);
    this.options.onAct("join", [comes]);
  }

  private async leave(): Promise<void> {
    const id = this.joined.shift();
    if (id === undefined) throw new Error("No node has joined that could leave");
    this.leaving.add(id);
    this.options.onAct("leave", [id]);
    await this.options.cluster.removeNode(id);
  }

  /**
   * Kills a node for good, and removes or replaces it. Before a removal a new node joins, so that
   * the cluster keeps its size.
   */
  private async destroy(act: "remove" | "replace", node: string): Promise<void> {
    const { cluster } = this.options;
    const joining = act === "remove" ? await cluster.addNode() : null;
    await this.apply([{ kind: "crash", node }]);
    const plan = await (act === "remove" ? cluster.removeNode(node) : cluster.replaceNode(node));
    this.joined = this.joined.map((id) => id === node ? joiningNode(joining ?? plan) : id);
  }

  /**
   * Wipes a node's disk, or rolls the node back to a copy of its disk that is made when this act
   * begins.
   */
  private async damage(
    fault: Extract<ProcessFault, { kind: "restore" }> | { kind: "wipe"; node: string },
    signal: AbortSignal,
  ): Promise<void> {
    this.requireNoCrash();
    if (fault.kind === "restore") await this.applier.backUp(fault);
    await this.wait(this.options.actMs, signal);
    await this.apply([fault]);
    await this.apply([]);
  }

  /** Stops or kills all nodes at the same time, and starts them one after another. */
  private async stopAll(ids: readonly string[], signal: AbortSignal): Promise<void> {
    const { actMs, random } = this.options;
    const kind = random.float() < 0.5 ? "crash" : "stop";
    const faults = ids.map((node): ProcessFault => ({ kind, node }));
    await this.apply(faults);
    await this.wait(actMs / 4, signal);
    const starts: Promise<void>[] = [];
    for (let started = 1; started <= ids.length; started++) {
      starts.push(this.applier.set(faults.slice(started)));
      await this.wait(actMs / ids.length, signal);
    }
    await Promise.all(starts);
  }

  private apply(faults: readonly ProcessFault[]): Promise<void> {
    this.requireNoCrash();
    return this.applier.set(faults);
  }

  /**
   * Throws if a node has crashed by itself. This is checked before each fault, as a fault that
   * restarts the node would hide the crash.
   */
  private requireNoCrash(): void {
    for (const { id, state, exit } of this.options.cluster.nodes) {
      if (state !== "crashed" || exit === null) continue;
      throw new LaunchError("failed", `Node ${id} ended by itself with ${describeExit(exit)}`);
    }
  }

  /**
   * Waits until earlier damage to disks is repaired. Returns false if that takes too long or the
   * soak ends.
   */
  private async untilRepaired(signal: AbortSignal): Promise<boolean> {
    if (!this.isDamaged) return true;
    const isRepaired = await untilRedundant(this.options.view, REPAIR_MS_MAX, signal);
    this.isDamaged = !isRepaired;
    return isRepaired;
  }

  private async during(
    act: FaultAct,
    nodes: readonly string[],
    work: () => Promise<void>,
    disturbed = nodes,
  ): Promise<void> {
    const { onAct, onDisturbed } = this.options;
    onAct(act, nodes);
    onDisturbed(disturbed);
    await work();
    onDisturbed(disturbed);
  }

  private wait(ms: number, signal: AbortSignal): Promise<void> {
    return waitAbout(ms, this.options.random, signal);
  }
}

function joiningNode({ comes }: { readonly comes: string | null }): string {
  if (comes === null) throw new Error("The plan does not name the joining node");
  return comes;
}
