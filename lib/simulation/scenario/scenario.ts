/**
 * A scenario: a cluster, a workload and faults, as versioned JSON.
 *
 * A scenario is data, so that a run can be shared, shrunk, replayed, and executed on real processes as
 * far as the faults exist there. With its seed it determines a simulated run completely. Parsing fills
 * in every default. So a file that was written from a parsed scenario keeps its meaning when defaults
 * change.
 */
import { FAN_OUTS } from "../../dynamo/repair/merkle.ts";
import type { RingMember } from "../../dynamo/ring/ring_state.ts";
import { type ClusterConfig, clusterConfig, ConfigError } from "../../dynamo/types/config.ts";
import { KNOBS, type Knobs } from "../../dynamo/types/knobs.ts";
import { clocksMs } from "../../faults/fault_traits.ts";
import {
  ANY_NODE,
  BYTES_PER_SECOND_MAX,
  CLOCK_OFFSET_MS_MAX,
  DURATION_MS_MAX,
  type Fault,
  FAULTS_MAX,
} from "../../faults/faults.ts";
import { readWorkload, type WorkloadPlan } from "../workload/workload_plan.ts";
import type { Capacity } from "../world/capacity.ts";
import type { Deviation } from "../world/event_order.ts";
import { DEVIATIONS_MAX, readDeviation } from "./deviations.ts";
import { Fields, ID, ID_RULE, NODES_MAX, ScenarioError, ZONE_RULE } from "../../config/fields.ts";
import { parseJsonText } from "./json_text.ts";
import { type NodeConfig, readNodeConfig } from "./node_config.ts";
import { RELEASE } from "./release.ts";
import { readStoredKeys, type StoredKeys } from "./stored_keys.ts";
import { readZones, zoneNames, zonesInUse } from "../../config/zones.ts";
import type { ZoneSpecs } from "../../random/zone_latency.ts";
import { withGroups } from "../../faults/cut_off.ts";
import { readScenarioFault, refuseRecurring } from "../../faults/recurrence.ts";
import { zoneOf } from "../../faults/targets.ts";

const SCENARIO_FORMAT = "dynamo-scenario";
const SCENARIO_VERSION = 1;
export const DISK_DEFAULT = { load: "0.05", store: "0.2" };

export interface Scenario {
  readonly format: typeof SCENARIO_FORMAT;
  readonly version: typeof SCENARIO_VERSION;
  /** The scenario's name, for display only. */
  readonly name: string;
  /** The seed of all random numbers of the run. */
  readonly seed: number;
  readonly nodes: readonly RingMember[];
  /** The nodes that are not members at the start, but may join later. */
  readonly spares: readonly RingMember[];
  readonly config: ClusterConfig;
  /** The settings in which single nodes differ from `config`. */
  readonly nodeConfig?: NodeConfig;
  readonly network: {
    /**
     * The latency spec for messages between nodes: the legs W, A, R, S and other
     * (`lib/random/latency.ts`).
     */
    readonly latency: string;
    /** The latency between a client and a node, in each direction, in ms. */
    readonly clients: string;
    /**
     * The latencies between pairs of zones. For the pairs that it names, it overrides `latency` and
     * `clients`.
     */
    readonly zones?: ZoneSpecs;
    /**
     * The bandwidth of each link between two nodes, in each direction. It applies from the end of
     * the preload on. Unlike a fault, it also applies while the cluster heals.
     */
    readonly bytesPerSecond?: number;
  };
  /** The latency specs for one load from a node's disk and one store to it, in ms. */
  readonly disk: { readonly load: string; readonly store: string };
  /** The capacity of each node. Without it, steps take no time. */
  readonly capacity?: Capacity;
  /** Overrides for the core's internal limits. All others have the values that a real node uses. */
  readonly knobs?: Partial<Knobs>;
  /**
   * If set, the seed also draws when each node's rounds of background work fall, as in a cluster
   * that has run for long. Otherwise all nodes begin their rounds together at time 0.
   */
  readonly randomPhases?: true;
  /** Keys that are on their owners' disks at the start. No client uses them. */
  readonly stored?: StoredKeys;
  readonly workload: WorkloadPlan;
  /** The longest duration of the safety phase, in which clients send requests and faults occur. */
  readonly durationMs: number;
  /**
   * True (the default) if the safety phase ends as soon as the workload is done. Otherwise it lasts
   * for all of `durationMs`.
   */
  readonly endWhenIdle: boolean;
  /** After healing, all replicas must become equal within this virtual time. */
  readonly convergeWithinMs: number;
  readonly faults: readonly Fault[];
  /**
   * If set, the run is ordered: latencies are ignored, and events come in a fixed order
   * (`world/ordered_queue.ts`), except for these deviations.
   */
  readonly order?: readonly Deviation[];
}

