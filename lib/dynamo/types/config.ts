/**
 * A cluster's configuration. `FixedConfig` is set when the cluster is created and never changes.
 * The rest may differ from start to start, and a request may override some of it.
 */
import { type Partitioning, PARTITIONINGS } from "../ring/ring_state.ts";
import { VERSION_MODES, type VersionMode } from "../versions/versions.ts";

/** Fixed when the cluster is created, and stored on every node. */
export interface FixedConfig {
  readonly cluster: string;
  /** N, the replicas of a key. */
  readonly n: number;
  readonly partitioning: Partitioning;
  /** Q, the equal partitions. */
  readonly partitions: number;
  /** Tokens of a node of weight 1, under the two random partitionings. */
  readonly tokensPerNode: number;
  readonly mode: VersionMode;
}

/** How a node outside a key's primaries chooses who coordinates (SOSP 2007, sections 4.5, 5 and 6.4). */
export type CoordinatorChoice = "first" | "random" | "fastest" | "least-loaded";
export const COORDINATOR_CHOICES: readonly CoordinatorChoice[] = [
  "first",
  "random",
  "fastest",
  "least-loaded",
];

/**
 * When a replica acknowledges a write: `commit`, once it is on the disk; `buffered`, once it is in
 * memory, while one replica still commits first (SOSP 2007, section 6.1).
 */
type Durability = "commit" | "buffered";
export const DURABILITIES: readonly Durability[] = ["commit", "buffered"];

/**
 * Whom a read asks: `all` N replicas, as in the paper; or a `quorum` of R, and others only when an
 * answer is late or fails.
 */
type ReadFanoutChoice = "all" | "quorum";
export const READ_FANOUTS: readonly ReadFanoutChoice[] = ["all", "quorum"];

/** May differ from start to start. */
export interface TunableConfig {
  readonly r: number;
  readonly w: number;
  readonly pr: number;
  readonly pw: number;
  readonly sloppy: boolean;
  readonly timeoutMs: number;
  /** How long a replica may be silent before it is passed over. */
  readonly patienceMs: number;
  readonly coordinator: CoordinatorChoice;
  readonly durability: Durability;
  readonly readFanout: ReadFanoutChoice;
  readonly readRepair: boolean;
  /**
   * Off: a sloppy quorum still takes writes with hints, but they are not delivered (for
   * experiments).
   */
  readonly hintedHandoff: boolean;
  /** How often a node gossips with one peer; 0 turns gossip and failure detection off. */
  readonly gossipIntervalMs: number;
  /** Let the interval shrink while the view changes, and relax in calm. */
  readonly adaptiveGossip: boolean;
  readonly phiThreshold: number;
  readonly phiWindow: number;
  /** Hints that a node holds for others; past it, it refuses and the next fallback is asked. */
  readonly hintsMax: number;
  /** After this long a hint goes to the key's other owners instead of its target. */
  readonly hintTtlMs: number;
  /** How often undelivered hints are looked at. */
  readonly handoffIntervalMs: number;
  /** How often a node compares trees with one co-owner; 0 turns anti-entropy off. */
  readonly antiEntropyIntervalMs: number;
  /** How often one owned range is read from the disk and held against its tree; 0 never. */
  readonly scrubIntervalMs: number;
  /**
   * How old a tombstone must be to be reaped. No request may last longer, so a client that is still
   * waiting for its write never finds the key's history gone.
   */
  readonly tombstoneGraceMs: number;
  /** How often a node looks at a page of its disk for tombstones; 0 turns reaping off. */
  readonly reapIntervalMs: number;
  /** Keys repaired at once by one exchange. */
  readonly antiEntropyKeysMax: number;
  /** Background work waits while more than 1% of a minute's disk accesses take longer (section 6.5). */
  readonly storageSlowMs: number;
  /** Hints under way from one holder to one target, and into one receiver from all holders. */
  readonly handoffSendMax: number;
  readonly handoffReceiveMax: number;
  /** Ranges that a node takes over at once, and keys under way for each of them. */
  readonly transfersMax: number;
  readonly transferKeysMax: number;
  /** Client requests that a node coordinates or forwards at once; past it, 503. */
  readonly requestsMax: number;
  /** Likewise while requests and repairs under way have so many bytes of values in memory. */
  readonly requestBytesMax: number;
  /** A put that would leave more siblings is refused (409). */
  readonly siblingsMax: number;
  /** From this many siblings on, `/status` warns. */
  readonly siblingsWarn: number;
  /**
   * A put after which a key has several siblings with more bytes than this together is refused, unless
   * it reduces them.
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
/** The names of clusters, nodes and zones. */
export const NAME_PATTERN = /^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$/;
export const NAME_RULE = "1 to 64 of A-Z a-z 0-9 . _ - and start with a letter or digit";

/** But for `patienceMs`, which follows from `timeoutMs`. */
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
 * The minimum and maximum of every number. R, W, PR and PW are also at most N. All are whole numbers
 * but `phiThreshold`, which must be above its minimum.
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

/** The values of every setting that is a choice. */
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

/** The configuration with defaults filled in. Throws {@link ConfigError} naming field, value and what is allowed. */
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

/** The longest timeout that a request may ask for, ms. */
export function timeoutMsMax({ tombstoneGraceMs, reapIntervalMs }: TunableConfig): number {
  return reapIntervalMs === 0 ? TIMEOUT_MS_MAX : Math.min(TIMEOUT_MS_MAX, tombstoneGraceMs);
}

/** The fields a node checks against what it has stored: starting with others is refused. */
export function fixedPart(config: ClusterConfig): FixedConfig {
  const { cluster, n, partitioning, partitions, tokensPerNode, mode } = config;
  return { cluster, n, partitioning, partitions, tokensPerNode, mode };
}

/** The settings that may differ from start to start. */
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
