/**
 * A simulated cluster for experiments. Clients are generators that send requests, wait and
 * continue. Virtual time passes only at `yield*`.
 *
 *     function* client(): Steps<void> {
 *       const written = yield* cluster.put(node, key, value);
 *       yield* cluster.sleep(10);
 *       const read = yield* cluster.get(node, key);
 *     }
 */
import { makeInitialRing } from "../../dynamo/ring/initial_ring.ts";
import type {
  ClientRequest,
  ReplicaTrace,
  RequestOptions,
} from "../../dynamo/types/client_messages.ts";
import { type ClusterConfig, clusterConfig } from "../../dynamo/types/config.ts";
import type { StoredRecord } from "../../dynamo/types/records.ts";
import type { Dot } from "../../dynamo/versions/clock.ts";
import type { CausalContext } from "../../dynamo/versions/versions.ts";
import { parseDistribution, parseLegs } from "../../random/latency.ts";
import { SeededRandom } from "../../random/seeded.ts";
import type { Capacity } from "../../simulation/world/capacity.ts";
import { FIRST_DATA_ID } from "../../simulation/world/disk.ts";
import type { FaultHook } from "../../simulation/world/fault_hook.ts";
import { Simulation } from "../../simulation/world/simulation.ts";
import type { ClientOutcome } from "../../simulation/world/tasks.ts";
import type { Driver, Witness } from "../../simulation/world/world.ts";

/** The event that a suspended client waits for: the answer to a request, or the end of a pause. */
type Wait =
  | { readonly kind: "answer"; readonly node: number; readonly request: ClientRequest }
  | { readonly kind: "sleep"; readonly us: number };
/**
 * The code of a simulated client, as a generator. It yields whenever it waits, and returns a `T`.
 */
export type Steps<T> = Generator<Wait, T, unknown>;

export interface SimulatedClusterPlan {
  readonly nodes: number;
  /**
   * The number of extra machines that are switched off and may join later. Their ids follow those
   * of the nodes.
   */
  readonly spares?: number;
  /** The zone of each node, in the order of their ids. */
  readonly zones?: readonly string[];
  readonly config: Partial<ClusterConfig>;
  readonly seed: number;
  /**
   * The latency spec of messages between nodes. It may give the legs W, A, R, S and `other`
   * separately.
   */
  readonly latency: string;
  /** The distribution of the one-way latency between a client and a node, in ms. */
  readonly clientLatency?: string;
  /**
   * The distributions of the time that a disk takes to load and to store, in ms. By default both
   * are 0, as in the WARS model.
   */
  readonly disk?: { readonly load: string; readonly store: string };
  /** The processing capacity of each node. If absent, a node handles events in no time. */
  readonly capacity?: Capacity;
  /**
   * A hook that injects a deliberate bug into every node, to test that the experiment notices it.
   */
  readonly hook?: FaultHook | undefined;
}

/**
 * The default settings, which switch off sloppy quorums, hinted handoff, read repair, gossip and
 * anti-entropy. An experiment turns on what it studies. The scrub and reaping keep their usual
 * intervals.
 */
const QUIET: Partial<ClusterConfig> = {
  sloppy: false,
  hintedHandoff: false,
  readRepair: false,
  gossipIntervalMs: 0,
  antiEntropyIntervalMs: 0,
};

export interface SimulatedRead {
  readonly outcome: "ok" | "failed";
  readonly tookMs: number;
  /** The siblings' values in base64. */
  readonly values: readonly string[];
  /** The siblings' dots. */
  readonly dots: readonly Dot[];
  readonly context: CausalContext | null;
  readonly replicas: readonly ReplicaTrace[];
  readonly fastest: string | undefined;
  readonly reason?: string;
}

export interface SimulatedWrite {
  readonly outcome: "ok" | "failed" | "indeterminate";
  readonly tookMs: number;
  readonly context: CausalContext | null;
  /** The node that coordinated the write, or null if the write was not acknowledged. */
  readonly coordinator: string | null;
  readonly reason?: string;
}