/** A scenario as people write it. Every field is optional. */
export interface ScenarioInput {
  readonly format?: string;
  readonly version?: number;
  /** The release that saved the file. It has no effect on the run. */
  readonly release?: string;
  readonly name?: string;
  readonly seed?: number;
  /** The number of nodes, or a list of them. */
  readonly nodes?: number | readonly Partial<RingMember>[];
  /** The nodes that are not members at the start, but may join later. */
  readonly spares?: readonly Partial<RingMember>[];
  readonly config?: Partial<ClusterConfig>;
  readonly nodeConfig?: NodeConfig;
  readonly network?: {
    readonly latency?: string;
    readonly clients?: string;
    readonly zones?: ZoneSpecs;
    readonly bytesPerSecond?: number;
  };
  readonly disk?: { readonly load?: string; readonly store?: string };
  readonly capacity?: Capacity;
  readonly knobs?: Partial<Knobs>;
  readonly randomPhases?: boolean;
  readonly stored?: { readonly keys: number; readonly first?: number };
  readonly workload?: unknown;
  readonly durationMs?: number;
  readonly endWhenIdle?: boolean;
  readonly convergeWithinMs?: number;
  readonly faults?: readonly Fault[];
  readonly order?: readonly Deviation[];
}

/**
 * Parses a scenario and fills in defaults. Throws {@link ScenarioError}, or `ConfigError` for
 * values that do not fit together, with the field, the value and what is allowed. `ownFields` names
 * further fields that the caller reads, which are not refused as unknown.
 */
export function parseScenario(input: unknown, ownFields: readonly string[] = []): Scenario {
  const fields = new Fields("", input);
  for (const name of ownFields) fields.has(name);
  fields.oneOf("format", [SCENARIO_FORMAT], SCENARIO_FORMAT);
  readVersion(fields);
  fields.text("release", /^[\w.+-]{1,64}$/, 'a version such as "1.2.3"', RELEASE);
  const network = fields.object("network");
  const zones = readZones(network);
  const nodes = readNodes(fields, zoneNames(zones ?? {}));
  const spares = readSpares(fields, nodes);
  const ids = [...nodes, ...spares].map((node) => node.id);
  const nodeZones = [...new Set(nodes.flatMap(({ zone }) => zone ?? []))];
  const disk = fields.object("disk");
  const config = readConfig(fields.object("config"), nodes.length);
  const workload = readWorkload(fields.object("workload"), ids, config);
  if (zones === undefined && workload.zone !== undefined) {
    network.fail("zones", "given, as the clients have a zone");
  }
  const scenario: Scenario = {
    format: SCENARIO_FORMAT,
    version: SCENARIO_VERSION,
    name: fields.text("name", /^.{0,200}$/s, "a text of at most 200 characters", ""),
    seed: fields.integer("seed", 0, Number.MAX_SAFE_INTEGER, 1),
    nodes,
    spares,
    config,
    ...fields.has("nodeConfig") &&
      { nodeConfig: readNodeConfig(fields.object("nodeConfig"), ids, config) },
    network: {
      latency: network.legs("latency", "1"),
      clients: network.latency("clients", "0"),
      ...zones && { zones: zonesInUse(zones, { nodes, spares }, workload.zone) },
      ...network.has("bytesPerSecond") && { bytesPerSecond: readBandwidth(fields, network) },
    },
    disk: {
      load: disk.latency("load", DISK_DEFAULT.load),
      store: disk.latency("store", DISK_DEFAULT.store),
    },
    ...(fields.has("capacity") ? { capacity: readCapacity(fields) } : {}),
    ...(fields.has("knobs") ? { knobs: readKnobs(fields.object("knobs")) } : {}),
    ...fields.boolean("randomPhases", false) && { randomPhases: true },
    ...(fields.has("stored") ? { stored: readStoredKeys(fields.object("stored"), workload) } : {}),
    workload,
    durationMs: fields.number("durationMs", 0, DURATION_MS_MAX, usualDurationMs(workload)),
    endWhenIdle: fields.boolean("endWhenIdle", true),
    convergeWithinMs: fields.number("convergeWithinMs", 1, DURATION_MS_MAX, 600_000),
    faults: fields.objects(
      "faults",
      FAULTS_MAX,
      (fault) => readScenarioFault(withGroups(fault, nodes, spares), ids, nodeZones),
    ),
    ...(fields.has("order")
      ? { order: fields.objects("order", DEVIATIONS_MAX, (each) => readDeviation(each, ids)) }
      : {}),
  };
  network.refuseOthers();
  disk.refuseOthers();
  fields.refuseOthers();
  requireClocksInBounds(scenario);
  if (scenario.order !== undefined) refuseRecurring(scenario, "an ordered run names its events");
  return scenario;
}

