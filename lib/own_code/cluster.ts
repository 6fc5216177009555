/** The `Cluster` object that `simulate` and `fuzz` pass to the user's function. */
import { routerOf } from "../client/ambient.ts";
import {
  clientOn,
  type ClientOptions,
  type DynamoClient,
  type WithResolver,
} from "../client/client.ts";
import { type Counters, newCounters } from "../dynamo/counters.ts";
import { SeededRandom } from "../random/seeded.ts";
import { DURATION_MS_MAX, type Fault } from "../faults/faults.ts";
import type { Machine } from "../simulation/world/machine.ts";
import { isInFlight } from "../simulation/world/tasks.ts";
import { formatSpan } from "../text/format.ts";
import type { Untimed } from "./live_run.ts";
import type { ApplicationProcess } from "./processes/application_process.ts";
import { isCrash } from "./processes/fault_schedule.ts";
import { processId, processOf } from "./processes/process_faults.ts";
import type { Processes } from "./processes/processes.ts";
import { IN_DOUBT, membersOf, whyNotServing, whyUnsettled } from "./settling.ts";
import { SimulatedHost, urlOf } from "./simulated_host.ts";
import type { Sandbox } from "./sandbox.ts";
import { recordCondition } from "./verdict/conditions.ts";

type SimulatedClientOptions = Partial<Omit<ClientOptions, "fetch" | "ca">>;

/** A simulated cluster that runs in virtual time. Its nodes have the ids `n1`, `n2`, and so on. */
export interface Cluster {
  /** The ids of the cluster's members. A node that is leaving is not listed. */
  readonly nodes: string[];
  /** The members' URLs. HTTP clients reach them after `import "dynamo-simulator/globals"`. */
  readonly urls: string[];
  /** The virtual time since the start of the run, in milliseconds. */
  readonly nowMs: number;
  /** Creates a client. The option `nodes` takes node ids, and defaults to all current members. */
  client(options: SimulatedClientOptions & WithResolver): DynamoClient<"resolve">;
  client(options?: SimulatedClientOptions): DynamoClient;
  /**
   * Runs a part of your application as a simulated process, which can crash, pause and restart. The
   * process owns all timers, requests and servers that `start` creates. `start` is called at once,
   * and again after each crash. Requires `import "dynamo-simulator/globals"`.
   */
  process<T>(name: string, start: () => T, options?: ProcessOptions): Process<Awaited<T>>;
  /**
   * Calls `cleanUp` when the calling process crashes or exits, or at the latest when the run ends.
   * Use it to reset state that a module keeps, such as a scheduler's list of tasks. `cleanUp`
   * cannot send anything, and its timers never fire.
   */
  onEnd(cleanUp: () => unknown): void;
  /** Refuses the process's requests to `nodes` (default: all nodes) until `heal` or `settle`. */
  cutOff(name: string, nodes?: readonly string[]): void;
  /** Freezes a node or a process for `ms`, or until `heal` or `settle`. Its clocks keep running. */
  pause(id: string, ms?: number): void;
  /** Sets a process's clock `ms` ahead of the true time, or behind it if `ms` is negative. */
  skewClock(name: string, ms: number): void;
  /**
   * Splits the network so that all messages between the groups are refused. This replaces any
   * earlier call's partition. Nodes that are not named form one more group. Clients reach every
   * group.
   */
  partition(...groups: readonly (readonly string[])[]): void;
  /**
   * Ends all faults, except crashes that you caused with `crash` and the skewed clocks of
   * processes. Once your function has sent a request, this also stops `fuzz` from drawing more
   * faults.
   */
  heal(): void;
  /** Crashes a node or a process, which stays down until `restart` or `settle`. Disks are kept. */
  crash(id: string): void;
  /** Like `crash`, but as with `startCluster`, the node's `restart` then waits until it serves. */
  kill(id: string): Promise<void>;
  /** Starts a crashed node or process again. If it is running, it is crashed first. */
  restart(id: string): Promise<void>;
  /** Adds a node, and resolves with its id once it is a member. Data moves in the background. */
  join(): Promise<string>;
  /** Resolves when the node has begun to hand over its data. It shuts down when that is done. */
  leave(id: string): Promise<void>;
  /**
   * Ends all faults except the skewed clocks of processes, and resolves when all nodes are up, no
   * data is moving and all replicas are equal. If ranges are still in doubt by then, `settle`
   * accepts their loss. Like `heal`, it stops `fuzz` from drawing more faults.
   */
  settle(): Promise<void>;
  /** Resolves after `ms` of virtual time. */
  sleep(ms: number): Promise<void>;
  /** Returns a number like `Math.random`, but the run's seed determines it. */
  random(): number;
  /**
   * Records whether the test has reached a case that it is meant to check. `fuzz` fails if the
   * condition was true in no seed, and its result counts the seeds in which it was. Returns the
   * condition as a boolean.
   */
  sometimes(label: string, condition: boolean | number | string | null | undefined): boolean;
  /** Returns the ids of the N nodes that own the key, in the order of its preference list. */
  owners(key: string): string[];
  status(id: string): NodeStatus;
}

