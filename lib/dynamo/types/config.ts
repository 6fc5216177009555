/**
 * A cluster's configuration. `FixedConfig` is set when the cluster is created and never changes.
 * `TunableConfig` may differ from start to start, and a request may override some of its settings.
 */
import { type Partitioning, PARTITIONINGS } from "../ring/ring_state.ts";
import { VERSION_MODES, type VersionMode } from "../versions/versions.ts";

/** The settings that are fixed when the cluster is created. Every node stores them. */
export interface FixedConfig {
  readonly cluster: string;
  /** N, the number of replicas of each key. */
  readonly n: number;
  readonly partitioning: Partitioning;
  /** Q, the number of equal partitions of the ring; ignored under `random-tokens`. */
  readonly partitions: number;
  /** The number of tokens of a node of weight 1; ignored under `equal-partitions`. */
  readonly tokensPerNode: number;
  readonly mode: VersionMode;
}

/**
 * How a node chooses the owner to which it forwards a request, usually for a key that the node does
 * not own (SOSP 2007, sections 4.5, 5 and 6.4).
 */
export type CoordinatorChoice = "first" | "random" | "fastest" | "least-loaded";
export const COORDINATOR_CHOICES: readonly CoordinatorChoice[] = [
  "first",
  "random",
  "fastest",
  "least-loaded",
];

/**
 * When a replica acknowledges a write. With `commit`, it does so once the write is on its disk.
 * With `buffered`, it may do so from memory. But the first peer to which the coordinator sends the
 * write, or the coordinator if N = 1, still commits first (SOSP 2007, section 6.1).
 */
type Durability = "commit" | "buffered";
export const DURABILITIES: readonly Durability[] = ["commit", "buffered"];

/**
 * The replicas that a read asks. With `all`, a read asks N replicas, as in the paper. With
 * `quorum`, most reads first ask only as many as they need, usually R. They ask others if, for
 * example, an answer is late or fails.
 */
type ReadFanoutChoice = "all" | "quorum";
export const READ_FANOUTS: readonly ReadFanoutChoice[] = ["all", "quorum"];

/** The settings that may differ from one start of a node to the next. */
export interface TunableConfig {
  readonly r: number;
  readonly w: number;
  readonly pr: number;
  readonly pw: number;
  readonly sloppy: boolean;
  readonly timeoutMs: number;
  /** How long a coordinator waits for a silent replica before it tries to ask another node too. */
  readonly patienceMs: number;
  readonly coordinator: CoordinatorChoice;
  readonly durability: Durability;
  readonly readFanout: ReadFanoutChoice;
  readonly readRepair: boolean;
  /** If false, stand-ins still store hints but never deliver them. This is for experiments. */
  readonly hintedHandoff: boolean;
  /** The base time between a node's gossip rounds; 0 turns gossip and failure detection off. */
  readonly gossipIntervalMs: number;
  /** True if the gossip interval shrinks after a change, and grows while nothing changes. */
  readonly adaptiveGossip: boolean;
  readonly phiThreshold: number;
  readonly phiWindow: number;
  /** A node with at least this many hints refuses new ones. Another stand-in may then be asked. */
  readonly hintsMax: number;
  /** The age after which a hint whose target is still down may go to another owner instead. */
  readonly hintTtlMs: number;
  /** The time between a node's attempts to deliver its hints. */
  readonly handoffIntervalMs: number;
  /** The time between a node's periodic anti-entropy exchanges; 0 turns its anti-entropy off. */
  readonly antiEntropyIntervalMs: number;
  /**
   * The time between scrubs, each of which checks one range on the disk against its Merkle tree.
   * There is no scrub if this setting or `antiEntropyIntervalMs` is 0.
   */
  readonly scrubIntervalMs: number;
  /**
   * The age that a tombstone must reach before it is reaped, if clocks are right. While reaping is
   * on, no request may have a longer timeout, so a write is not deleted and reaped while its client
   * still waits.
   */
  readonly tombstoneGraceMs: number;
  /** The time between a node's searches of its disk for tombstones to reap; 0 turns them off. */
  readonly reapIntervalMs: number;
  /** The most keys that one anti-entropy exchange repairs at once. */
  readonly antiEntropyKeysMax: number;
  /**
   * A disk in use is busy while more than 1% of the last minute's sampled accesses took longer than
   * this time. Background work then slows down (SOSP 2007, section 6.5).
   */
  readonly storageSlowMs: number;
  /** The most hints that a node sends to one target at once. */
  readonly handoffSendMax: number;
  /** The most deliveries of hints that a node accepts at once, from all stand-ins together. */
  readonly handoffReceiveMax: number;
  /** The most ranges that a node copies from other nodes at once. */
  readonly transfersMax: number;
  /** The most keys that the transfer of one range fetches at once. */
  readonly transferKeysMax: number;
  /** The most requests of its own clients that a node serves at once. Further requests get 503. */
  readonly requestsMax: number;
  /**
   * A node refuses clients' requests, forwarded ones included, while its open requests and
   * background work hold at least this many bytes of values.
   */
  readonly requestBytesMax: number;
  /**
   * A coordinator refuses a write (409) that would raise a key's number of siblings above this
   * limit. Merging the copies of replicas can still exceed the limit.
   */
  readonly siblingsMax: number;
  /** `/status` warns of keys that had at least this many siblings after a change in this run. */
  readonly siblingsWarn: number;
  /**
   * A coordinator refuses a write that would raise the total bytes of a key's siblings above this
   * limit. A write that leaves only one version is exempt.
   */
  readonly siblingBytesMax: number;
}

