/** Begins and ends the faults of a scenario on real processes, each at its time. */
import type { RingMember } from "../../lib/dynamo/ring/ring_state.ts";
import type { Member, NodeId } from "../../lib/dynamo/types/ids.ts";
import type { SeededRandom } from "../../lib/random/seeded.ts";
import type { FaultWith } from "../../lib/faults/fault_table.ts";
import { isDestroying, isMembershipFault } from "../../lib/faults/fault_traits.ts";
import {
  endOf,
  type Fault,
  type FaultKind,
  type MembershipFault,
} from "../../lib/faults/faults.ts";
import type { Scenario } from "../../lib/simulation/scenario/scenario.ts";
import type { LinkFaults } from "../../nodes/faults/link_faults.ts";
import type { NodeChange, RunningCluster } from "../launcher/launcher.ts";
import { FaultApplier } from "./fault_applier.ts";
import { linksIn, type ProcessFault } from "./fault_request.ts";
import { type ActKind, ScenarioOrders } from "./membership_orders.ts";
import { type Recurrence, recurrencesOf, singleFaults } from "../../lib/faults/recurrence.ts";

/** A fault that real processes can run. `support.ts` removes the others from a scenario. */
type LiveFault = FaultWith<{ simulatorOnly: null }>;

export interface Wipe {
  readonly node: NodeId;
  /** The time at which the node's disk lost its data, in microseconds since the run began. */
  readonly at: number;
  /**
   * Only data that the node stored from this time on is gone, as after an `unmount` or a rollback.
   * It is 0 or absent if the disk lost everything.
   */
  readonly since?: number;
}

interface ScenarioFaultsOptions {
  readonly cluster: RunningCluster;
  readonly scenario: Scenario;
  /** The injector for faults on the links between clients and nodes. */
  readonly clientLinks: LinkFaults;
  /** The random source for choosing the member at which each membership change is requested. */
  readonly random: SeededRandom;
  /** Returns the time since the run began, in microseconds. */
  readonly nowUs: () => number;
  readonly acceptLoss: () => Promise<unknown>;
  readonly onFault: (fault: Fault, begins: boolean) => void;
}

export class ScenarioFaults {
  /** How many faults of each kind have begun. */
  readonly injected: Partial<Record<FaultKind, number>> = {};
  readonly wipes: Wipe[] = [];
  /** A description of each process that crashed without a fault killing it. */
  readonly crashes: string[] = [];
  private readonly applier: FaultApplier;
  private readonly active = new Set<LiveFault>();
  private timers: ReturnType<typeof setTimeout>[] = [];
  private readonly failed = Promise.withResolvers<never>();
  /**
   * The nodes that stay down until they join, each with the fault that keeps it down: `crash` for a
   * spare, and `wipe` for a node that was destroyed.
   */
  private readonly absent = new Map<NodeId, ProcessFault>();
  private readonly unsubscribe: () => void;
  private readonly orders: ScenarioOrders;
  private readonly acceptances: Promise<unknown>[] = [];

  constructor(private readonly options: ScenarioFaultsOptions) {
    const { cluster, scenario, random } = options;
    // A failure stops the applier. This handler also keeps the rejection from being unhandled until
    // the next `heal` reports it.
    this.failed.promise.catch(() => this.applier.close());
    this.applier = new FaultApplier(cluster, { disk: scenario.disk });
    for (const { id } of scenario.spares) this.absent.set(id, { kind: "crash", node: id });
    this.unsubscribe = cluster.onChange((change) => this.restartCrashed(change));
    this.orders = new ScenarioOrders({
      cluster,
      random,
      onFailure: this.failed.reject,
      onCommitted: (act) => {
        // The node is destroyed again, as it may have been restarted after an earlier removal was
        // refused.
        if (act.kind === "remove" || act.kind === "replace") this.destroy(act.node);
      },
      onDropped: (act, isGone) => {
        if ((act.kind === "remove" || act.kind === "replace") && !isGone) this.bringBack(act.node);
      },
    });
  }

  /**
   * A promise that rejects when a node cannot be brought into its desired state, and never
   * resolves.
   */
  get failure(): Promise<never> {
    return this.failed.promise;
  }

  /** The number of committed membership changes, by kind. */
  get committed(): Readonly<Partial<Record<ActKind, number>>> {
    return this.orders.committed;
  }

  /** True if all membership changes are decided and all nodes are in their desired states. */
  get isAtRest(): boolean {
    return this.orders.isIdle && this.applier.isSettled;
  }

  /** Schedules all faults of the scenario. */
  begin(): void {
    this.apply();
    const { scenario } = this.options;
    for (const fault of singleFaults(scenario)) this.schedule(fault as LiveFault);
    for (const recurrence of recurrencesOf(scenario)) this.recur(recurrence, 0);
  }

  /** Limits the links to the scenario's bandwidth. Healing does not lift that limit. */
  async limitBandwidth(): Promise<void> {
    const { bytesPerSecond } = this.options.scenario.network;
    if (bytesPerSecond !== undefined) await this.applier.limitBandwidth(bytesPerSecond);
  }

  private recur(recurrence: Recurrence, index: number): void {
    const fault = recurrence.occurrence(index);
    this.schedule(fault as LiveFault);
    this.at(fault.atMs, () => this.recur(recurrence, index + 1));
  }

