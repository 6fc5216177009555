/**
 * The clients of a run. Each one draws its operations in sequence, keeps the last context of each
 * key, and records its operations with their outcomes in the history.
 */
import { mayServeElsewhere } from "../../dynamo/types/errors.ts";
import { pick } from "../../dynamo/types/random.ts";
import { type Distribution, parseDistribution } from "../../random/latency.ts";
import { type LoadCurve, parseCurve } from "../../random/load_curve.ts";
import { SeededRandom } from "../../random/seeded.ts";
import { isStopped } from "../faults/faults.ts";
import { US_PER_MS } from "../faults/link_rules.ts";
import type { Scenario } from "../scenario/scenario.ts";
import type { World } from "../world/world.ts";
import type { History, Operation } from "./history.ts";
import type { Knowledge } from "./requests.ts";
import { type Act, ACTS, type MixedWorkload, type ScriptedOperation } from "./workload_plan.ts";

/** The next operation of a client. */
export type PlannedOperation = Omit<ScriptedOperation, "atUs" | "client"> & {
  readonly repeats?: number;
};

/** The reasons of operations that got no answer from their node. */
const UNANSWERED = ["refused", "reset", "no answer"];

interface Client {
  readonly random: SeededRandom;
  readonly home: string;
  readonly knows: Map<string, Knowledge>;
}

export class Clients {
  private clients: Client[] = [];
  /** What recorded operations have returned, by their start. Any client may send it on. */
  private returned = new Map<number, Knowledge & { readonly key: string }>();
  /** Maps find a key faster if it is always the same string, not an equal one. */
  private readonly keyNames: string[] = [];
  private readonly think: Distribution;
  private readonly varying: { readonly curve: LoadCurve; readonly spanUs: number } | undefined;

  constructor(private readonly scenario: Scenario) {
    const { workload, seed, nodes } = scenario;
    this.think = parseDistribution(workload.kind === "mix" ? workload.think : "0");
    if (workload.kind === "mix" && workload.curve !== undefined && workload.curveMs !== undefined) {
      this.varying = { curve: parseCurve(workload.curve), spanUs: workload.curveMs * US_PER_MS };
    }
    const root = SeededRandom.from(seed);
    for (let index = 0; index < workload.clients; index++) {
      const random = root.child(`client ${index}`);
      const home = pick(random, nodes).id;
      this.clients.push({ random, home, knows: new Map() });
    }
  }

  clone(): Clients {
    const copy = new Clients(this.scenario);
    copy.clients = this.clients.map((client) => ({
      ...client,
      random: client.random.clone(),
      knows: new Map(client.knows),
    }));
    copy.returned = new Map(this.returned);
    return copy;
  }

  get isOpenLoop(): boolean {
    const { workload } = this.scenario;
    return workload.kind === "mix" && workload.openLoop === true;
  }

  /** The next random operation of a client of a mixed workload; `world` is simulated or real. */
  draw(world: Pick<World, "ring">, index: number, nowUs: number): PlannedOperation {
    const { workload } = this.scenario;
    if (workload.kind !== "mix") throw new Error("Only a mixed workload has random operations");
    const { random } = this.client(index);
    const act = drawAct(random, workload.acts);
    const number = random.uint32() % workload.keys;
    return this.routed(world, index, nowUs, act, this.keyNames[number] ??= `k${number}`);
  }

  /** The get that follows this operation at once; null if none does. */
  readBack(world: Pick<World, "ring">, ended: Operation): PlannedOperation | null {
    const { workload } = this.scenario;
    const { client, kind, outcome, key, endedAt } = ended;
    if (workload.kind !== "mix" || !workload.readBack || kind !== "put" || outcome !== "ok") {
      return null;
    }
    const isDue = this.client(client).random.float() < workload.readBack;
    return isDue ? this.routed(world, client, endedAt, "get", key) : null;
  }

  private routed(
    world: Pick<World, "ring">,
    index: number,
    nowUs: number,
    act: Act,
    key: string,
  ): PlannedOperation {
    const { routing, options: choices } = this.scenario.workload as MixedWorkload;
    const { random, home } = this.client(index);
    const options = pick(random, choices);
    const node = routing === "sticky"
      ? home
      : routing === "any"
      ? pick(random, this.scenario.nodes).id
      : routing === "balancer"
      ? pick(random, this.running(world, nowUs))
      : pick(random, world.ring.primariesOfKey(key));
    return { act, key, node, options };
  }

  /** The members of the ring that run; all of them if none does. */
  private running({ ring }: Pick<World, "ring">, nowUs: number): readonly string[] {
    const members = ring.state.members.map(({ id }) => id);
    const running = members.filter((id) => !isStopped(this.scenario.faults, id, nowUs / US_PER_MS));
    return running.length > 0 ? running : members;
  }

  /** The request for another node, if the client fails over after this end; otherwise null. */
  failOver(ended: Operation, planned: PlannedOperation, history: History): PlannedOperation | null {
    const { workload, nodes } = this.scenario;
    // A write that may have arrived is indeterminate, and would leave two versions if it were repeated.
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
      node: pick(this.client(ended.client).random, others).id,
      repeats: ended.id,
    };
  }

  /** A pause passes as fast as the curve is high, so a rise also reaches clients that wait. */
  thinkUs(index: number, nowUs: number): number {
    const us = this.think.sample(this.client(index).random) * US_PER_MS;
    if (this.varying === undefined) return Math.round(us);
    const { curve, spanUs } = this.varying;
    const endUs = spanUs * curve.positionOf(curve.areaTo(nowUs / spanUs) + us / spanUs);
    return Math.max(0, Math.round(endUs - nowUs));
  }

  knowledge(
    index: number,
    { key, contextOf }: Pick<PlannedOperation, "key" | "contextOf">,
  ): Knowledge | undefined {
    if (contextOf === undefined) return this.client(index).knows.get(key);
    const known = this.returned.get(contextOf);
    return known?.key === key ? known : undefined;
  }

  get allKnowledge(): readonly ReadonlyMap<string, Knowledge>[] {
    return this.clients.map(({ knows }) => knows);
  }

  learn({ client, key, startedAt }: Operation, knowledge: Knowledge, isRecorded: boolean): void {
    if (isRecorded) this.returned.set(startedAt, { ...knowledge, key });
    else this.client(client).knows.set(key, knowledge);
  }

  private client(index: number): Client {
    return this.clients[index] as Client;
  }
}

function drawAct(random: SeededRandom, weights: Readonly<Record<Act, number>>): Act {
  const total = ACTS.reduce((sum, act) => sum + weights[act], 0);
  let left = random.float() * total;
  for (const act of ACTS) {
    left -= weights[act];
    if (left < 0) return act;
  }
  return "get";
}
