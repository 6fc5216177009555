/**
 * The initial configuration of a cluster of local processes. It is made once, stored in
 * `cluster.json`, and read again when the cluster is restarted on the same directory.
 *
 * Its fixed part never changes (name, N, partitioning, Q, tokens, mode, members with their weights
 * and zones, the ring), because it determines where keys are stored. Defaults such as R, W and
 * timeouts, and the members' addresses, can change at every start. The ids of the members' data
 * directories are assigned here too; see `assigned_identity.ts`.
 */
import { closest } from "fastest-levenshtein";
import { makeInitialRing } from "../../lib/dynamo/ring/initial_ring.ts";
import type { RingMember, RingState } from "../../lib/dynamo/ring/ring_state.ts";
import {
  type ClusterConfig,
  clusterConfig,
  ConfigError,
  fixedPart,
  NAME_PATTERN,
  NAME_RULE,
} from "../../lib/dynamo/types/config.ts";
import type { Member } from "../../lib/dynamo/types/ids.ts";
import type { InitialClusterConfig } from "../../lib/dynamo/types/initial_config.ts";
import { WEIGHT_MAX } from "../../lib/node_api/limits.ts";
import { SeededRandom } from "../../lib/random/seeded.ts";
import { requireFits } from "../../lib/config/cluster_fits.ts";
import { isOfFormat1, withPresentSettings } from "../storage/migration/format1_cluster.ts";
import { fits } from "../codec/guards.ts";
import { ID } from "../codec/record_guards.ts";
import { drawDataId } from "../storage/disk/assigned_identity.ts";
import { defaultRingSeed } from "../system/ring_seed.ts";

/** The options of a new or restarted cluster. An omitted one takes its stored value or default. */
export interface InitialConfigOptions {
  readonly nodes?: number;
  readonly config?: Partial<ClusterConfig>;
  /** The relative capacity of each node, in the order of their ids. Default: 1 for each. */
  readonly weights?: readonly number[];
  /** The zone of each node. The replicas of a key are placed in different zones. */
  readonly zones?: readonly string[];
  /** A latency spec (`lib/random/latency.ts`) for the messages between nodes. */
  readonly latency?: string;
  /** The seed from which the ring's tokens are drawn. Default: random. */
  readonly seed?: number | string;
  /** An existing ring with its members, to be used instead of `weights`, `zones` and `seed`. */
  readonly drawn?: { readonly members: readonly RingMember[]; readonly ring: RingState };
}

export const NODES_DEFAULT = 5;
export const NODES_MAX = 100;

/**
 * Makes the configuration of a new cluster, with members n1, n2, … at `urls`. Throws
 * {@link ConfigError}.
 */
export function makeInitialConfig(
  options: InitialConfigOptions,
  urls: readonly string[],
): InitialClusterConfig {
  const config = clusterConfig({
    ...options.config,
    // The default name is random, so that two clusters on one machine have different names.
    cluster: options.config?.cluster ?? `dynamo-${crypto.randomUUID().slice(0, 6)}`,
  });
  const { drawn } = options;
  if (drawn !== undefined) {
    // Copy only id, weight and zone. The members' old URLs and data ids do not apply here.
    const members = drawn.members.map(({ id, weight, zone }, i) => ({
      id,
      url: urls[i] as string,
      weight,
      ...(zone === undefined ? {} : { zone }),
      dataId: drawDataId(),
    }));
    return { config, members, ring: drawn.ring };
  }
  const members = membersOf(options, urls);
  requireFits({ config, nodes: members.length, latency: options.latency });
  const seed = options.seed ?? defaultRingSeed() ?? crypto.randomUUID();
  return { config, members, ring: ringOf(config, members, seed) };
}

/**
 * Returns the stored configuration, updated for this start with the members' `urls` and the given
 * values of the settings that may change. Throws {@link ConfigError} if `options` contradict the
 * fixed part.
 */