interface PutOptions extends RequestOptions {
  readonly context?: CausalContext | null;
  readonly fastest?: string;
}

const US_PER_MS = 1_000;

export class SimulatedCluster {
  readonly simulation: Simulation;
  readonly config: ClusterConfig;
  private readonly driver: StepsDriver;
  readonly ids: readonly string[];

  /** Throws `ConfigError` or `SpecError` for an invalid plan. */
  constructor(plan: SimulatedClusterPlan) {
    this.config = clusterConfig({ ...QUIET, cluster: "experiment", ...plan.config });
    this.ids = Array.from({ length: plan.nodes }, (_, i) => `n${i + 1}`);
    const placed = this.ids.map((id, i) => {
      const zone = plan.zones?.[i];
      return { id, weight: 1, ...(zone === undefined ? {} : { zone }) };
    });
    const members = placed.map((member) => ({
      ...member,
      url: `sim://${member.id}`,
      dataId: FIRST_DATA_ID,
    }));
    const ring = makeInitialRing(
      placed,
      this.config,
      SeededRandom.from(plan.seed).child("founding"),
    );
    this.driver = new StepsDriver();
    const { load, store } = plan.disk ?? { load: "0", store: "0" };
    this.simulation = new Simulation({
      initialConfig: { config: this.config, members, ring },
      spares: Array.from({ length: plan.spares ?? 0 }, (_, i) => {
        const id = `n${plan.nodes + i + 1}`;
        return { id, weight: 1, url: `sim://${id}` };
      }),
      seed: plan.seed,
      latency: parseLegs(plan.latency),
      clientLatency: parseDistribution(plan.clientLatency ?? "0"),
      disk: { load: parseDistribution(load), store: parseDistribution(store) },
      capacity: plan.capacity,
      ...plan.hook && { hook: plan.hook },
      json: false,
      driver: this.driver,
    });
  }

  /** The virtual time since the start of the simulation. */
  get nowMs(): number {
    return this.simulation.now / US_PER_MS;
  }

  /** Returns the ids of the nodes that own the key. */
  primaries(key: string): readonly string[] {
    return this.simulation.ring.primariesOfKey(key);
  }

  /** Returns a random one of the nodes that own the key. */
  primary(key: string, random: { float(): number }): string {
    const all = this.primaries(key);
    return all[Math.floor(random.float() * all.length)] as string;
  }

  /** Returns the id of a random node, which may be down. Spares are never chosen. */
  anyNode(random: { float(): number }): string {
    return this.ids[Math.floor(random.float() * this.ids.length)] as string;
  }

  isUp(id: string): boolean {
    return this.simulation.machine(this.simulation.indexOf(id)).isUp;
  }

  /** Sets the listener that is called with every record that becomes durable on any node. */
  onCommit(listener: (node: string, key: string, record: StoredRecord) => void): void {
    this.driver.onCommit = (node, key, record) => listener(this.ids[node] as string, key, record);
  }

  // For clients -----------------------------------------------------------------------------------

  *sleep(ms: number): Steps<void> {
    yield { kind: "sleep", us: Math.max(0, Math.round(ms * US_PER_MS)) };
  }

  *get(node: string, key: string, options: RequestOptions = {}): Steps<SimulatedRead> {
    const startedMs = this.nowMs;
    const outcome = yield* this.ask(node, { method: "get", key, ...options });
    const tookMs = this.nowMs - startedMs;
    if (outcome.kind === "reply" && outcome.reply.status === "read") {
      const { siblings, context, replicas, answerers: [fastest] } = outcome.reply;
      const values = siblings.map((version) => version.value ?? "");
      const dots = siblings.map((version) => version.dot);
      return { outcome: "ok", tookMs, values, dots, context, replicas, fastest };
    }
    return {
      outcome: "failed",
      tookMs,
      values: [],
      dots: [],
      context: null,
      replicas: [],
      fastest: undefined,
      reason: reasonOf(outcome),
    };
  }