export interface ProcessOptions {
  /** If true, the process restarts after a non-zero exit. By default, that exit fails the seed. */
  readonly restart?: boolean;
}

export interface Process<Started> {
  /** The code of the last `process.exit` or `Deno.exit`; null if the process has never exited. */
  readonly exitCode: number | null;
  /** Resolves with the next exit code, or at once if the process has exited and stays down. */
  exited(): Promise<number>;
  /**
   * Waits until the process is up, and then calls `work` inside it with the result of `start`.
   * Rejects with the code `crashed` or `exited` if the process dies before `work` has finished.
   */
  run<T>(work: (started: Started) => T | PromiseLike<T>): Promise<T>;
}

export interface NodeStatus {
  readonly up: boolean;
  readonly ready: boolean;
  /** The number of records on the node's disk, including tombstones and hinted copies. */
  readonly keys: number;
  /** The number of hints that the node holds, by the id of the node that they are meant for. */
  readonly hints: Readonly<Record<string, number>>;
  readonly requestsInFlight: number;
  /** The counters that a real node shows in `/status`. They restart from 0 when the node does. */
  readonly counters: Readonly<Counters>;
}

const CLIENT_OPTIONS: readonly string[] = [
  "nodes",
  "routing",
  "coordinator",
  "resolve",
  "timeoutMs",
  "rememberContexts",
  "token",
  "random",
  "ringMaxAgeMs",
  "multiplex",
] satisfies (keyof ClientOptions)[];

const URLS_UNROUTED =
  'HTTP clients reach cluster.urls only after import "dynamo-simulator/globals"';

/** The methods that accept the name of a process, as an error message lists them. */
const PROCESS_METHODS = "for crash, restart, pause, cutOff and skewClock";

/** The first and the longest pause between two polls of the cluster. Each pause doubles. */
const POLL_MS = { first: 5, max: 1_000 };
/** How long `restart` and `settle` wait for a process's `start`, which may be an endless loop. */
const START_MS = 10_000;
/** The time after which clients have noticed that a process closed their connections. */
const CLOSE_MS = 2;

export type RepairCall = "heal" | "settle";

/** Is notified when a call of `heal` or `settle` begins, and again when the call returns. */
interface RepairObserver {
  begins(call: RepairCall): void;
  returns(): void;
}

