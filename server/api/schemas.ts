/**
 * Schemas of the API's input, with limits, and of its output. An error names the field, says what
 * is allowed, and has the given value. The same schemas describe the API at `/api/openapi.json`.
 */
import { z } from "@hono/zod-openapi";
import { startOfJson } from "../../lib/text/json_text.ts";
import { CLUSTER_ACTS, KEY_CHOICES, NODE_ACTS } from "../../contract/api.ts";
import { LAUNCH_LIMITS } from "../../contract/forms/launch_fields.ts";
import { type ClusterConfig, N_MAX, VALUE_BYTES_MAX } from "../../lib/dynamo/types/config.ts";
import {
  type ClusterSetting,
  CONFIG_SETTINGS,
  LAUNCH_ABOUT,
} from "../../lib/config/cluster_settings.ts";
import { WORKLOADS } from "../../lib/load/workloads.ts";
import { THRESHOLD_FORMAT } from "../../lib/load/thresholds.ts";
import { LOSS_MAX } from "../../lib/config/cluster_fits.ts";

/** The pattern of a cluster's name, which must work as a path segment and as a label in metrics. */
export const NAME = /^[a-z0-9][a-z0-9-]{0,39}$/;
const LATENCY_CHARACTERS_MAX = 1_000;
const LOAD_COUNT_MAX = 1_000_000;
const LOAD_SECONDS_MAX = 86_400;
const LOAD_RATE_MAX = 100_000;
const LOAD_NAME_MAX = 80;
const LOAD_THRESHOLDS_MAX = 10;
export const LOAD_CONCURRENCY_MAX = 512;
const LOAD_KEYS_MAX = 1_000_000;

/** Returns the Zod option for the error message "NAME must be ALLOWED: it is VALUE". */
export function mustBe(name: string, allowed: string) {
  return {
    error: (issue: { readonly input?: unknown }) =>
      `${name} must be ${allowed}: it is ${formatValue(issue.input)}`,
  };
}

export function wholeNumber(name: string, min: number, max: number) {
  const error = mustBe(name, `a whole number from ${min} to ${max}`);
  return z.number(error).int(error).min(min, error).max(max, error);
}

export function oneOf<const T extends string>(name: string, allowed: readonly T[]) {
  return z.enum(allowed, mustBe(name, `one of ${allowed.join(", ")}`));
}

export function text(name: string, charactersMax: number) {
  const error = mustBe(name, `text of at most ${charactersMax} characters`);
  return z.string(error).max(charactersMax, error);
}

/** Formats a value for an error message, as JSON of at most 80 characters. */
export function formatValue(input: unknown): string {
  if (input === undefined) return "missing";
  const json = startOfJson(input, 80) ?? String(input);
  return json.length > 80 ? `${json.slice(0, 80)}…` : json;
}

export function numberFrom(name: string, min: number, max: number) {
  const error = mustBe(name, `a number from ${min} to ${max}`);
  return z.number(error).min(min, error).max(max, error);
}

export function trueOrFalse(name: string) {
  return z.boolean(mustBe(name, "true or false"));
}

type ConfigShape = {
  readonly [field in Exclude<keyof ClusterConfig, "cluster">]: z.ZodOptional<
    z.ZodType<ClusterConfig[field]>
  >;
};

/**
 * Returns the schemas of a cluster's settings. Error messages put the prefix `at` before each name.
 * Rules that involve several settings are checked by `clusterConfig`.
 */
function configFields(at: string): ConfigShape {
  const fields = CONFIG_SETTINGS.map((setting) => {
    const { name, about, unit, default: usual, otherwise = usual } = setting;
    const description = `${about}${unit === undefined ? "" : `, ${unit}`}; by default ${otherwise}`;
    return [name, schemaOf(at + name, setting).optional().openapi({ description })];
  });
  return Object.fromEntries(fields) as ConfigShape;
}

function schemaOf(at: string, { name, input }: ClusterSetting): z.ZodType {
  switch (input.kind) {
    case "flag":
      return trueOrFalse(at);
    case "number":
      return input.isWhole
        ? wholeNumber(at, input.least, LAUNCH_LIMITS[name] ?? input.most)
        : numberFrom(at, input.least, input.most);
    default:
      return oneOf(at, "options" in input ? input.options : []);
  }
}

const Config = z.strictObject({ cluster: text("config.cluster", 64), ...configFields("config.") })
  .partial().openapi("Config", {
    description:
      "The configuration, as GET returns it. A new cluster has the defaults for missing fields",
  });