/** Parses the text of a scenario file. Throws {@link ScenarioError}, also for invalid JSON. */
export function parseScenarioText(text: string): Scenario {
  return parseScenario(parseJsonText(text, "the scenario file"));
}

/** Returns the scenario as the text of a file, with this release's version in it. */
export function formatScenario({ format, version, ...run }: Scenario): string {
  return JSON.stringify({ format, version, release: RELEASE, ...run }, null, 2) + "\n";
}

export function usualDurationMs(workload: WorkloadPlan): number {
  if ("trace" in workload) return DURATION_MS_MAX;
  return Math.min(DURATION_MS_MAX, 3_600_000 + ("forMs" in workload ? workload.forMs : 0));
}

function readVersion(fields: Fields): void {
  const version = fields.integer("version", 1, Number.MAX_SAFE_INTEGER, SCENARIO_VERSION);
  if (version > SCENARIO_VERSION) {
    fields.fail("version", `at most ${SCENARIO_VERSION}, the newest that this program knows`);
  }
}

function readBandwidth(scenario: Fields, network: Fields): number {
  if (scenario.has("order")) {
    network.fail("bytesPerSecond", "left out with `order`, as its messages take no time");
  }
  return network.integer("bytesPerSecond", 1, BYTES_PER_SECOND_MAX);
}

function readCapacity(scenario: Fields): Capacity {
  if (scenario.has("order")) {
    scenario.fail("capacity", "left out with `order`, as the steps of an ordered run take no time");
  }
  const fields = scenario.object("capacity");
  const capacity = {
    stepsPerSecond: fields.number("stepsPerSecond", 1, 1_000_000),
    queueMax: fields.integer("queueMax", 1, 1_000_000),
  };
  fields.refuseOthers();
  return capacity;
}

/**
 * The lowest allowed values of the knobs that need more than 1. Below them, reaping would have no
 * room for a round, or forget a round before its end.
 */
const KNOBS_MIN: Partial<Record<string, number>> = { watchedMax: 64, timeoutsWatched: 12 };

function readKnobs(fields: Fields): Partial<Knobs> {
  if (fields.has("treeFanOut") && !FAN_OUTS.some((each) => each === fields.raw("treeFanOut"))) {
    fields.fail("treeFanOut", `one of ${FAN_OUTS.join(", ")}`);
  }
  const knobs = Object.entries(KNOBS).filter(([name]) => fields.has(name)).map(([name, usual]) => {
    const max = name.endsWith("Ms") ? 10 * usual : usual;
    return [name, fields.integer(name, KNOBS_MIN[name] ?? 1, max)];
  });
  fields.refuseOthers();
  return Object.fromEntries(knobs);
}

/** The format of text fields of a configuration, such as the cluster's name. */
const NAME = /^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$/;

/**
 * Reads the founding nodes. If only their number is given, they are assigned to the `zones` in
 * turn.
 */