export function clusterOf(
  main: Sandbox,
  processes: Processes,
  repair: RepairObserver,
): Cluster {
  const { live, shared } = main;
  const { world, scenario } = live;
  const { spares, convergeWithinMs } = scenario;
  const root = SeededRandom.from(scenario.seed).child("program");
  const random = root.child("random");
  const pollJitter = root.child("looks");
  const crashes = new Set<Fault>();
  const partitions = new Set<Fault>();
  const killed = new Set<string>();
  let clients = 0;

  const existing = () => world.machines.filter(({ boot }) => boot > 0);
  const machineOf = (id: string): Machine => {
    const machine = existing().find((each) => each.id === id);
    if (machine !== undefined) return machine;
    const known = existing().map((each) => each.id).join(", ");
    const others = processes.declared.length === 0
      ? ""
      : `. ${namesOf(processes)}, ${PROCESS_METHODS}`;
    throw new RangeError(`There is no node ${JSON.stringify(id)}: the nodes are ${known}${others}`);
  };
  const processNamed = (name: string): ApplicationProcess => {
    const process = processes.find(name);
    if (process !== undefined) return process;
    throw new RangeError(`There is no process ${JSON.stringify(name)}. ${namesOf(processes)}`);
  };
  /** Returns the id by which a fault refers to the given node or process. */
  const targetOf = (id: string): string => processes.find(id) ? processId(id) : machineOf(id).id;
  const begin = (fault: Untimed<Fault>): Fault =>
    processOf(fault) === undefined ? live.begin(fault) : processes.begin(fault);
  const sleep = (ms: number): Promise<void> => {
    if (typeof ms === "number" && ms >= 0) {
      return new Promise((wake) => main.current.after(ms, wake));
    }
    throw new RangeError(`sleep needs a number of milliseconds from 0: it got ${String(ms)}`);
  };
  /** Polls until `obstacle` returns nothing. Throws if that takes over `convergeWithinMs`. */
  const until = async (what: string, obstacle: () => string | undefined): Promise<void> => {
    if (live.isOver) await sleep(0);
    const endMs = cluster.nowMs + convergeWithinMs;
    const { history } = live.run.driver;
    const requestsBefore = history.size;
    for (let pauseMs = POLL_MS.first;; pauseMs = Math.min(POLL_MS.max, 2 * pauseMs)) {
      const found = obstacle();
      if (found === undefined) return;
      if (cluster.nowMs > endMs) {
        throw new Error(`${what} has not ended after ${formatSpan(convergeWithinMs)}: ${found}`);
      }
      // While requests arrive, the pauses are random. Regular polls could coincide with the
      // application's heartbeat every time, and never find the cluster idle.
      await sleep(history.size === requestsBefore ? pauseMs : pauseMs * pollJitter.float());
    }
  };
  const untilStarted = async (process: ApplicationProcess): Promise<void> => {
    const endMs = cluster.nowMs + START_MS;
    for (let pauseMs: number = CLOSE_MS; cluster.nowMs < endMs; pauseMs *= 2) {
      await sleep(Math.min(POLL_MS.max, pauseMs));
      if (!process.isComingUp) return;
    }
  };

  const cluster: Cluster = {
    get nodes() {
      return membersOf(live);
    },
    get urls() {
      if (routerOf() === undefined) live.warnings.add("no-globals", URLS_UNROUTED);
      return cluster.nodes.map(urlOf);
    },
    get nowMs() {
      return world.now / 1_000;
    },
    client(given: SimulatedClientOptions = {}) {
      // Unknown options throw: with a misspelt `nodes`, the client would silently reach both sides
      // of a partition.
      const unknown = Object.keys(given).find((name) => !CLIENT_OPTIONS.includes(name));
      if (unknown !== undefined) {
        throw new TypeError(
          `client takes an object with ${CLIENT_OPTIONS.join(", ")}: it got a field '${unknown}'`,
        );
      }
      const { nodes = cluster.nodes, ...options } = given;
      if (!Array.isArray(nodes)) throw new TypeError('nodes must be a list of ids, such as ["n1"]');
      nodes.filter((node) => !existing().some(({ id }) => urlOf(id) === node)).forEach(machineOf);
      const own = root.child(`client ${clients++}`);
      const host = new SimulatedHost(live, shared, own.child("writers"));
      return clientOn(host, { random: own, ...options, nodes });
    },
    process(name, start, options) {
      const process = processes.declare(name, start, options);
      return {
        get exitCode() {
          return process.exitCode;
        },
        exited: () => process.exited(),
        run: (work) => process.run(work),
      };
    },
    onEnd: (cleanUp) => processes.cleanUps.add(cleanUp),
    cutOff(name, nodes = live.ids) {
      if (!Array.isArray(nodes)) throw new TypeError('nodes must be a list of ids, such as ["n1"]');
      if (nodes !== live.ids) nodes.forEach(machineOf);
      const groups = [[processId(processNamed(name).name)], nodes];
      begin({ kind: "partition", groups, how: "refuse", forMs: DURATION_MS_MAX });
    },
    pause(id, forMs = DURATION_MS_MAX) {
      begin({ kind: "pause", node: targetOf(id), forMs });
    },
    skewClock(name, byMs) {
      const { faults } = processNamed(name);
      const skew = begin({
        kind: "clock-skew",
        node: processId(name),
        byMs,
        forMs: DURATION_MS_MAX,
      });
      faults.end((fault) => fault.kind === "clock-skew" && fault !== skew);
    },
    partition(...given) {
      const named = given.flat();
      named.forEach(machineOf);
      const rest = existing().map(({ id }) => id).filter((id) => !named.includes(id));
      const groups = [...given, rest].filter((group) => group.length > 0);
      if (!given.every(Array.isArray) || groups.length < 2 || new Set(named).size < named.length) {
        throw new RangeError(
          "partition needs lists of ids that split the nodes, with no node in two of them, as in " +
            `partition(["n1"], ["n2", "n3"]): it got ${JSON.stringify(given)}`,
        );
      }
      live.end((fault) => partitions.has(fault));
      partitions.add(
        live.begin({ kind: "partition", groups, how: "refuse", forMs: DURATION_MS_MAX }),
      );
    },
    heal() {
      repair.begins("heal");
      live.end((fault) => !crashes.has(fault));
      processes.heal((fault) => !crashes.has(fault));
      repair.returns();
    },
    crash(id) {
      crashes.add(begin({ kind: "crash", node: targetOf(id), downMs: DURATION_MS_MAX }));
    },
    kill(id) {
      cluster.crash(id);
      killed.add(id);
      return Promise.resolve();
    },
    restart(id) {
      const process = processes.find(id);
      if (process !== undefined) {
        // `afterExit` is read before the restart, because the restarted process may exit at once.
        const hasExited = process.afterExit !== null;
        begin({ kind: "restart", node: processId(id) });
        process.faults.end(isCrash);
        if (hasExited) process.revive();
        return untilStarted(process);
      }
      if (machineOf(id).isGone) throw new Error(`Cannot restart ${id}: it has left the cluster`);
      const ended = live.end((fault) => "downMs" in fault && "node" in fault && fault.node === id);
      if (ended === 0) live.begin({ kind: "restart", node: id });
      if (!killed.delete(id)) return Promise.resolve();
      // Do not wait during a fault: it may cut the node off from its peers, or crash it again.
      const hasOtherFaults = () =>
        [...world.faults.active.values()].some((fault) => !crashes.has(fault));
      return until(
        "restart()",
        () => hasOtherFaults() || !machineOf(id).isUp ? undefined : whyNotServing(live, [id]),
      );
    },
    async join() {
      const id = spares.find(({ id }) => world.machine(world.indexOf(id)).boot === 0)?.id;
      if (id === undefined) {
        throw new Error(`All ${spares.length} spare nodes have joined: list more in \`spares\``);
      }
      live.begin({ kind: "join", node: id });
      await until("join()", () => world.orders.isJoining(id) ? "no member answers" : undefined);
      if (!cluster.nodes.includes(id)) throw new Error(`No member has let ${id} join`);
      return id;
    },
    async leave(id) {
      live.begin({ kind: "leave", node: machineOf(id).id, ends: true });
      const isOpen = () => cluster.nodes.includes(id) && !world.orders.isIdle;
      await until("leave()", () => isOpen() ? "no member answers" : undefined);
      if (cluster.nodes.includes(id)) throw new Error(`No other member has let ${id} leave`);
    },
    async settle() {
      repair.begins("settle");
      live.end(() => true);
      const underWay = new Set(world.waiting.filter(isInFlight));
      const startedByMs = cluster.nowMs + Math.min(START_MS, convergeWithinMs / 2);
      let caughtUpAtMs = processes.declared.length > 0 ? cluster.nowMs + CLOSE_MS : 0;
      await until("settle()", () => {
        // Faults that the scenario lists may begin while `settle` waits, so end those too.
        if ([...world.faults.active.values()].some(({ kind }) => kind !== "leave")) {
          live.end(() => true);
        }
        processes.heal(() => true);
        if (processes.declared.some(({ hasBacklog }) => hasBacklog)) {
          caughtUpAtMs = cluster.nowMs + CLOSE_MS;
        }
        if (cluster.nowMs < caughtUpAtMs) return "a process catches up";
        const isStarting = processes.declared.some(({ isComingUp }) => isComingUp);
        if (isStarting && cluster.nowMs < startedByMs) return "a process is starting";
        const why = whyUnsettled(live, underWay);
        // Every disk that will ever return is back, so only accepting the loss can end the doubt.
        if (why === IN_DOUBT) live.begin({ kind: "accept-loss" });
        return why;
      });
      repair.returns();
    },
    sleep,
    random: () => random.float(),
    sometimes: (...args) => recordCondition(main, args),
    owners(key) {
      if (typeof key === "string") return [...world.ring.primariesOfKey(key)];
      throw new TypeError(`a key must be a string: it is ${typeof key}`);
    },
    status(id) {
      const { replica, disk } = machineOf(id);
      const { hints = {}, requestsInFlight = 0, counters = newCounters() } = replica?.stats() ?? {};
      const up = replica !== null;
      const ready = replica?.isReady ?? false;
      return { up, ready, keys: disk.size, hints, requestsInFlight, counters: { ...counters } };
    },
  };
  // Reading `urls` may print a warning. It is not enumerable, so that `{ ...cluster }` prints none.
  return Object.defineProperty(cluster, "urls", { enumerable: false });
}

function namesOf({ declared }: Processes): string {
  return declared.length === 0
    ? "Declare it with cluster.process"
    : `The processes are ${declared.map(({ name }) => name).join(", ")}`;
}