export interface ClusterConfig extends FixedConfig, TunableConfig {}

export const TIMEOUT_MS_MIN = 1;
export const TIMEOUT_MS_MAX = 600_000;
export const N_MAX = 20;
const PARTITIONS_MAX = 65_536;
const TOKENS_PER_NODE_MAX = 1_024;
export const KEY_BYTES_MAX = 1_024;
export const VALUE_BYTES_MAX = 1_048_576;
/** The pattern that the names of clusters, nodes and zones must match. */
export const NAME_PATTERN = /^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$/;
export const NAME_RULE = "1 to 64 of A-Z a-z 0-9 . _ - and start with a letter or digit";

/** The default settings. R and W default to at most N, and `patienceMs` to `timeoutMs` / 4. */
const DEFAULTS: Omit<ClusterConfig, "patienceMs"> = {
  cluster: "dynamo",
  n: 3,
  partitioning: "equal-partitions",
  partitions: 128,
  tokensPerNode: 32,
  mode: "dvv",
  r: 2,
  w: 2,
  pr: 0,
  pw: 0,
  sloppy: true,
  timeoutMs: 2_000,
  coordinator: "first",
  durability: "commit",
  readFanout: "all",
  readRepair: true,
  hintedHandoff: true,
  gossipIntervalMs: 1_000,
  adaptiveGossip: false,
  phiThreshold: 8,
  phiWindow: 100,
  hintsMax: 100_000,
  hintTtlMs: 3 * 3_600_000,
  handoffIntervalMs: 1_000,
  antiEntropyIntervalMs: 5_000,
  scrubIntervalMs: 10_000,
  tombstoneGraceMs: 24 * 3_600_000,
  reapIntervalMs: 60_000,
  antiEntropyKeysMax: 16,
  storageSlowMs: 50,
  handoffSendMax: 16,
  handoffReceiveMax: 64,
  transfersMax: 4,
  transferKeysMax: 16,
  requestsMax: 4_096,
  requestBytesMax: 256 * 1_048_576,
  siblingsMax: 100,
  siblingsWarn: 25,
  siblingBytesMax: 8 * 1_048_576,
};

const DAY_MS = 24 * 3_600_000;

/** The names of the settings whose values are of the type `T`. */
export type SettingOf<T> = {
  [name in keyof ClusterConfig]-?: NonNullable<ClusterConfig[name]> extends T ? name : never;
}[keyof ClusterConfig];

/**
 * The minimum and maximum of each numeric setting. R, W, PR and PW must also be at most N. All
 * values are whole numbers, except `phiThreshold`, which must be strictly above its minimum.
 */
export const CONFIG_BOUNDS: Readonly<Record<SettingOf<number>, readonly [number, number]>> = {
  n: [1, N_MAX],
  r: [1, N_MAX],
  w: [1, N_MAX],
  pr: [0, N_MAX],
  pw: [0, N_MAX],
  partitions: [1, PARTITIONS_MAX],
  tokensPerNode: [1, TOKENS_PER_NODE_MAX],
  timeoutMs: [TIMEOUT_MS_MIN, TIMEOUT_MS_MAX],
  patienceMs: [TIMEOUT_MS_MIN, TIMEOUT_MS_MAX],
  requestsMax: [1, 1_000_000],
  requestBytesMax: [1, 2 ** 40],
  siblingsMax: [1, 10_000],
  siblingsWarn: [1, 10_000],
  siblingBytesMax: [1, 1_073_741_824],
  gossipIntervalMs: [0, TIMEOUT_MS_MAX],
  phiWindow: [1, 10_000],
  hintsMax: [0, 100_000_000],
  hintTtlMs: [1, 365 * DAY_MS],
  handoffIntervalMs: [1, TIMEOUT_MS_MAX],
  antiEntropyIntervalMs: [0, TIMEOUT_MS_MAX],
  scrubIntervalMs: [0, DAY_MS],
  tombstoneGraceMs: [0, 365 * DAY_MS],
  reapIntervalMs: [0, DAY_MS],
  antiEntropyKeysMax: [1, 10_000],
  storageSlowMs: [1, TIMEOUT_MS_MAX],
  handoffSendMax: [1, 10_000],
  handoffReceiveMax: [1, 10_000],
  transfersMax: [1, 10_000],
  transferKeysMax: [1, 10_000],
  phiThreshold: [0, 100],
};