export function reopenedConfig(
  stored: InitialClusterConfig,
  options: InitialConfigOptions,
  urls: readonly string[],
): InitialClusterConfig {
  const differences = differencesOf(stored, options);
  if (differences.length > 0) {
    const fixed = differences.map((each) => `${each.name} ${each.stored}`).join(", ");
    const given = differences.map((each) => `${each.name} ${each.given}`).join(", ");
    throw new ConfigError(
      `this cluster was created with ${fixed}, which cannot change: current value is ${given}. ` +
        "Omit it, or use another data directory",
    );
  }
  const { patienceMs, ...kept } = stored.config;
  // The default patience depends on the timeout, so giving a timeout drops the stored patience.
  const patience = options.config?.timeoutMs === undefined ? { patienceMs } : {};
  const config = clusterConfig({ ...kept, ...patience, ...options.config });
  const members = stored.members.map((member, i) => ({ ...member, url: urls[i] ?? member.url }));
  return { config, members, ring: stored.ring };
}

interface Difference {
  readonly name: string;
  readonly stored: string;
  readonly given: string;
}

function differencesOf(stored: InitialClusterConfig, options: InitialConfigOptions): Difference[] {
  const found: Difference[] = [];
  const compare = (name: string, before: unknown, given: unknown) => {
    if (given === undefined || JSON.stringify(before) === JSON.stringify(given)) return;
    found.push({ name, stored: String(before), given: String(given) });
  };
  const fixed = fixedPart(stored.config);
  for (const name of Object.keys(fixed) as (keyof typeof fixed)[]) {
    compare(name, fixed[name], options.config?.[name]);
  }
  compare("nodes", stored.members.length, options.nodes);
  compare("weights", stored.members.map((member) => member.weight), options.weights);
  compare("zones", stored.members.map((member) => member.zone ?? ""), options.zones);
  if (found.length === 0 && options.seed !== undefined) {
    const same = JSON.stringify(ringOf(stored.config, stored.members, options.seed).tokens) ===
      JSON.stringify(stored.ring.tokens);
    if (!same) found.push({ name: "seed", stored: "another", given: `${options.seed}` });
  }
  return found;
}

function ringOf(
  config: ClusterConfig,
  members: readonly Member[],
  seed: number | string,
): RingState {
  const ringMembers = members.map(({ id, weight, zone }) =>
    zone === undefined ? { id, weight } : { id, weight, zone }
  );
  return makeInitialRing(ringMembers, config, SeededRandom.from(seed).child("ring"));
}

function membersOf(options: InitialConfigOptions, urls: readonly string[]): Member[] {
  const { weights, zones } = options;
  requireNodes(urls.length);
  requireWeights(weights, urls.length);
  requireZones(zones, urls.length);
  return urls.map((url, i) => {
    const member = { id: `n${i + 1}`, url, weight: weights?.[i] ?? 1, dataId: drawDataId() };
    const zone = zones?.[i];
    return zone === undefined ? member : { ...member, zone };
  });
}

/** Throws {@link ConfigError} unless the list is absent, or has a valid weight for each node. */
export function requireWeights(weights: readonly number[] | undefined, nodes: number): void {
  if (weights === undefined) return;
  requireOneEach("weights", weights, nodes);
  for (const weight of weights) requireWeight(weight);
}

/** Throws {@link ConfigError} unless the list is absent, or has a valid zone for each node. */
export function requireZones(zones: readonly string[] | undefined, nodes: number): void {
  if (zones === undefined) return;
  requireOneEach("zones", zones, nodes);
  for (const zone of zones) requireZone(zone);
}

/** Returns the weight, or throws {@link ConfigError} if it is not a number in the allowed range. */
function requireWeight(weight: unknown): number {
  if (typeof weight === "number" && weight > 0 && weight <= WEIGHT_MAX) return weight;
  const given = typeof weight === "number" ? weight : JSON.stringify(weight);
  throw new ConfigError(
    `a weight must be a number above 0, at most ${WEIGHT_MAX}: current value is ${given}`,
  );
}

/** Returns the zone, or throws {@link ConfigError} if it is not a valid name. */
function requireZone(zone: unknown): string {
  if (typeof zone === "string" && NAME_PATTERN.test(zone)) return zone;
  throw new ConfigError(`a zone must be ${NAME_RULE}: current value is '${zone}'`);
}

