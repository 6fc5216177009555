/**
 * Turns a validated request body into the launcher's options. This includes the checks that a
 * schema cannot do: fields that depend on each other, such as R, W and N, and the syntax of the
 * latency.
 */
import { type ClusterConfig, clusterConfig, ConfigError } from "../../lib/dynamo/types/config.ts";
import { parseLegs, SpecError } from "../../lib/random/latency.ts";
import type { ProblemDocument } from "../../lib/node_api/http/answers.ts";
import { ProblemError } from "../../nodes/http/problems.ts";
import { requireWeights, requireZones } from "../../nodes/config/cluster_config_file.ts";
import { CONFIG_SETTINGS } from "../../lib/config/cluster_settings.ts";
import { requireFits } from "../../lib/config/cluster_fits.ts";
import { type LaunchBody, NAME } from "../api/schemas.ts";
import type { ClusterRegistry, Registered, SizedOptions } from "../clusters/registry.ts";

/** Starts a cluster and waits until it is running. Throws {@link ProblemError}. */
export async function launchAndWait(
  registry: ClusterRegistry,
  body: LaunchBody,
): Promise<Registered> {
  const registered = registry.launch(launchOptions(body));
  await registered.live.settled;
  if (registered.live.failure !== null) {
    throw new ProblemError("cluster-failed", registered.live.failure);
  }
  return registered;
}

/**
 * Returns the launcher's options for the request body. Throws a 400 {@link ProblemError} that names
 * the invalid fields.
 */
export function launchOptions(body: LaunchBody): SizedOptions {
  const { nodes, latency, loss, weights, zones, seed } = body;
  const config = configOf(body);
  const spec = latency?.trim() ?? "";
  const wrongLatency = spec === "" ? null : problemIn(() => validateLatency(spec));
  const wrongConfig = problemIn(() =>
    validateConfig(
      config,
      nodes,
      spec === "" || wrongLatency !== null ? undefined : spec,
      (field) => field in (body.config ?? {}) ? `config.${field}` : field,
    )
  );
  const wrongLists = [
    problemIn(() => validateList("weights", () => requireWeights(weights, nodes))),
    problemIn(() => validateList("zones", () => requireZones(zones, nodes))),
  ];
  const errors = [wrongConfig, wrongLatency, ...wrongLists].flatMap((problem) =>
    problem?.errors ?? []
  );
  if (errors.length > 0) {
    const detail = errors.map(({ message }) => message).join("; ");
    throw new ProblemError("invalid", detail, { errors });
  }
  return {
    nodes,
    config,
    port: 0,
    ...(spec === "" ? {} : { latency: spec }),
    ...(loss === undefined ? {} : { loss }),
    ...(weights === undefined ? {} : { weights }),
    ...(zones === undefined ? {} : { zones }),
    ...(seed === undefined ? {} : { seed }),
  };
}

/** Merges the top-level fields with those in `config`. The launcher adds the defaults. */
function configOf(body: LaunchBody): Partial<ClusterConfig> {
  const { name, config } = body;
  const given = body as Readonly<Record<string, unknown>>;
  const topLevel: readonly (readonly [string, unknown])[] = [
    ...CONFIG_SETTINGS.map((setting) => [setting.name, given[setting.name]] as const),
    ["cluster", name],
  ];
  const merged: Record<string, unknown> = { ...config };
  for (const [field, value] of topLevel) {
    if (value === undefined) continue;
    const other = merged[field];
    if (other !== undefined && other !== value) {
      const at = field === "cluster" ? "name" : field;
      throw invalid(at, `${at} must have one value: it is ${value}, and ${other} in config`);
    }
    merged[field] = value;
  }
  const { cluster } = merged;
  if (typeof cluster === "string" && !NAME.test(cluster)) {
    throw invalid(
      "config.cluster",
      `config.cluster must be 1 to 40 of a-z 0-9 - and not start with -: it is "${cluster}"`,
    );
  }
  return merged;
}

function validateConfig(
  given: Partial<ClusterConfig>,
  nodes: number,
  latency: string | undefined,
  pathOf: (field: string) => string,
): void {
  try {
    requireFits({ config: clusterConfig(given), nodes, latency });
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    const [field = "", ...rest] = error.message.split(" ");
    throw invalid(pathOf(field), [pathOf(field), ...rest].join(" "));
  }
}

/** Runs `check`, and returns the problem that it throws; null if it throws none. */
function problemIn(check: () => void): ProblemDocument | null {
  try {
    check();
    return null;
  } catch (error) {
    if (error instanceof ProblemError) return error.problem;
    throw error;
  }
}

function validateList(field: string, check: () => void): void {
  try {
    check();
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    throw invalid(field, error.message);
  }
}

function validateLatency(spec: string): void {
  try {
    parseLegs(spec);
  } catch (error) {
    if (!(error instanceof SpecError)) throw error;
    throw invalid("latency", `latency: ${error.message}`);
  }
}

function invalid(field: string, message: string): ProblemError {
  return new ProblemError("invalid", message, { errors: [{ field, message }] });
}
