/** The time machine's example runs. Each is short, and shows one idea of the paper. */
import type { ScenarioInput } from "../../lib/simulation/scenario/scenario.ts";

interface Example {
  readonly id: string;
  readonly title: string;
  /** A description of what to watch for in the run. */
  readonly about: string;
  readonly scenario: ScenarioInput;
}

const request = (atMs: number, client: number, act: string, node: string, item?: string) => ({
  atUs: atMs * 1_000,
  client,
  act,
  node,
  key: "cart",
  ...(item === undefined ? {} : { item }),
});

const AWAKE = {
  sloppy: true,
  hintedHandoff: true,
  gossipIntervalMs: 100,
  antiEntropyIntervalMs: 400,
} as const;

const BASE: ScenarioInput = {
  nodes: 5,
  network: { latency: "all=uniform(1,4)", clients: "0.5" },
  disk: { load: "0.1", store: "0.5" },
  endWhenIdle: false,
};

export const EXAMPLES: readonly Example[] = [
  {
    id: "first",
    title: "A put and a get",
    about: "A node coordinates the put: it stores the value, sends it to two other nodes, and " +
      "answers when two of the three have it. The get asks all three, and needs two answers.",
    scenario: {
      ...BASE,
      name: "a put and a get",
      durationMs: 60,
      workload: {
        kind: "script",
        clients: 2,
        operations: [request(5, 0, "put", "n1", "milk"), request(30, 0, "get", "n4")],
      },
    },
  },
  {
    id: "siblings",
    title: "Two clients write at once",
    about:
      "Neither client has seen the other’s write, so neither may replace it. Both versions are " +
      "kept as siblings, until a client reads both and writes their merged value.",
    scenario: {
      ...BASE,
      name: "two clients write at once",
      durationMs: 90,
      workload: {
        kind: "script",
        clients: 3,
        operations: [
          request(5, 0, "put", "n1", "milk"),
          request(6, 1, "put", "n3", "bread"),
          request(30, 0, "get", "n2"),
          request(50, 0, "update", "n2", "eggs"),
          request(75, 1, "get", "n5"),
        ],
      },
    },
  },
  {
    id: "stale",
    title: "A stale read",
    about: "With R = 1 and W = 1 a put is answered before all owners have it. A get that asks " +
      "a slower owner returns the old value.",
    scenario: {
      ...BASE,
      name: "a stale read",
      seed: 4,
      durationMs: 120,
      network: { latency: "all=uniform(1,12)", clients: "0.2" },
      config: { r: 1, w: 1, coordinator: "random" },
      workload: {
        kind: "mix",
        clients: 3,
        operations: 24,
        keys: 1,
        think: "uniform(5,15)",
        acts: { "get": 2, "update": 1 },
        routing: "primaries",
      },
    },
  },
  {
    id: "hints",
    title: "A node fails",
    about:
      "While n2 is down, another node takes its writes and keeps them with a hint. When n2 is " +
      "back, the hints fly home.",
    scenario: {
      ...BASE,
      name: "a node fails",
      seed: 2,
      durationMs: 2_500,
      config: AWAKE,
      workload: {
        kind: "mix",
        clients: 2,
        operations: 80,
        keys: 6,
        think: "uniform(10,40)",
        acts: { "get": 1, "update": 2 },
      },
      faults: [{ kind: "crash", node: "n2", atMs: 300, downMs: 1_000 }],
    },
  },
  {
    id: "split",
    title: "A split heals",
    about:
      "Two groups of nodes cannot reach each other, and both go on taking writes. Afterwards " +
      "their versions meet again as siblings.",
    scenario: {
      ...BASE,
      name: "a split heals",
      seed: 3,
      durationMs: 2_500,
      config: AWAKE,
      workload: {
        kind: "mix",
        clients: 4,
        operations: 120,
        keys: 4,
        think: "uniform(10,60)",
        acts: { "get": 1, "update": 2 },
      },
      faults: [{
        kind: "partition",
        groups: [["n1", "n2"], ["n3", "n4", "n5"]],
        how: "drop",
        atMs: 400,
        forMs: 1_000,
      }],
    },
  },
];