  private schedule(fault: LiveFault): void {
    if ("agoMs" in fault) {
      this.at(fault.atMs - fault.agoMs, () => this.applier.backUp(fault).catch(this.failed.reject));
    }
    this.at(fault.atMs, () => this.start(fault));
    if (endOf(fault) > fault.atMs) this.at(endOf(fault), () => this.end(fault));
  }

  private at(ms: number, act: () => void): void {
    this.timers.push(setTimeout(act, Math.max(0, ms - this.options.nowUs() / 1_000)));
  }

  /**
   * Ends all active faults and cancels the scheduled ones. Resolves when all nodes run without
   * faults.
   */
  async heal(): Promise<void> {
    for (const timer of this.timers) clearTimeout(timer);
    this.timers = [];
    for (const fault of [...this.active]) this.end(fault);
    await Promise.race([this.failure, Promise.all([this.apply(), ...this.acceptances])]);
  }

  close(): void {
    this.orders.close();
    for (const timer of this.timers) clearTimeout(timer);
    this.applier.close();
    this.unsubscribe();
  }

  private start(fault: LiveFault): void {
    const { onFault, acceptLoss } = this.options;
    this.injected[fault.kind] = (this.injected[fault.kind] ?? 0) + 1;
    onFault(fault, true);
    if (isMembershipFault(fault)) this.change(fault);
    else if (fault.kind === "accept-loss") {
      this.acceptances.push(acceptLoss().catch(this.failed.reject));
    } else if (fault.kind === "restart") this.apply(fault);
    else this.activate(fault);
  }

  private activate(fault: Exclude<LiveFault, MembershipFault>): void {
    // A destroyed node is not rolled back to its backup, but keeps its empty disk.
    if ("agoMs" in fault && this.isGone(fault.node)) return;
    this.active.add(fault);
    const applied = this.apply();
    if (isDestroying(fault)) {
      switch (fault.kind) {
        case "wipe":
          this.noteWipe(fault.node);
          break;
        case "restore":
          // The loss is recorded only once the rollback is applied, as a node that is still
          // starting after its backup takes writes until then.
          applied.then(() => this.noteWipe(fault.node, fault.atMs - fault.agoMs));
          break;
        case "unmount":
          // The empty directory is lost when the fault ends, so `end` records the loss.
          break;
        default:
          fault satisfies never;
      }
    }
    if (endOf(fault) === fault.atMs) this.end(fault);
  }

  private noteWipe(node: NodeId, sinceMs = 0): void {
    this.wipes.push({ node, at: this.options.nowUs(), since: sinceMs * 1_000 });
  }

  private change(fault: Extract<LiveFault, MembershipFault>): void {
    const { kind, node } = fault;
    switch (kind) {
      case "join":
        this.run(node);
        this.orders.request({ kind, member: this.memberOf(node) });
        break;
      case "leave":
        this.orders.request({ kind, node });
        break;
      case "remove":
        this.destroy(node);
        this.orders.request({ kind, node, ...fault.force && { force: true } });
        break;
      case "replace":
        this.destroy(node);
        this.run(fault.by);
        this.orders.request({ kind, node, member: this.memberOf(fault.by) });
        break;
      default:
        kind satisfies never;
    }
  }

  private memberOf(node: NodeId): Member {
    const { cluster, scenario } = this.options;
    const member = [...scenario.nodes, ...scenario.spares].find(({ id }) => id === node);
    return { ...member as RingMember, url: cluster.node(node).url };
  }

  /**
   * Starts a node that is about to join. A node that was destroyed earlier starts with an empty
   * disk.
   */
  private run(node: NodeId): void {
    this.absent.delete(node);
    this.apply();
  }

  /** Kills the node and wipes its disk. The node stays down unless it joins again. */
  private destroy(node: NodeId): void {
    if (this.isGone(node)) return;
    this.absent.set(node, { kind: "wipe", node });
    this.noteWipe(node);
    this.apply();
  }

  private isGone(node: NodeId): boolean {
    return this.absent.get(node)?.kind === "wipe";
  }

  /**
   * Restarts a destroyed node whose removal has failed, unless another pending change will remove
   * it.
   */
  private bringBack(node: NodeId): void {
    if (this.isGone(node) && !this.orders.isBeingRemoved(node)) this.run(node);
  }

  private end(fault: LiveFault): void {
    if (!this.active.delete(fault)) return;
    this.options.onFault(fault, false);
    if (fault.kind === "unmount") this.noteWipe(fault.node, fault.atMs);
    this.apply();
  }

  private restartCrashed({ node: { id, state, exit } }: NodeChange): void {
    if (state !== "crashed" || exit === null) return;
    const lastLine = exit.stderrTail.trimEnd().split("\n").at(-1);
    const how = exit.signal ?? `code ${exit.code}`;
    this.crashes.push(`${id} ended by itself with ${how}: ${lastLine}`);
    this.apply({ kind: "restart", node: id });
  }

  /**
   * Applies the active faults, plus any `instant` faults, which end as soon as they begin. Never
   * rejects: an error goes to `failure`.
   */
  private apply(...instant: ProcessFault[]): Promise<void> {
    // The cast is safe, as changes of the membership never become active faults.
    const faults = [...this.active, ...this.absent.values(), ...instant] as ProcessFault[];
    this.options.clientLinks.set(linksIn(faults));
    return this.applier.set(faults).catch(this.failed.reject);
  }
}
