/** The cluster that `simulate` and `fuzz` give to a user's function. */
import { routerOf } from "../client/ambient.ts";
import { clientOn, type ClientOptions, type DynamoClient } from "../client/client.ts";
import { type Counters, newCounters } from "../dynamo/counters.ts";
import { SeededRandom } from "../random/seeded.ts";
import { DURATION_MS_MAX, type Fault } from "../simulation/faults/faults.ts";
import { divergentKeys, hintsHeld } from "../simulation/healing.ts";
import { hasRequests, unsettled } from "../simulation/unfinished.ts";
import type { Machine } from "../simulation/world/machine.ts";
import { activeReplicasOf } from "../simulation/world/running.ts";
import { latestStatus } from "../simulation/world/membership_orders.ts";
import { isMoving, type Task } from "../simulation/world/tasks.ts";
import { formatSpan } from "../text/format.ts";
import type { LiveRun } from "./live_run.ts";
import { type Exchanged, SimulatedHost, urlOf } from "./simulated_host.ts";

/** A cluster in virtual time. Its nodes are named by their ids: `n1`, `n2`, … */
export interface Cluster {
  /** The members, without those that leave. */
  readonly nodes: string[];
  /** Their URLs, for `fetch` and `DynamoClient`. They need `import "dynamo-simulator/globals"`. */
  readonly urls: string[];
  /** The virtual time since the start. */
  readonly nowMs: number;
  /** A client whose `nodes` are ids. Default: all present members. */
  client(options?: Partial<Omit<ClientOptions, "fetch" | "ca">>): DynamoClient;
  /**
   * Refuses all messages between the groups, in place of an earlier partition. Nodes that are not
   * named form one more group. Clients reach every group.
   */
  partition(...groups: readonly (readonly string[])[]): void;
  /** Ends all faults but your own crashes. `fuzz` draws no more. */
  heal(): void;
  /** Ends the node's process until `restart` or `settle`. Its disk stays. */
  crash(id: string): void;
  /** The same, as in `startCluster`: the node's `restart` then resolves when it serves. */
  kill(id: string): Promise<void>;
  /** Starts the node again, after a crash or in place of one. */
  restart(id: string): Promise<void>;
  /** Adds a node, and resolves with its id when it is a member. Its data moves in the background. */
  join(): Promise<string>;
  /** Resolves when the node has begun to hand its data over. It is switched off after that. */
  leave(id: string): Promise<void>;
  /**
   * Ends all faults, and resolves when all nodes are up, no data moves and all replicas are equal. It
   * accepts the loss of ranges that stay in doubt.
   */
  settle(): Promise<void>;
  sleep(ms: number): Promise<void>;
  /** Like `Math.random`, but from the seed. */
  random(): number;
  /** The N nodes that own the key, in the order of its preference list. */
  owners(key: string): string[];
  status(id: string): NodeStatus;
}

