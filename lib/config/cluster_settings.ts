/**
 * The settings with which a cluster can be launched, as data. The dashboard's form, its API and the
 * flags of `deno task cluster` are made from this table, so they have the same names, texts and limits.
 */
import {
  type ClusterConfig,
  clusterConfig,
  CONFIG_BOUNDS,
  CONFIG_CHOICES,
  type SettingOf,
} from "../dynamo/types/config.ts";
import { LOSS_MAX } from "./cluster_fits.ts";
import type { ParameterInput } from "./parameter_input.ts";

/**
 * The headings under which the settings are grouped. The group of the most common settings comes
 * first.
 */
export const SETTING_GROUPS = [
  "Cluster",
  "Ring",
  "Requests",
  "Versions",
  "Repair",
  "Gossip and failure detection",
  "Limits",
] as const;
export type SettingGroup = typeof SETTING_GROUPS[number];

interface Description {
  readonly group: SettingGroup;
  readonly label: string;
  /**
   * The setting's help text. It follows the flag in `--help`, and appears with a capital letter
   * below the form's field.
   */
  readonly about: string;
  readonly unit?: string;
  /** A description of the default, if the default depends on other settings. */
  readonly otherwise?: string;
  /** For a setting with a fixed set of choices, what each choice means. */
  readonly options?: Readonly<Record<string, string>>;
}

export interface ClusterSetting extends Description {
  readonly name: string;
  readonly input: ParameterInput;
  /** The default value, or null if the setting has no fixed default. */
  readonly default: string | number | boolean | null;
}

type ConfigField = Exclude<keyof ClusterConfig, "cluster">;

const MS = { unit: "ms" };
const INTERVAL = "0 turns it off";

/** The description of each setting, in the order in which the form shows them. */
const CONFIG: { readonly [field in ConfigField]: Description } = {
  n: { group: "Cluster", label: "N", about: "copies of each key" },
  r: { group: "Cluster", label: "R", about: "nodes that must answer a get" },
  w: { group: "Cluster", label: "W", about: "nodes that must acknowledge a put" },

  partitioning: {
    group: "Ring",
    label: "Partitioning",
    about: "how the ring is partitioned",
    options: {
      "equal-partitions":
        "strategy 3 of the paper: Q equal partitions, shared out evenly. The best balance",
      "random-tokens":
        "strategy 1: each node takes random positions (tokens), which divide the ring",
      "random-tokens-equal-partitions":
        "strategy 2: Q equal partitions; random tokens decide which nodes own them",
    },
  },
  partitions: {
    group: "Ring",
    label: "Partitions, Q",
    about: "number of equal partitions; not used by random-tokens",
  },
  tokensPerNode: {
    group: "Ring",
    label: "Tokens per node",
    about: "random ring positions of each node; not used by equal-partitions",
  },

  sloppy: {
    group: "Requests",
    label: "Sloppy quorum",
    about: "whether other nodes stand in for owners that are down",
  },
  pr: { group: "Requests", label: "PR", about: "how many of R must be owners" },
  pw: { group: "Requests", label: "PW", about: "how many of W must be owners" },
  timeoutMs: {
    group: "Requests",
    label: "Timeout",
    about: "how long a request may take",
    ...MS,
  },
  patienceMs: {
    group: "Requests",
    label: "Patience",
    about: "how long a node may be silent before another node is asked",
    otherwise: "a quarter of the timeout",
    ...MS,
  },
  coordinator: {
    group: "Requests",
    label: "Coordinator",
    about: "where a node forwards a request for a key of which it is not an owner",
    options: {
      "first": "the first node of the key’s preference list that is up",
      "random": "a random owner of the key: spreads the load of hot keys",
      "fastest": "the owner that was fastest in the last read (section 5 of the paper)",
      "least-loaded": "the less busy of two random owners of the key",
    },
  },
  readFanout: {
    group: "Requests",
    label: "Read fan-out",
    about: "how many nodes a get asks",
    options: {
      "all": "all N, as in the paper: every get finds the stale copies",
      "quorum": "the R fastest, and another when an answer is late or fails; a few gets ask all",
    },
  },
  durability: {
    group: "Requests",
    label: "Durability",
    about: "when a node acknowledges a write",
    options: {
      "commit": "once it is on the disk",
      "buffered": "once it is in memory; one node still stores it first (section 6.1)",
    },
  },

  mode: {
    group: "Versions",
    label: "Versions",
    about: "how concurrent writes are told apart",
    options: {
      "dvv": "dotted version vectors: exactly the concurrent writes become siblings",
      "vector-clock": "plain vector clocks, as in the paper: can create false siblings",
      "lww":
        "last writer wins by timestamp, which is the coordinator's clock, raised above all stamps that it has seen for the key: concurrent writes are lost silently",
    },
  },
  siblingsMax: {
    group: "Versions",
    label: "Most siblings",
    about: "a put that would leave more versions of a key is refused",
  },
  siblingsWarn: {
    group: "Versions",
    label: "Warn from siblings",
    about: "a node’s status warns of keys with so many versions",
  },
  siblingBytesMax: {
    group: "Versions",
    label: "Most sibling bytes",
    about: "the same limit for the size of all versions of a key together",
    unit: "bytes",
  },

  readRepair: {
    group: "Repair",
    label: "Read repair",
    about: "whether a get updates the stale copies that it finds",
  },
  hintedHandoff: {
    group: "Repair",
    label: "Hinted handoff",
    about: "whether writes taken for another node are delivered to it later",
  },
  handoffIntervalMs: {
    group: "Repair",
    label: "Handoff interval",
    about: "how often a node tries to deliver hints",
    ...MS,
  },
  hintTtlMs: {
    group: "Repair",
    label: "Hint lifetime",
    about: "after this time a hint goes to the key’s other owners",
    ...MS,
  },
  antiEntropyIntervalMs: {
    group: "Repair",
    label: "Anti-entropy interval",
    about: `how often a node compares its keys with another owner; ${INTERVAL}`,
    ...MS,
  },
  scrubIntervalMs: {
    group: "Repair",
    label: "Scrub interval",
    about: `how often a range is read from the disk to find damage; ${INTERVAL}`,
    ...MS,
  },
  reapIntervalMs: {
    group: "Repair",
    label: "Reap interval",
    about: `how often a node looks for old tombstones to remove; ${INTERVAL}`,
    ...MS,
  },
  tombstoneGraceMs: {
    group: "Repair",
    label: "Tombstone age",
    about: "how old a tombstone must be to be removed",
    ...MS,
  },

  gossipIntervalMs: {
    group: "Gossip and failure detection",
    label: "Gossip interval",
    about: `how often a node gossips with another one; ${INTERVAL}, with failure detection`,
    ...MS,
  },
  adaptiveGossip: {
    group: "Gossip and failure detection",
    label: "Adaptive interval",
    about: "whether nodes gossip more often while something changes, and less often in calm",
  },
  phiThreshold: {
    group: "Gossip and failure detection",
    label: "Phi threshold",
    about: "a node with a higher phi is believed down: lower is faster, with more false alarms",
  },
  phiWindow: {
    group: "Gossip and failure detection",
    label: "Phi window",
    about: "number of heartbeats from which phi is computed",
  },

  requestsMax: {
    group: "Limits",
    label: "Requests at once",
    about: "client requests that a node accepts at once; others get 503",
  },
  requestBytesMax: {
    group: "Limits",
    label: "Request bytes",
    about: "the same limit for the size of their values",
    unit: "bytes",
  },
  hintsMax: { group: "Limits", label: "Hints", about: "hints that a node holds for others" },
  handoffSendMax: {
    group: "Limits",
    label: "Hints sent at once",
    about: "hints under way from one node to another",
  },
  handoffReceiveMax: {
    group: "Limits",
    label: "Hints received at once",
    about: "hints under way to one node",
  },
  antiEntropyKeysMax: {
    group: "Limits",
    label: "Keys repaired at once",
    about: "keys that a node repairs at once after a comparison",
  },
  storageSlowMs: {
    group: "Limits",
    label: "Slow disk",
    about: "background work slows down while more than 1% of disk accesses take longer",
    ...MS,
  },
  transfersMax: {
    group: "Limits",
    label: "Transfers at once",
    about: "ranges that a joining node takes over at once",
  },
  transferKeysMax: {
    group: "Limits",
    label: "Keys per transfer",
    about: "keys under way at once for each of these ranges",
  },
};

