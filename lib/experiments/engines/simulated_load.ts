/** Runs the clients of a load against a simulated cluster, in virtual time. */
import type { CausalContext } from "../../dynamo/versions/versions.ts";
import type { SeededRandom } from "../../random/seeded.ts";
import {
  clientStartMs,
  Load,
  type LoadOptions,
  type LoadRequest,
  Schedule,
} from "../workload/load.ts";
import type { RequestOutcome } from "../workload/tally.ts";
import { modified, textOfValue } from "../workload/values.ts";
import type {
  SimulatedCluster,
  SimulatedRead,
  SimulatedWrite,
  Steps,
} from "./simulated_cluster.ts";

interface SimulatedLoadOptions extends LoadOptions {
  /**
   * Chooses the node that gets a request for the key. Returns undefined if no node is available,
   * which fails the request.
   */
  readonly node: (key: string, random: SeededRandom) => string | undefined;
  readonly random: SeededRandom;
  /**
   * A session that carries the contexts from an earlier load. By default the clients start without
   * any contexts.
   */
  readonly session?: SimulatedSession;
  /**
   * Draws the time that an operation spends outside the cluster, such as the hops through a load
   * balancer.
   */
  readonly extraMs?: () => number;
  readonly onProgress?: (share: number) => void;
}

/** The number of progress reports in the course of one load. */
const REPORTS = 50;

/** Runs the load to its end, in virtual time. */
export function runSimulatedLoad(cluster: SimulatedCluster, options: SimulatedLoadOptions): Load {
  const load = spawnLoad(cluster, options);
  cluster.run();
  return load;
}

/** Starts the clients of a load without running them. `cluster.run` then runs them. */
export function spawnLoad(cluster: SimulatedCluster, options: SimulatedLoadOptions): Load {
  const { arrivals, random, rampUpMs } = options;
  const load = new Load(options, cluster.nowMs);
  const clients = new Clients(cluster, load, options);
  if (arrivals.kind === "open") cluster.spawn(clients.arrive(new Schedule(arrivals, options)));
  else {
    for (let i = 0; i < arrivals.concurrency; i++) {
      const startMs = clientStartMs(i, arrivals.concurrency, rampUpMs);
      cluster.spawn(clients.client(random.child(`client ${i}`), startMs, arrivals.thinkMs));
    }
  }
  return load;
}

class Clients {
  private readonly session: SimulatedSession;
  private reports = 0;

  constructor(
    private readonly cluster: SimulatedCluster,
    private readonly load: Load,
    private readonly options: SimulatedLoadOptions,
  ) {
    this.session = options.session ?? new SimulatedSession(cluster);
  }

  /**
   * Runs one client of a closed loop: it sends a request, waits for the answer, pauses, and
   * repeats.
   */
  *client(
    random: SeededRandom,
    startMs: number,
    thinkMs?: (random: SeededRandom) => number,
  ): Steps<void> {
    const { cluster, load } = this;
    if (startMs > 0) yield* cluster.sleep(startMs);
    for (;;) {
      const request = load.next(random, cluster.nowMs);
      if (request === null) return;
      yield* this.perform(request, random);
      if (thinkMs !== undefined) yield* cluster.sleep(thinkMs(random));
    }
  }

  /**
   * Starts the requests of an open loop at the times of a Poisson process. In virtual time, none of
   * them ever starts late.
   */
  *arrive(schedule: Schedule): Steps<void> {
    const { cluster, load, options: { random } } = this;
    const begunMs = cluster.nowMs;
    for (const offsetMs of schedule.starts(random.child("arrivals"))) {
      yield* cluster.sleep(begunMs + offsetMs - cluster.nowMs);
      const request = load.next(random, cluster.nowMs);
      if (request !== null) cluster.spawn(this.perform(request, random));
      if (load.isOver(cluster.nowMs)) return;
    }
  }

  private *perform(request: LoadRequest, random: SeededRandom): Steps<void> {
    const { cluster, load, options, session } = this;
    this.report();
    const node = options.node(request.key, random);
    const extraMs = options.extraMs?.() ?? 0;
    if (extraMs > 0) yield* cluster.sleep(extraMs);
    const outcome = node === undefined ? "failed" : yield* session.perform(node, request);
    load.note(request, outcome, cluster.nowMs);
  }

  private report(): void {
    const reports = Math.floor(REPORTS * this.load.sentShare);
    if (reports === this.reports) return;
    this.reports = reports;
    this.options.onProgress?.(this.load.sentShare);
  }
}

/**
 * Performs the operations of simulated clients, and remembers the latest context that was seen for
 * each key.
 */
export class SimulatedSession {
  private readonly contexts = new Map<string, CausalContext>();

  constructor(private readonly cluster: SimulatedCluster) {}

  *perform(node: string, { operation, key, value }: LoadRequest): Steps<RequestOutcome> {
    switch (operation) {
      case "get":
        return (yield* this.get(node, key)).outcome;
      case "put":
      case "insert": {
        // Without the latest context that was seen for the key, siblings would pile up.
        const context = this.contexts.get(key) ?? null;
        return (yield* this.put(node, key, value, context)).outcome;
      }
      case "read-modify-write":
        return yield* this.update(node, key, value);
    }
  }

  private *get(node: string, key: string): Steps<SimulatedRead> {
    const done = yield* this.cluster.get(node, key);
    if (done.context !== null) this.contexts.set(key, done.context);
    return done;
  }

  /**
   * Performs a read-modify-write: reads the key, merges its siblings into one value, and writes
   * that value with the read's context.
   */
  private *update(node: string, key: string, value: Uint8Array): Steps<RequestOutcome> {
    const read = yield* this.get(node, key);
    if (read.outcome !== "ok") return "failed";
    const values = read.values.map((base64) => atob(base64));
    const changed = new TextEncoder().encode(modified(values, textOfValue(value)));
    return (yield* this.put(node, key, changed, read.context)).outcome;
  }

  private *put(
    node: string,
    key: string,
    value: Uint8Array,
    context: CausalContext | null,
  ): Steps<SimulatedWrite> {
    const done = yield* this.cluster.put(node, key, value.toBase64(), { context });
    if (done.context !== null) this.contexts.set(key, done.context);
    return done;
  }
}