  *put(node: string, key: string, value: string, options: PutOptions = {}): Steps<SimulatedWrite> {
    const { context = null, ...rest } = options;
    const contentType = "text/plain";
    return yield* this.write(node, { method: "put", key, value, contentType, context, ...rest });
  }

  /**
   * Deletes a key. Without a context, the coordinator reads the key first and deletes the versions
   * that it finds.
   */
  *delete(node: string, key: string, options: PutOptions = {}): Steps<SimulatedWrite> {
    const { context = null, ...rest } = options;
    return yield* this.write(node, { method: "delete", key, context, ...rest });
  }

  private *write(node: string, request: ClientRequest): Steps<SimulatedWrite> {
    const startedMs = this.nowMs;
    const outcome = yield* this.ask(node, request);
    const tookMs = this.nowMs - startedMs;
    if (outcome.kind === "reply" && outcome.reply.status === "written") {
      const { context, coordinator } = outcome.reply;
      return { outcome: "ok", tookMs, context, coordinator };
    }
    const isDefinite = outcome.kind === "refused" ||
      (outcome.kind === "reply" && outcome.reply.status === "error" &&
        outcome.reply.error.definite);
    const reason = reasonOf(outcome);
    const ended = isDefinite ? "failed" as const : "indeterminate" as const;
    return { outcome: ended, tookMs, context: null, coordinator: null, reason };
  }

  private *ask(node: string, request: ClientRequest): Steps<ClientOutcome> {
    const outcome = yield { kind: "answer", node: this.simulation.indexOf(node), request };
    return outcome as ClientOutcome;
  }

  // Running ---------------------------------------------------------------------------------------

  /** Starts a client, which runs until its first wait. `run` lets it continue. */
  spawn(steps: Steps<void>): void {
    this.driver.spawn(this.simulation, steps);
  }

  /**
   * Runs until every client has ended. Throws when a client waits for something that never comes.
   */
  run(onStep?: () => void): void {
    for (let count = 0; this.driver.running > 0; count++) {
      if (!this.simulation.step()) {
        throw new Error("nothing is left to happen, but clients are still waiting");
      }
      if (onStep !== undefined && count % 100_000 === 0) onStep();
    }
  }

  /** Runs the simulation for `ms` of virtual time, whether or not the clients have ended. */
  runFor(ms: number): void {
    this.simulation.runUntil(this.simulation.now + Math.round(ms * US_PER_MS));
  }
}

function reasonOf(outcome: ClientOutcome): string {
  if (outcome.kind !== "reply") return outcome.kind;
  return outcome.reply.status === "error" ? outcome.reply.error.code : outcome.reply.status;
}

/** Drives the generator clients: it resumes each one when its answer arrives or its pause ends. */
class StepsDriver implements Driver {
  running = 0;
  onCommit: ((node: number, key: string, record: StoredRecord) => void) | null = null;
  readonly witness: Witness = {
    committed: (node, key, record) => this.onCommit?.(node, key, record),
  };
  private readonly waiting = new Map<number, Steps<void>>();
  private tokens = 0;

  begin(): void {}

  spawn(world: Simulation, steps: Steps<void>): void {
    this.running++;
    this.advance(world, steps, undefined);
  }

  woken(world: Simulation, token: number): void {
    this.resume(world, token, undefined);
  }

  answered(world: Simulation, token: number, outcome: ClientOutcome): void {
    this.resume(world, token, outcome);
  }

  clone(): never {
    throw new Error("Cannot clone a simulation whose clients are generators");
  }

  private resume(world: Simulation, token: number, value: unknown): void {
    const steps = this.waiting.get(token);
    if (steps === undefined) return;
    this.waiting.delete(token);
    this.advance(world, steps, value);
  }

  private advance(world: Simulation, steps: Steps<void>, value: unknown): void {
    const next = steps.next(value);
    if (next.done === true) {
      this.running--;
      return;
    }
    const token = ++this.tokens;
    this.waiting.set(token, steps);
    if (next.value.kind === "sleep") world.wakeAt(world.now + next.value.us, token);
    else world.ask(next.value.node, token, next.value.request);
  }
}