/** The allowed values of each setting that is a choice among names. */
export const CONFIG_CHOICES: {
  readonly [name in Exclude<SettingOf<string>, "cluster">]: readonly ClusterConfig[name][];
} = {
  partitioning: PARTITIONINGS,
  mode: VERSION_MODES,
  durability: DURABILITIES,
  readFanout: READ_FANOUTS,
  coordinator: COORDINATOR_CHOICES,
};

const QUORUMS: readonly string[] = ["r", "w", "pr", "pw"];

/** Thrown for an invalid configuration or option; the message is for the person who gave it. */
export class ConfigError extends Error {
  override name = "ConfigError";
}

/**
 * Fills in the defaults, and validates the configuration. Throws a {@link ConfigError} that names
 * the invalid setting, its value and what is allowed.
 */
export function clusterConfig(given: Partial<ClusterConfig> = {}): ClusterConfig {
  const timeoutMs = given.timeoutMs ?? DEFAULTS.timeoutMs;
  const n = given.n ?? DEFAULTS.n;
  const config: ClusterConfig = {
    ...DEFAULTS,
    r: Math.min(DEFAULTS.r, n),
    w: Math.min(DEFAULTS.w, n),
    patienceMs: Math.max(1, Math.round(timeoutMs / 4)),
    ...given,
  };
  if (!NAME_PATTERN.test(config.cluster)) {
    throw new ConfigError(`cluster must be ${NAME_RULE}: current value is '${config.cluster}'`);
  }
  for (const [field, [least, most]] of Object.entries(CONFIG_BOUNDS)) {
    const value = config[field as SettingOf<number>];
    if (field !== "phiThreshold") {
      requireInteger(field, value, least, QUORUMS.includes(field) ? config.n : most);
    } else if (!(value > least && value <= most)) {
      throw new ConfigError(
        `${field} must be above ${least} and at most ${most}: current value is ${value}`,
      );
    }
  }
  requireGrace(config);
  for (const [field, choices] of Object.entries<readonly string[]>(CONFIG_CHOICES)) {
    requireOneOf(field, config[field as keyof typeof CONFIG_CHOICES], choices);
  }
  return config;
}

function requireGrace({ tombstoneGraceMs, timeoutMs, reapIntervalMs }: ClusterConfig): void {
  if (reapIntervalMs === 0 || tombstoneGraceMs >= timeoutMs) return;
  throw new ConfigError(
    `tombstoneGraceMs must be at least timeoutMs (${timeoutMs}) while reapIntervalMs is not 0: ` +
      `current value is ${tombstoneGraceMs}`,
  );
}

/** Returns the longest timeout that a request may ask for, in ms. */
export function timeoutMsMax({ tombstoneGraceMs, reapIntervalMs }: TunableConfig): number {
  return reapIntervalMs === 0 ? TIMEOUT_MS_MAX : Math.min(TIMEOUT_MS_MAX, tombstoneGraceMs);
}

/** Returns the fixed settings. A node refuses to start if a flag contradicts its cluster's. */
export function fixedPart(config: ClusterConfig): FixedConfig {
  const { cluster, n, partitioning, partitions, tokensPerNode, mode } = config;
  return { cluster, n, partitioning, partitions, tokensPerNode, mode };
}

/** Returns the settings that may differ from one start of a node to the next. */
export function tunablePart(config: ClusterConfig): TunableConfig {
  const fixed = fixedPart(config);
  const tunables = Object.entries(config).filter(([name]) => !(name in fixed));
  return Object.fromEntries(tunables) as unknown as TunableConfig;
}

export function requireInteger(name: string, value: number, least: number, most: number): void {
  if (!Number.isInteger(value) || value < least || value > most) {
    throw new ConfigError(
      `${name} must be a whole number from ${least} to ${most}: current value is ${value}`,
    );
  }
}

export function requireOneOf<T extends string>(
  name: string,
  value: T,
  allowed: readonly T[],
): void {
  if (!allowed.includes(value)) {
    throw new ConfigError(
      `${name} must be one of ${allowed.join(", ")}: current value is '${value}'`,
    );
  }
}
