/**
 * Turns the request for a load test into a plan: fills in its defaults, and checks it against the
 * cluster.
 */
import type { LoadPlan } from "../../contract/api.ts";
import type { LoadSettings } from "../../lib/load/settings.ts";
import { workloadNamed } from "../../lib/load/workloads.ts";
import { parseThreshold, requireOperations, type Threshold } from "../../lib/load/thresholds.ts";
import { ProblemError } from "../../nodes/http/problems.ts";
import { LOAD_CONCURRENCY_MAX, type LoadBody } from "../api/schemas.ts";
import type { LiveCluster } from "./live_cluster.ts";

const COUNT_DEFAULT = 1_000;
const CLIENTS_DEFAULT = 10;

/**
 * Returns the plan for a requested load. Throws a 400 {@link ProblemError} if something is missing
 * or contradictory, R or W is above the cluster's N, or the node is unknown.
 */
export function planOf(live: LiveCluster, body: LoadBody): LoadPlan {
  const { name: _, operation, count, seconds, ratePerSecond, ...rest } = body;
  const workload = workloadNamed(workloadOf(body));
  requireFits(live.summary(), body);
  const plan: LoadPlan = {
    ...rest,
    workload: workload.name,
    operation: operation ?? operationOf(workload.name),
    count: count ?? (seconds === undefined ? COUNT_DEFAULT : undefined),
    seconds,
    ratePerSecond,
    concurrency: body.concurrency ??
      (ratePerSecond === undefined ? CLIENTS_DEFAULT : LOAD_CONCURRENCY_MAX),
    keys: body.keys ?? workload.keys,
    fill: body.fill ?? (operation === undefined && workload.name !== "puts"),
  };
  thresholdsOf(plan);
  return plan;
}

function workloadOf({ operation, workload }: LoadBody): string {
  if (operation === undefined && workload === undefined) {
    throw new ProblemError(
      "invalid",
      "operation must be one of get, put: it is missing, and so is workload",
    );
  }
  const own = operation === undefined ? undefined : `${operation}s`;
  if (own !== undefined && workload !== undefined && workload !== own) {
    throw new ProblemError(
      "invalid",
      `operation must be left out beside workload ${workload}: it is ${operation}`,
    );
  }
  return workload ?? own ?? "";
}

function operationOf(workload: string): "get" | "put" | undefined {
  if (workload === "gets") return "get";
  return workload === "puts" ? "put" : undefined;
}

function requireFits(
  { config, nodes }: ReturnType<LiveCluster["summary"]>,
  { r, w, to }: LoadBody,
): void {
  for (const [name, value] of [["r", r], ["w", w]] as const) {
    if (value !== undefined && value > config.n) {
      throw new ProblemError(
        "invalid",
        `${name} must be a whole number from 1 to N = ${config.n}: it is ${value}`,
      );
    }
  }
  const targets = ["any", "partition-aware", ...nodes.map((node) => node.id)];
  if (nodes.length > 0 && !targets.includes(to)) {
    throw new ProblemError("invalid", `to must be one of ${targets.join(", ")}: it is '${to}'`);
  }
}

/**
 * Parses the plan's thresholds. Throws a 400 {@link ProblemError} if one is malformed, or names an
 * operation that the workload lacks.
 */
export function thresholdsOf({ thresholds, workload }: LoadPlan): readonly Threshold[] {
  try {
    const parsed = thresholds.map(parseThreshold);
    requireOperations(parsed, workloadNamed(workload).mix.map(({ operation }) => operation));
    return parsed;
  } catch (error) {
    if (error instanceof RangeError) throw new ProblemError("invalid", error.message);
    throw error;
  }
}

export function settingsOf(plan: LoadPlan, seed: string): LoadSettings {
  return {
    workload: plan.workload,
    ratePerSecond: plan.ratePerSecond ?? null,
    clients: plan.concurrency,
    seconds: plan.seconds ?? null,
    operations: plan.count ?? null,
    rampUpSeconds: plan.rampUpSeconds,
    pattern: plan.keys,
    keys: plan.keyCount,
    valueBytes: plan.valueBytes,
    fill: plan.fill,
    seed,
  };
}