function readNodes(fields: Fields, zones: readonly string[]): RingMember[] {
  const given = fields.raw("nodes") ?? 5;
  if (typeof given !== "object") {
    const count = fields.integer("nodes", 1, NODES_MAX, 5);
    if (count < zones.length) {
      const list = `a list such as [{"id": "n1", "zone": "${zones[0]}"}]`;
      fields.fail("nodes", `at least ${zones.length}, one for each of network.zones, or ${list}`);
    }
    return Array.from({ length: count }, (_, i) => {
      const zone = zones[i % zones.length];
      return { id: `n${i + 1}`, weight: 1, ...zone !== undefined && { zone } };
    });
  }
  const nodes = fields.objects("nodes", NODES_MAX, readNode);
  if (nodes.length === 0) fields.fail("nodes", "a number from 1, or a list of at least one node");
  requireUniqueIds("nodes", nodes, []);
  return nodes;
}

function readNode(node: Fields): RingMember {
  const id = node.text("id", ID, ID_RULE);
  const weight = node.number("weight", 0.01, 100, 1);
  const zone = node.has("zone") ? { zone: node.text("zone", ID, ZONE_RULE) } : {};
  node.refuseOthers();
  return { id, weight, ...zone };
}

/**
 * Reads the spares. If the founders are given as a number, a spare without a zone gets the zone of
 * the founder at the same position: the first spare that of n1, the second that of n2, and so on.
 */
function readSpares(fields: Fields, nodes: readonly RingMember[]): RingMember[] {
  const spares = fields.objects("spares", NODES_MAX, readNode);
  requireUniqueIds("spares", spares, nodes);
  if (typeof fields.raw("nodes") === "object") return spares;
  return spares.map((spare, i) => {
    const zone = spare.zone ?? nodes[i % nodes.length]?.zone;
    return zone === undefined ? spare : { ...spare, zone };
  });
}

function requireUniqueIds(
  list: string,
  nodes: readonly RingMember[],
  others: readonly RingMember[],
): void {
  const taken = new Set(others.map(({ id }) => id));
  for (const [i, { id }] of nodes.entries()) {
    if (taken.has(id)) {
      throw new ScenarioError(`${list}[${i}].id`, "an id that no other node has", id);
    }
    taken.add(id);
  }
}

/**
 * The default settings of a scenario: background work and sloppy quorums are off unless the
 * scenario turns them on.
 */
export const BACKGROUND_OFF = {
  sloppy: false,
  hintedHandoff: false,
  gossipIntervalMs: 0,
  antiEntropyIntervalMs: 0,
  scrubIntervalMs: 0,
  reapIntervalMs: 0,
} as const;

/**
 * Reads the cluster's settings. Each field must have the type of its default, and `clusterConfig`
 * checks the values.
 */
function readConfig(fields: Fields, nodes: number): ClusterConfig {
  // A cluster of more than 64 nodes gets more partitions by default, because every node must own
  // one.
  const given: Record<string, unknown> = nodes <= 64 ? {} : { partitions: 4 * nodes };
  for (const [name, standard] of Object.entries(clusterConfig())) {
    if (!fields.has(name)) continue;
    if (typeof standard === "boolean") given[name] = fields.boolean(name, standard);
    else if (typeof standard === "string") {
      given[name] = fields.text(name, NAME, "1 to 64 of A-Z a-z 0-9 . _ -");
    } else given[name] = fields.number(name, 0, Number.MAX_SAFE_INTEGER);
  }
  fields.refuseOthers();
  try {
    return clusterConfig({ ...BACKGROUND_OFF, ...given } as Partial<ClusterConfig>);
  } catch (error) {
    if (error instanceof ConfigError) throw new ConfigError(`config.${error.message}`);
    throw error;
  }
}

/**
 * Throws if the jumps and skews of one node's clock add up to more than `CLOCK_OFFSET_MS_MAX`, in
 * whatever direction. That keeps every clock above zero.
 */
function requireClocksInBounds(scenario: Scenario): void {
  for (const { id, zone } of [...scenario.nodes, ...scenario.spares]) {
    const mayHit = (fault: Fault): boolean =>
      "node" in fault ? fault.node === id || fault.node === ANY_NODE : zoneOf(fault) === zone;
    const offsetMs = clocksMs(scenario.faults.filter(mayHit));
    if (offsetMs > CLOCK_OFFSET_MS_MAX) {
      throw new ScenarioError(
        "faults",
        `such that they shift the clock of a node by at most ${CLOCK_OFFSET_MS_MAX} ms in total`,
        `${offsetMs} ms at ${id}`,
      );
    }
  }
}
