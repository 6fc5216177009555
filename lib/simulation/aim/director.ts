/**
 * Plays a plot on a running simulation. The director watches the run, gives each step its time and
 * nodes, and adds the step to the scenario as plain faults and operations. It adds no event of its
 * own, so the scenario repeats the run exactly.
 */
import { pick, shuffled } from "../../dynamo/types/random.ts";
import type { SeededRandom } from "../../random/seeded.ts";
import type { Fault, FaultKind, HoldFault } from "../../faults/faults.ts";
import { readFault } from "../../faults/read_fault.ts";
import { US_PER_MS, usOf } from "../../faults/link_rules.ts";
import { Run, type RunOptions } from "../run.ts";
import { Fields } from "../../config/fields.ts";
import type { Scenario } from "../scenario/scenario.ts";
import type { Act, ScriptedOperation } from "../workload/workload_plan.ts";
import { type ClientBehaviour, faultsAt, listsAt, requestsAt, type Span } from "./acts.ts";
import { FAMILIES } from "./grammar.ts";
import { Holder } from "./holder.ts";
import { Mishaps } from "./mishaps.ts";
import { signOf } from "./moments.ts";
import type { Disruption, Step } from "./plot.ts";
import { nodesIn, type Scene } from "./roles.ts";
import { chance, integer } from "../scenario/swarm_faults.ts";
import type { Tracer } from "../world/tracer.ts";
import { isWrite } from "../workload/history.ts";

type Moment = Pick<Scene, "sender" | "receiver">;

/** The share of the runs whose clients also list keys. */
const LISTING_SHARE = 0.4;

export class Director {
  readonly run: Run;
  private readonly holder: Holder;
  private mishaps: Mishaps | null = null;
  private readonly faults: Fault[] = [];
  private readonly operations: ScriptedOperation[] = [];
  /** The node that has lost data most recently. */
  private lastLoser: string | undefined;
  private hasWritten = false;
  /** The generator from which listings are drawn; null if this run's clients list no keys. */
  private readonly listing: SeededRandom | null;

  /**
   * `given` supplies the cluster and the duration. Its faults and operations are replaced by those
   * of the plot.
   */
  constructor(
    given: Scenario,
    private readonly behaviour: ClientBehaviour,
    private readonly random: SeededRandom,
    options?: RunOptions,
  ) {
    const listing = random.child("listing");
    this.listing = chance(listing, LISTING_SHARE) ? listing : null;
    const { faults, operations } = this;
    const { valueBytes, graceMs } = given.workload;
    const { clients } = behaviour;
    const workload = { kind: "script", clients, valueBytes, graceMs, operations } as const;
    this.run = Run.start({ ...given, workload, faults, endWhenIdle: false }, options);
    this.holder = new Holder(
      this.run.simulation,
      [...behaviour.keys.keys()],
      this,
      random.child("holds"),
    );
  }

  /** Adds mishaps to the rest of the run. `kinds` lists the kinds of faults that may occur. */
  allowMishaps(kinds: readonly FaultKind[]): void {
    const keys = [...this.behaviour.keys.keys()];
    this.mishaps = new Mishaps(kinds, keys, this, this.random.child("mishaps"));
  }

  play(round: readonly Step[]): void {
    const { run, behaviour, random } = this;
    const { simulation: world, driver: { history } } = run;
    const key = pick(random, [...behaviour.keys.keys()]);
    const hit: string[] = [];
    for (const step of round) {
      const moment = this.waitFor(step);
      if (run.isDone) return;
      const write = history.operations
        .findLast((each) => each.key === key && isWrite(each) && each.outcome === "ok");
      const candidates = shuffled(
        random,
        nodesIn(step.role, { world, key, write, hit, ...moment }),
      );
      const atUs = Math.max(world.now + 1, moment === null ? step.dueMs * US_PER_MS : 0);
      const forUs = Math.max(0, Math.min(step.forMs * US_PER_MS, step.endMs * US_PER_MS - atUs));
      if (step.does === "reads" || step.does === "writes") {
        this.request(step.does, candidates.slice(0, step.nodes), { atUs, forUs });
      } else if (step.holds !== undefined) this.holder.open({ atUs, forUs }, step.holds);
      else {
        // Nodes that this round has not hit yet are preferred, because faults on one node mostly
        // hide each other. But a node that has recovered once keeps state from that, so it is often
        // chosen to lose its disk again.
        const isLoss = FAMILIES.losses.includes(step.does);
        const favourite = isLoss && chance(random, 0.6) ? this.lastLoser : undefined;
        const rank = (id: string): number => {
          if (hit.includes(id)) return 2;
          return id === favourite ? 0 : 1;
        };
        const nodes = candidates.toSorted((a, b) => rank(a) - rank(b)).slice(0, step.nodes);
        if (isLoss) this.lastLoser = nodes[0];
        for (const node of nodes) {
          this.disrupt(step.does, node, { atUs, forUs });
          for (const does of step.onReturn ?? []) this.disruptOnReturn(does, node, atUs + forUs);
        }
        hit.push(...nodes);
      }
      this.runUntil(atUs + 1);
    }
  }

  /**
   * Runs on until the last holds have reached their milestones. After that, the scenario lists all
   * faults and operations.
   */
  finish(): void {
    this.runUntil(usOf(this.run.scenario.durationMs), () => !this.holder.isWatching);
  }

