/**
 * The clients of a run. Each one draws its operations in sequence, keeps the last context of each
 * key, and records its operations with their outcomes in the history.
 */
import { mayServeElsewhere } from "../../dynamo/types/errors.ts";
import { pick } from "../../dynamo/types/random.ts";
import { SeededRandom } from "../../random/seeded.ts";
import { isStopped } from "../../faults/fault_traits.ts";
import { US_PER_MS, usOf } from "../../faults/link_rules.ts";
import type { Scenario } from "../scenario/scenario.ts";
import type { World } from "../world/world.ts";
import type { History, Operation } from "./history.ts";
import type { Knowledge } from "./requests.ts";
import type { Act, ScriptedOperation } from "./workload_plan.ts";
import { ZoneLatency } from "../../random/zone_latency.ts";
import { type Recurrence, recurrencesOf, singleFaults } from "../../faults/recurrence.ts";
import { Demand } from "./demand.ts";

/** The next operation of a client. */
export type PlannedOperation = Omit<ScriptedOperation, "atUs" | "client"> & {
  readonly repeats?: number;
};

/** The failure reasons that mean that an operation got no answer from its node. */
const UNANSWERED = ["refused", "reset", "no answer"];

/** The number of preload puts that are in progress at once. */
export const PRELOADS_AT_ONCE = 16;

interface Client {
  readonly random: SeededRandom;
  /**
   * The generator for draws that depend on an answer, such as the node for a failover. With it, two
   * runs with one seed send the same keys even if their answers differ. Only a scenario with
   * `randomPhases` has it, so that every other scenario keeps its trace.
   */
  readonly reactions: SeededRandom | undefined;
  readonly home: string;
  readonly knows: Map<string, Knowledge>;
}

export class Clients {
  private clients: Client[] = [];
  /**
   * The contexts that operations have returned, keyed by `nameOf`. A scripted operation of any
   * client can send one by naming it in `contextOf`.
   */
  private returned = new Map<string, Knowledge>();
  /** The names of the operations that some `contextOf` in the script refers to. */
  private readonly named: ReadonlySet<string>;
  /** The source of a mixed workload's operations; null if the workload is a script. */
  private demand: Demand | null;
  private toPreload: string[];
  private readonly recurrences: readonly Recurrence[];
  /** The nodes from which the routings `any` and `nearest` choose. */
  private readonly entries: Scenario["nodes"];

  constructor(private readonly scenario: Scenario) {
    const { workload, seed, nodes } = scenario;
    this.demand = workload.kind === "mix" ? new Demand(workload) : null;
    this.toPreload = this.demand?.keysToPreload().reverse() ?? [];
    const script = workload.kind === "script" ? workload.operations : [];
    this.named = new Set(
      script.flatMap(({ key, contextOf }) => contextOf === undefined ? [] : nameOf(key, contextOf)),
    );
    this.recurrences = recurrencesOf(scenario);
    this.entries = this.demand?.workload.routing === "nearest" ? nearestNodes(scenario) : nodes;
    const root = SeededRandom.from(seed);
    for (let index = 0; index < workload.clients; index++) {
      const random = root.child(`client ${index}`);
      const home = pick(random, nodes).id;
      const reactions = scenario.randomPhases && root.child(`reactions ${index}`);
      this.clients.push({ random, reactions, home, knows: new Map() });
    }
  }

  clone(): Clients {
    const copy = new Clients(this.scenario);
    copy.clients = this.clients.map((client) => ({
      ...client,
      random: client.random.clone(),
      reactions: client.reactions?.clone(),
      knows: new Map(client.knows),
    }));
    copy.returned = new Map(this.returned);
    copy.demand = this.demand?.clone() ?? null;
    copy.toPreload = [...this.toPreload];
    return copy;
  }

  get isOpenLoop(): boolean {
    return this.demand?.workload.openLoop === true;
  }

  /** Returns the next put of the preload, or null when all have begun. */
  preload(world: Pick<World, "ring">, nowUs: number): PlannedOperation | null {
    const key = this.toPreload.pop();
    return key === undefined ? null : this.routed(world, 0, nowUs, "put", key);
  }

  /**
   * Starts the load once the preload is over. Tells the history from when to measure, and returns
   * the time at which the load begins.
   */
  beginLoad(history: History, nowUs: number): number {
    const atUs = this.mix.begin(nowUs);
    history.measuredFrom = atUs + usOf(this.mix.workload.warmUpMs ?? 0);
    return atUs;
  }

  /** True if the mixed workload has time and at least this many operations left. */
  hasRoomFor(operations: number, history: History, nowUs: number): boolean {
    const { isExhausted, endUs, workload } = this.mix;
    return !isExhausted && nowUs < endUs && history.measured + operations <= workload.operations;
  }

  /**
   * Draws a client's next operation in a mixed workload. `world` may be a simulated or a real
   * cluster.
   */
  draw(
    world: Pick<World, "ring">,
    index: number,
    nowUs: number,
    mayUpdate = true,
  ): PlannedOperation {
    const { act, key } = this.mix.next(this.client(index).random);
    const planned = this.routed(
      world,
      index,
      nowUs,
      act === "update" && !mayUpdate ? "get" : act,
      key,
    );
    // Under YCSB's rules an update always sends its put, because YCSB ignores the outcome of a
    // read-modify-write's read.
    const putsAnyway = planned.act === "update" && this.mix.workload.coreWorkload;
    return putsAnyway ? { ...planned, putsAnyway } : planned;
  }

  /**
   * Passes a client's turn. Call this in place of {@link draw} if the workload has no room for
   * another operation.
   */
  skip(): void {
    this.mix.skip();
  }

  /**
   * Notes that an operation has ended and will not fail over. If it inserted a new key, that key
   * can then be chosen.
   */
  ended({ key }: Operation): void {
    this.demand?.ended(key);
  }