/** Throws {@link ConfigError} unless this is a valid number of nodes for one machine. */
export function requireNodes(nodes: number): void {
  if (Number.isInteger(nodes) && nodes >= 1 && nodes <= NODES_MAX) return;
  throw new ConfigError(
    `nodes must be a whole number from 1 to ${NODES_MAX}: current value is ${nodes}`,
  );
}

function requireOneEach(name: string, values: readonly unknown[], nodes: number): void {
  if (values.length === nodes) return;
  throw new ConfigError(
    `${name} must name one for each of the ${nodes} nodes: ${values.length} are given`,
  );
}

/**
 * Parses `cluster.json`, which this program wrote. Throws {@link ConfigError} for a damaged file or one
 * of another program, because a wrong guess would misplace every key.
 */
export function parseInitialConfig(text: string, path: string): InitialClusterConfig {
  return withSettings(parseOutline(text, path));
}

function withSettings(json: InitialClusterConfig): InitialClusterConfig {
  if (isOfFormat1(json)) return withPresentSettings(json);
  const { config, members, ring } = json;
  return { config: clusterConfig(config), members, ring };
}

/** Parses the JSON, and checks that it has `config`, `members` and `ring`, but not its settings. */
function parseOutline(text: string, path: string): InitialClusterConfig {
  const refuse = (reason: string): never => {
    throw new ConfigError(`${path} is not a cluster's initial configuration: ${reason}`);
  };
  let json: Partial<InitialClusterConfig> | null = null;
  try {
    json = JSON.parse(text);
  } catch (error) {
    refuse((error as Error).message);
  }
  const { config, members, ring } = json ?? {};
  if (typeof config !== "object" || config === null) return refuse("it has no 'config'");
  if (!Array.isArray(members) || members.length === 0) return refuse("it has no 'members'");
  if (!Array.isArray(ring?.tokens) || ring.tokens.length === 0) return refuse("it has no 'ring'");
  if (ring.zoneRule !== undefined && ring.zoneRule !== "rounds") {
    refuse(`its zoneRule must be 'rounds' or absent: it is ${JSON.stringify(ring.zoneRule)}`);
  }
  for (const member of members) {
    if (typeof member?.id !== "string" || !URL.canParse(member?.url)) {
      refuse("a member lacks its id or url");
    }
    if (member.dataId !== undefined && !fits(ID, member.dataId)) {
      refuse(`the dataId of member '${member.id}' must be text`);
    }
  }
  return json as InitialClusterConfig;
}

/**
 * Parses an initial configuration that a person may have written. Unknown keys are refused, unlike
 * in a newer peer's answer, because a misspelt setting would silently keep its default. Throws
 * {@link ConfigError}.
 */
export function parseInitialConfigFile(text: string, path: string): InitialClusterConfig {
  const json = parseOutline(text.replace(/^\ufeff/, ""), path);
  const defaults: Readonly<Record<string, unknown>> = { ...clusterConfig() };
  const requireKeys = (place: string, given: object, known: readonly string[]) => {
    const unknown = Object.keys(given ?? {}).find((key) => !known.includes(key));
    if (unknown === undefined) return;
    const meant = closest(unknown, [...known]);
    throw new ConfigError(
      `${path} has the unknown key '${unknown}'${place}: did you mean '${meant}'?`,
    );
  };
  requireKeys("", json, ["config", "members", "ring"]);
  requireKeys(" in config", json.config, Object.keys(defaults));
  requireKeys(" in ring", json.ring, [
    "partitioning",
    "partitions",
    "tokens",
    "members",
    "segments",
    "zoneRule",
  ]);
  for (const member of [...json.members, ...json.ring.members ?? []]) {
    requireKeys(" in a member", member, ["id", "url", "weight", "zone", "dataId"]);
  }
  for (const token of json.ring.tokens) {
    requireKeys(" in a token", token, ["position", "owner", "epoch"]);
  }
  for (const [name, value] of Object.entries(json.config)) {
    if (typeof value === typeof defaults[name]) continue;
    const type = typeof defaults[name];
    throw new ConfigError(
      `${name} in ${path} must be a ${type}: current value is ${JSON.stringify(value)}`,
    );
  }
  return withSettings(json);
}