export const LaunchBody = z.strictObject({
  name: z.string().regex(NAME, mustBe("name", "1 to 40 of a-z 0-9 - and not start with -"))
    .optional().openapi({
      description: "Part of the cluster's URL; by default a free name such as cluster-1",
    }),
  nodes: wholeNumber("nodes", 1, LAUNCH_LIMITS.nodes).default(5).openapi({
    description: "Number of node processes to start",
  }),
  ...configFields(""),
  config: Config.optional().openapi({
    description:
      "All fields of the configuration, in the format of `config` in a cluster's description. " +
      "So a cluster can be started like another one. Give each field either here or at the top level",
  }),
  latency: text("latency", LATENCY_CHARACTERS_MAX).nullish().openapi({
    description: LAUNCH_ABOUT.latency,
    example: "uniform(0,20)",
  }),
  loss: numberFrom("loss", 0, LOSS_MAX).optional().openapi({ description: LAUNCH_ABOUT.loss }),
  weights: z.array(z.number(mustBe("weights", "numbers")), mustBe("weights", "a list of numbers"))
    .max(LAUNCH_LIMITS.nodes).optional().openapi({ description: LAUNCH_ABOUT.weights }),
  zones: z.array(text("zones", 64), mustBe("zones", "a list of names"))
    .max(LAUNCH_LIMITS.nodes).optional().openapi({ description: LAUNCH_ABOUT.zones }),
  seed: wholeNumber("seed", 0, 2 ** 32 - 1).optional().openapi({
    description: "Seed for the tokens of the initial ring; random by default",
  }),
}).openapi("Launch");
export type LaunchBody = z.infer<typeof LaunchBody>;

export const LoadBody = z.strictObject({
  operation: oneOf("operation", ["get", "put"]).optional().openapi({
    description: "For a load of one kind, instead of `workload`",
  }),
  workload: oneOf("workload", WORKLOADS.map(({ name }) => name)).optional().openapi({
    description: WORKLOADS.map(({ name, about }) => `${name}: ${about}`).join("; "),
  }),
  name: text("name", LOAD_NAME_MAX).optional(),
  count: wholeNumber("count", 1, LOAD_COUNT_MAX).optional().openapi({
    description: "Requests in all; 1000 if neither `count` nor `seconds` is given",
  }),
  seconds: numberFrom("seconds", 0.1, LOAD_SECONDS_MAX).optional(),
  ratePerSecond: numberFrom("ratePerSecond", 0.001, LOAD_RATE_MAX).optional().openapi({
    description: "An open loop with this rate; without it, a closed loop",
  }),
  concurrency: wholeNumber("concurrency", 1, LOAD_CONCURRENCY_MAX).optional().openapi({
    description: "Closed loop: clients, 10 by default; open loop: most requests in flight, " +
      `${LOAD_CONCURRENCY_MAX} by default`,
  }),
  rampUpSeconds: numberFrom("rampUpSeconds", 0, LOAD_SECONDS_MAX).default(0).openapi({
    description: "The load grows from nothing in this time, which comes first and is not measured",
  }),
  keys: oneOf("keys", KEY_CHOICES).optional().openapi({
    description: "How keys are chosen; the workload's own way by default",
  }),
  keyCount: wholeNumber("keyCount", 1, LOAD_KEYS_MAX).default(1_000),
  valueBytes: wholeNumber("valueBytes", 0, VALUE_BYTES_MAX).default(100),
  fill: trueOrFalse("fill").optional().openapi({
    description: "Write each key once beforehand; by default for a `workload` that reads",
  }),
  to: text("to", 64).default("any").openapi({
    description:
      "A node's id, `any` (all running nodes in turn) or `partition-aware` (an owner of the key)",
  }),
  r: wholeNumber("r", 1, N_MAX).optional(),
  w: wholeNumber("w", 1, N_MAX).optional(),
  thresholds: z.array(text("thresholds", 100), mustBe("thresholds", "a list of texts"))
    .max(LOAD_THRESHOLDS_MAX).default([]).openapi({
      description: `Each is ${THRESHOLD_FORMAT}`,
      example: ["p99<50ms", "errors<0.1%"],
    }),
}).openapi("Load");
export type LoadBody = z.infer<typeof LoadBody>;

export const LoadChange = z.strictObject({
  name: text("name", LOAD_NAME_MAX).min(1, { error: "name must not be empty" }).optional(),
  kept: trueOrFalse("kept").optional().openapi({
    description: "Newer loads do not replace a kept one, and clearing leaves it",
  }),
}).openapi("LoadChange");

export const ClusterParams = z.object({
  id: z.string().openapi({ example: "demo" }),
});

export const ClusterActParams = ClusterParams.extend({
  act: oneOf("act", CLUSTER_ACTS),
});

export const NodeParams = ClusterParams.extend({
  node: z.string().openapi({ example: "n1" }),
});

export const ActParams = NodeParams.extend({
  act: oneOf("act", [...NODE_ACTS, "crash"]).openapi({ example: "kill" }),
});

export const RunParams = ClusterParams.extend({
  run: z.string().regex(/^\d{1,9}$/, mustBe("run", "the number of a load")).openapi({
    example: "1",
  }),
});

export const LoadFileParams = RunParams.extend({
  file: z.string().openapi({
    description: "`report.html`, `result.json`, `seconds.csv` or `figures.csv`",
    example: "report.html",
  }),
});