export interface NodeStatus {
  readonly up: boolean;
  readonly ready: boolean;
  /** The records on its disk, with tombstones and hints. */
  readonly keys: number;
  /** The hints that it holds, by their target. */
  readonly hints: Readonly<Record<string, number>>;
  readonly requestsInFlight: number;
  /** As in a real node's `/status`. They begin at 0 with each start. */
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
  'fetch and DynamoClient reach cluster.urls only after import "dynamo-simulator/globals"';

const IN_DOUBT = "ranges are in doubt";

/** The pause between two looks at the cluster grows from the first to the second. */
const LOOK_MS = [5, 1_000] as const;

export function clusterOf(
  live: LiveRun,
  exchanged: Exchanged,
  onFaultsEnded: () => void,
): Cluster {
  const { world, scenario, scenario: { spares, convergeWithinMs } } = live;
  const root = SeededRandom.from(scenario.seed).child("program");
  const [random, looks] = [root.child("random"), root.child("looks")];
  const [crashes, partitions] = [new Set<Fault>(), new Set<Fault>()];
  const killed = new Set<string>();
  let clients = 0;

  const existing = () => world.machines.filter(({ boot }) => boot > 0);
  const machineOf = (id: string): Machine => {
    const machine = existing().find((each) => each.id === id);
    if (machine !== undefined) return machine;
    const known = existing().map((each) => each.id).join(", ");
    throw new RangeError(`There is no node ${JSON.stringify(id)}: the nodes are ${known}`);
  };
  const sleep = (ms: number): Promise<void> => {
    if (typeof ms === "number" && ms >= 0) return new Promise((wake) => live.after(ms, wake));
    throw new RangeError(`sleep needs a number of milliseconds from 0: it got ${String(ms)}`);
  };
  /** Waits until nothing is in the way. */
  const until = async (what: string, obstacle: () => string | undefined): Promise<void> => {
    if (live.isOver) await sleep(0);
    const endMs = cluster.nowMs + convergeWithinMs;
    const { history } = live.run.driver;
    const requestsBefore = history.size;
    for (let pauseMs: number = LOOK_MS[0];; pauseMs = Math.min(LOOK_MS[1], 2 * pauseMs)) {
      const found = obstacle();
      if (found === undefined) return;
      if (cluster.nowMs > endMs) {
        throw new Error(`${what} has not ended after ${formatSpan(convergeWithinMs)}: ${found}`);
      }
      // Even pauses could meet the requests of a heartbeat every time.
      await sleep(history.size === requestsBefore ? pauseMs : pauseMs * looks.float());
    }
  };

  const cluster: Cluster = {
    get nodes() {
      return membersOf(live);
    },
    get urls() {
      if (routerOf() === undefined) live.warnings.add("urls", URLS_UNROUTED);
      return cluster.nodes.map(urlOf);
    },
    get nowMs() {
      return world.now / 1_000;
    },
    client(given = {}) {
      // With a misspelt `nodes`, a client would silently reach both sides of a partition.
      const odd = Object.keys(given).find((name) => !CLIENT_OPTIONS.includes(name));
      if (odd !== undefined) {
        throw new TypeError(
          `client takes an object with ${CLIENT_OPTIONS.join(", ")}: it got a field '${odd}'`,
        );
      }
      const { nodes = cluster.nodes, ...options } = given;
      if (!Array.isArray(nodes)) throw new TypeError('nodes must be a list of ids, such as ["n1"]');
      nodes.filter((node) => !existing().some(({ id }) => urlOf(id) === node)).forEach(machineOf);
      const own = root.child(`client ${clients++}`);
      const host = new SimulatedHost(live, exchanged, own.child("writers"));
      return clientOn(host, { random: own, ...options, nodes });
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
      onFaultsEnded();
      live.end((fault) => !crashes.has(fault));
    },
    crash(id) {
      crashes.add(live.begin({ kind: "crash", node: machineOf(id).id, downMs: DURATION_MS_MAX }));
    },
    kill(id) {
      cluster.crash(id);
      killed.add(id);
      return Promise.resolve();
    },
    restart(id) {
      if (machineOf(id).isGone) throw new Error(`Cannot restart ${id}: it has left the cluster`);
      const ended = live.end((fault) => "downMs" in fault && "node" in fault && fault.node === id);
      if (ended === 0) live.begin({ kind: "restart", node: id });
      if (!killed.delete(id)) return Promise.resolve();
      // A fault may keep it from its peers, or end it again.
      const isHindered = () =>
        [...world.faults.active.values()].some((fault) => !crashes.has(fault));
      return until(
        "restart()",
        () => isHindered() || !machineOf(id).isUp ? undefined : whyNotServing(live, [id]),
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
    settle() {
      onFaultsEnded();
      live.end(() => true);
      const underWay = new Set(world.waiting.filter(isMoving));
      return until("settle()", () => {
        // The scenario may list faults that begin meanwhile.
        if ([...world.faults.active.values()].some(({ kind }) => kind !== "leave")) {
          live.end(() => true);
        }
        const why = whyUnsettled(live, underWay);
        // Every disk that will ever return is back, and nobody else could end the doubt.
        if (why === IN_DOUBT) live.begin({ kind: "accept-loss" });
        return why;
      });
    },
    sleep,
    random: () => random.float(),
    owners(key) {
      if (typeof key === "string") return [...world.ring.primariesOfKey(key)];
      throw new TypeError(`a key must be a string: it is ${typeof key}`);
    },
    status(id) {
      const { replica, disk } = machineOf(id);
      const { hints = {}, requestsInFlight = 0, counters = newCounters() } = replica?.stats() ?? {};
      const [up, ready] = [replica !== null, replica?.isReady ?? false];
      return { up, ready, keys: disk.size, hints, requestsInFlight, counters: { ...counters } };
    },
  };
  // A copy of the cluster does not use the URLs yet.
  return Object.defineProperty(cluster, "urls", { enumerable: false });
}

/** While no node runs, every machine that has run counts. */
export function membersOf({ world }: LiveRun): string[] {
  const isAnyUp = world.machines.some(({ isUp }) => isUp);
  return world.machines.filter(({ id, boot, isGone }) =>
    boot > 0 && (isAnyUp ? latestStatus(world, id) === "member" : !isGone)
  ).map(({ id }) => id);
}

/** `underWay`: what was sent before the faults ended. A late message can still change a replica. */
function whyUnsettled(live: LiveRun, underWay: ReadonlySet<Task>): string | undefined {
  const { world, run } = live;
  if (world.waiting.some((task) => underWay.has(task))) return "delayed messages are under way";
  const bereft = world.machines.find(({ replica }) => replica?.lostRanges.length);
  if (bereft !== undefined) return `ranges of ${bereft.id} are lost with all their owners' disks`;
  const [key] = divergentKeys(world, run.driver.keys);
  const { antiEntropyIntervalMs, hintedHandoff } = live.scenario.config;
  const noRepair = antiEntropyIntervalMs === 0 ? ", and antiEntropyIntervalMs is 0" : "";
  if (key !== undefined) return `the replicas of '${key}' differ${noRepair}`;
  if (hasRequests(world)) return "requests are in flight";
  const [held] = hintsHeld(world);
  const noHandoff = hintedHandoff ? "" : ", and hintedHandoff is off";
  if (held !== undefined) return `${held.node} holds hints for ${held.target}${noHandoff}`;
  const unready = whyNotServing(live);
  if (unready !== undefined) return unready;
  const states = activeReplicasOf(world.machines).map(({ recovery }) => recovery);
  const isCopied = states.every(({ status, ranges }) => status === "settled" && ranges === 0);
  return isCopied && states.some(({ doubtful }) => doubtful) ? IN_DOUBT : unsettled(world)[0];
}

/** Of these nodes, or else of all members. */
function whyNotServing(live: LiveRun, ids?: readonly string[]): string | undefined {
  const replicaOf = (node: string) => live.world.machine(live.world.indexOf(node)).replica;
  const members = membersOf(live);
  const running = members.filter((peer) => replicaOf(peer) !== null);
  for (const id of ids ?? members) {
    const replica = replicaOf(id);
    if (replica?.isReady !== true) return `${id} is not ready`;
    const unheard = running.find((peer) => replica.withholdsFrom(peer));
    if (unheard !== undefined) return `${id} has not heard from ${unheard} since its start`;
    const doubter = running.find((peer) => replicaOf(peer)?.suspects(id));
    if (doubter !== undefined) return `${doubter} believes that ${id} is down`;
  }
  return undefined;
}