  /**
   * Runs until the step's cue occurs, and returns the nodes involved in it. Returns null if the
   * step becomes due first.
   */
  private waitFor({ cue, dueMs }: Step): Moment | null {
    const signs = new Set<string>(cue?.signs);
    const moments: Moment[] = [];
    const watch: Tracer["stepped"] = (sender, _event, effects) => {
      const sign = effects.find((effect) => signs.has(signOf(effect)));
      if (sign === undefined) return;
      moments.push({ sender, receiver: sign.kind === "call" ? sign.to : undefined });
    };
    const awaited = (): Moment | null => moments[(cue?.nth ?? 1) - 1] ?? null;
    this.runUntil(dueMs * US_PER_MS, () => awaited() !== null, cue && watch);
    return awaited();
  }

  private runUntil(atUs: number, isTime = () => false, watch?: Tracer["stepped"]): void {
    const { run, holder, mishaps } = this;
    // A tracer slows every step down, so one is set only while it is needed.
    run.simulation.tracer = watch === undefined && !holder.isWatching && mishaps === null ? null : {
      stepped: (node, event, effects, at) => {
        watch?.(node, event, effects, at);
        holder.stepped(node, event, effects);
        mishaps?.stepped(node, effects, at);
      },
    };
    while (!run.isDone && !isTime() && (run.simulation.nextAt ?? Infinity) < atUs) run.step();
    run.simulation.tracer = null;
  }

  private request(does: "reads" | "writes", nodes: readonly string[], span: Span): void {
    const { behaviour, random, listing } = this;
    const lists = listing === null ? [] : listsAt(nodes, span, behaviour, listing);
    for (const operation of [...lists, ...requestsAt(nodes, does, span, behaviour, random)]) {
      if (does === "reads" || this.mayWrite(operation.key)) this.schedule(operation);
    }
    if (does === "writes") this.hasWritten = true;
  }

  private mayWrite(key: string): boolean {
    const isArchived = this.hasWritten && this.behaviour.keys.get(key)?.isArchived === true;
    return !isArchived && !this.holder.awaitsReaping(key);
  }

  /**
   * Disrupts a node that has just come back on another disk, and sends it reads meanwhile. A kill
   * is delayed until the node has begun to recover.
   */
  private disruptOnReturn(does: Disruption, node: string, atUs: number): void {
    const forUs = integer(this.random, 100, 700) * US_PER_MS;
    const span = { atUs: does === "kill" ? atUs + forUs : atUs, forUs };
    this.disrupt(does, node, does === "kill" ? { ...span, forUs: 0 } : span);
    this.request("reads", [node], span);
  }

  disrupt(does: Disruption, node: string, span: Span): void {
    for (const drawn of faultsAt(node, does, span, this.run.scenario, this.random)) this.add(drawn);
  }

  add<F extends Fault>(drawn: F): F {
    const { simulation } = this.run;
    // The fault is parsed as if it came from a file, because the trace hash depends on the order of
    // its fields.
    const fault = readFault(new Fields(drawn.kind, drawn), simulation.machines.map(({ id }) => id));
    this.faults.push(fault);
    simulation.scheduleFault(fault, this.faults.length - 1);
    return fault as F;
  }

  /** Ends an active hold sooner than planned, in the run and in its scenario. */
  release(fault: HoldFault, atUs: number): void {
    const { simulation } = this.run;
    const [act] = [...simulation.faults.active].find(([, each]) => each === fault) ?? [];
    if (act === undefined) return;
    simulation.releaseAt(atUs, act);
    const forMs = (atUs - usOf(fault.atMs)) / US_PER_MS;
    this.faults[this.faults.indexOf(fault)] = { ...fault, forMs };
    this.mishaps?.onLate(fault, atUs);
  }

  /** Schedules one request for the key at the node: usually a write, if the key may be written. */
  touch(key: string, node: string, atUs: number): void {
    const { writes = [] } = this.behaviour.keys.get(key) ?? {};
    this.ask(pick<Act>(this.random, ["get", ...this.mayWrite(key) ? writes : []]), key, atUs, node);
  }

  /** Schedules one request for the key, by default at a random member. */
  ask(act: Act, key: string, atUs: number, node = pick(this.random, this.members)): void {
    const { options = {} } = this.behaviour.keys.get(key) ?? {};
    this.schedule({ atUs, client: 0, act, key, node, options });
  }

  /** Schedules reads or writes of many keys at random members. */
  burst(does: "reads" | "writes", span: Span): void {
    this.request(does, this.members, span);
  }

  /** Schedules a brief fault of this kind on the node. A `join` is applied to a spare instead. */
  provoke(disrupt: FaultKind, node: string, atUs: number): void {
    const { id: spare } = pick(this.random, this.run.scenario.spares);
    this.disrupt(disrupt, disrupt === "join" ? spare : node, { atUs, forUs: 0 });
  }

  private get members(): readonly string[] {
    return nodesIn("member", { world: this.run.simulation, key: "", write: undefined, hit: [] });
  }

  private schedule(operation: ScriptedOperation): void {
    this.operations.push(operation);
    this.run.simulation.scheduleRequest(operation.atUs, this.operations.length - 1);
  }
}