// The schemas of responses follow. They are loose on purpose, because they only document the API
// and validate nothing.

const Node = z.object({
  id: z.string(),
  url: z.string().openapi({ example: "http://127.0.0.1:9101" }),
  isLaunched: z.boolean().openapi({
    description: "False of a member that was started by hand: only it can end its process",
  }),
  pid: z.number().nullable(),
  state: z.enum(["starting", "running", "paused", "stopped", "killed", "crashed", "unreachable"]),
  exit: z.looseObject({}).nullable().openapi({
    description: "How its last process ended; null if none has",
  }),
  status: z.looseObject({}).nullable().openapi({
    description: "The node's last GET /status; null if it has not answered yet",
  }),
  mark: z.number().openapi({ description: "Index of the node's colour and pattern on the pages" }),
}).openapi("Node");

export const LostRanges = z.object({
  planId: z.string().openapi({
    description: "Accepts the loss of exactly the ranges that are now lost or in doubt",
  }),
  ranges: z.number(),
  share: z.number().openapi({ description: "Their fraction of the ring, 0 to 1" }),
  waitingFor: z.array(z.string()).openapi({
    description: "The members whose earlier disks would help. Of lost ranges, their owners",
  }),
  missing: z.array(z.object({ id: z.string(), dataId: z.string(), removed: z.boolean() })).openapi({
    description: "The missing disks: the node, its data directory, and whether it is no member now",
  }),
});

export const doubtful = LostRanges.nullable().openapi({
  description:
    "The ranges that may lack writes which only missing disks have. It has 0 ranges if those are " +
    "sloppy writes of any key, and is null if no writes are in doubt",
});

export const Cluster = z.object({
  id: z.string(),
  state: z.enum(["starting", "running", "failed", "ending"]),
  failure: z.string().nullable(),
  startedAt: z.string(),
  isAttached: z.boolean().openapi({
    description:
      "True for the cluster of `start --attach`. Acts on its processes, membership changes, faults and loads answer 409",
  }),
  config: Config,
  latency: z.string().nullable(),
  loss: z.number(),
  warnings: z.array(z.string()).openapi({
    description: "Settings that work badly together, as sentences",
  }),
  nodes: z.array(Node),
  lost: LostRanges.nullable().openapi({
    description: "The ranges of which no owner has a disk that was ever complete; null if none",
  }),
  doubtful,
  findings: z.array(z.object({
    code: z.string(),
    nodes: z.array(z.string()),
    share: z.number().openapi({ description: "The part of the ring that it costs now, 0 to 1" }),
    text: z.string(),
    next: z.string().openapi({ description: "The next step, with its commands in backticks" }),
    grave: z.boolean().openapi({ description: "Whether it makes the cluster unhealthy" }),
  })).openapi({ description: "What `admin status` would say, the gravest first" }),
}).openapi("Cluster");

export const ClusterWithRing = Cluster.extend({
  ring: z.looseObject({}).nullable().openapi({
    description: "The current owners of each range, according to a node",
  }),
  transfers: z.object({
    left: z.number().openapi({ description: "Number of ownership changes still to be made" }),
    most: z.number().openapi({ description: "Maximum of `left` since the transfers began" }),
    leaving: z.array(z.string()).openapi({ description: "Nodes that are leaving" }),
  }),
  faults: z.array(z.looseObject({})).openapi({ description: "As under /faults" }),
  autoscale: z.looseObject({}).openapi({ description: "As under /autoscale" }),
}).openapi("ClusterWithRing");

export const LoadRun = z.object({
  run: z.number(),
  name: z.string(),
  kept: z.boolean(),
  state: z.enum(["running", "done", "stopped", "failed"]),
  plan: z.looseObject({}),
  cluster: z.looseObject({}).openapi({
    description: "What was measured, as the load began: id, nodes, n, r, w, latency, loss, faults",
  }),
  startedAt: z.string(),
  filled: z.number().nullable().openapi({ description: "Keys written before the load begins" }),
  done: z.number(),
  failed: z.number(),
  failure: z.string().nullable(),
  result: z.looseObject({}).nullable().openapi({
    description: "opsPerSecond, meanMs, sdMs, p50Ms, p90Ms, p95Ms, p99Ms, p999Ms, maxMs, histogram",
  }),
  findings: z.looseObject({}).nullable().openapi({
    description:
      "The figures so far: `all` and `operations` like `result`, `errors` by kind, and " +
      "`points`, one for each second or longer interval (in a list, only of the newest load)",
  }),
  moments: z.array(z.object({ atSeconds: z.number(), label: z.string() })).openapi({
    description: "Faults and membership changes since it began",
  }),
}).openapi("LoadRun");

export const ProblemSchema = z.object({
  type: z.string(),
  title: z.string(),
  status: z.number(),
  detail: z.string(),
  errors: z.array(z.object({ field: z.string(), message: z.string() })).optional(),
}).openapi("Problem");