/** The help texts of the launch options that are not part of the cluster's configuration. */
export const LAUNCH_ABOUT = {
  nodes: "number of node processes",
  latency:
    "delay of the messages between nodes, ms: all=10, all=uniform(0,20), all=LNKD-DISK, or " +
    "for single kinds of message: all=1;W=10",
  loss: `share of the messages between nodes that are lost, 0 to ${LOSS_MAX}`,
  weights: "relative capacities, one for each node: 1,1,2",
  zones: "one for each node; the copies of a key are placed in different zones: a,a,b",
  seed: "seed for the ring's random choices",
  allowOrigin: "a web origin that may read answers; can be given several times",
} as const;

/** Every setting of a cluster's configuration, with its description, kind of input and default. */
export const CONFIG_SETTINGS: readonly ClusterSetting[] = (() => {
  const defaults = clusterConfig();
  return (Object.keys(CONFIG) as ConfigField[]).map((name) => ({
    ...CONFIG[name],
    name,
    input: inputOf(name),
    default: CONFIG[name].otherwise === undefined ? defaults[name] : null,
  }));
})();

function inputOf(name: ConfigField): ParameterInput {
  if (isIn(CONFIG_CHOICES, name)) return { kind: "choice", options: CONFIG_CHOICES[name] };
  if (isIn(CONFIG_BOUNDS, name)) {
    const [least, most] = CONFIG_BOUNDS[name];
    return { kind: "number", isWhole: name !== "phiThreshold", least, most };
  }
  // Only booleans are left here. This line stops compiling if a setting of another type is added,
  // which then needs its own kind of input.
  name satisfies SettingOf<boolean>;
  return { kind: "flag" };
}

function isIn<T extends object>(table: T, name: PropertyKey): name is keyof T {
  return name in table;
}

/**
 * Returns the command-line flag of a setting, such as `--gossip-interval-ms` for
 * `gossipIntervalMs`.
 */
export function flagOf(setting: string): string {
  return `--${setting.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)}`;
}