  /** Returns a get that reads this put back at once, or null if no such get is drawn. */
  readBack(world: Pick<World, "ring">, ended: Operation): PlannedOperation | null {
    const { workload } = this.scenario;
    const { client, kind, outcome, key, endedAt } = ended;
    if (workload.kind !== "mix" || !workload.readBack || kind !== "put" || outcome !== "ok") {
      return null;
    }
    const random = this.reactionsOf(client);
    const isDue = random.float() < workload.readBack;
    return isDue ? this.routed(world, client, endedAt, "get", key, random) : null;
  }

  private reactionsOf(index: number): SeededRandom {
    const { reactions, random } = this.client(index);
    return reactions ?? random;
  }

  private routed(
    world: Pick<World, "ring">,
    index: number,
    nowUs: number,
    act: Act,
    key: string,
    random: SeededRandom = this.client(index).random,
  ): PlannedOperation {
    const { routing, options: choices } = this.mix.workload;
    const { home } = this.client(index);
    const options = pick(random, choices);
    let node: string;
    if (routing === "sticky") node = home;
    else if (routing === "any" || routing === "nearest") node = pick(random, this.entries).id;
    else if (routing === "balancer") node = pick(random, this.running(world, nowUs));
    else node = pick(random, world.ring.primariesOfKey(key));
    return { act, key, node, options };
  }

  /**
   * Returns the members of the ring that no fault has stopped, or all members if every one is
   * stopped.
   */
  private running({ ring }: Pick<World, "ring">, nowUs: number): readonly string[] {
    const members = ring.state.members.map(({ id }) => id);
    const nowMs = nowUs / US_PER_MS;
    const faults = singleFaults(this.scenario).concat(
      ...this.recurrences.map((each) => each.activeAt(nowMs)),
    );
    const named = new Set(faults.map((fault) => "node" in fault && fault.node));
    const running = members.filter((id) => !named.has(id) || !isStopped(faults, id, nowMs));
    return running.length > 0 ? running : members;
  }

  /**
   * Returns the same request addressed to another node, if the client fails over after this
   * outcome. Otherwise returns null.
   */
  failOver(ended: Operation, planned: PlannedOperation, history: History): PlannedOperation | null {
    const { workload, nodes } = this.scenario;
    // Only a definite failure is repeated. A write that may have arrived is indeterminate, and
    // repeating it could leave two versions.
    if (workload.kind !== "mix" || !workload.failover || ended.outcome !== "failed") return null;
    const reason = ended.reason ?? "";
    if (!UNANSWERED.includes(reason) && !mayServeElsewhere(ended.kind === "get", reason)) {
      return null;
    }
    const tried = history.attemptsOf(ended).map(({ node }) => node);
    const others = nodes.filter(({ id }) => !tried.includes(id));
    if (others.length === 0) return null;
    return {
      ...planned,
      node: pick(this.reactionsOf(ended.client), others).id,
      repeats: ended.id,
    };
  }

  /**
   * Returns the time at which a closed-loop client continues after this operation. That is normally
   * its end. But a dead node can refuse again and again without time passing. A warm-up or a
   * timed load would then never end, and one unlucky moment of recurring faults could use up
   * the load. In those cases the client waits 1 ms.
   */
  readyAfter({ startedAt, endedAt, outcome }: Operation, history: History): number {
    const needsTime = endedAt < history.measuredFrom ||
      (outcome !== "ok" && (this.recurrences.length > 0 || "forMs" in this.scenario.workload));
    return endedAt + (needsTime && startedAt === endedAt ? US_PER_MS : 0);
  }

  /** Returns the client's next pause. No pause lasts beyond the end of a timed load. */
  thinkUs(index: number, nowUs: number): number {
    const pauseUs = this.mix.pauseUs(this.client(index).random, nowUs);
    return Math.min(pauseUs, Math.max(0, this.mix.endUs - nowUs));
  }

  /**
   * Returns the client whose contexts this client uses: itself, or client 0 if contexts are shared.
   */
  keeperOf(index: number): number {
    return this.scenario.workload.sharedContexts ? 0 : index;
  }

  knowledge(
    index: number,
    { key, contextOf }: Pick<PlannedOperation, "key" | "contextOf">,
  ): Knowledge | undefined {
    if (contextOf === undefined) return this.client(this.keeperOf(index)).knows.get(key);
    return this.returned.get(nameOf(key, contextOf));
  }

  get allKnowledge(): readonly ReadonlyMap<string, Knowledge>[] {
    return this.clients.map(({ knows }) => knows);
  }

  learn({ client, key, startedAt }: Operation, knowledge: Knowledge, isRecorded: boolean): void {
    if (!isRecorded) this.client(this.keeperOf(client)).knows.set(key, knowledge);
    // Every context of a user's program is kept, because a later operation of the program may refer
    // to any of them.
    if (isRecorded || (this.named.size > 0 && this.named.has(nameOf(key, startedAt)))) {
      this.returned.set(nameOf(key, startedAt), knowledge);
    }
  }

  private get mix(): Demand {
    if (this.demand === null) throw new Error("Only a mixed workload has random operations");
    return this.demand;
  }

  private client(index: number): Client {
    return this.clients[index] as Client;
  }
}

function nameOf(key: string, startedAt: number): string {
  return `${startedAt} ${key}`;
}

function nearestNodes({ nodes, network, workload }: Scenario): Scenario["nodes"] {
  const zones = new ZoneLatency(network.zones);
  const distances = nodes.map(({ zone }) => zones.between(workload.zone, zone)?.mean() ?? 0);
  const nearestMs = Math.min(...distances);
  return nodes.filter((_, i) => distances[i] === nearestMs);
}
