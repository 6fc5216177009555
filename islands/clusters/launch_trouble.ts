/** Validates the settings of the launch form in the browser, while the user types them. */
import { type ClusterConfig, clusterConfig, ConfigError } from "../../lib/dynamo/types/config.ts";
import { SpecError } from "../../lib/random/latency.ts";
import { warningsOf, whyImpossible } from "../../lib/config/cluster_fits.ts";
import type { FieldValues } from "../../contract/forms/fields.ts";
import { launchBodyOf } from "../../contract/forms/launch_fields.ts";

interface Trouble {
  /**
   * Why no request could succeed with these settings, or null. The server refuses to start such a
   * cluster.
   */
  readonly impossible: string | null;
  readonly warnings: readonly string[];
  /** The error message of the first field that was found to be invalid, by the field's name. */
  readonly errors: FieldValues;
}

const NONE: Trouble = { impossible: null, warnings: [], errors: {} };

export function troubleOf(values: FieldValues): Trouble {
  const { name: _, nodes, latency, loss: _1, weights: _2, zones: _3, seed: _4, ...config } =
    launchBodyOf(values);
  if (typeof nodes !== "number") return NONE;
  try {
    const cluster = {
      nodes,
      config: clusterConfig(config as Partial<ClusterConfig>),
      latency: latency as string | undefined,
    };
    const impossible = whyImpossible(cluster);
    return { ...NONE, impossible, warnings: impossible === null ? warningsOf(cluster) : [] };
  } catch (error) {
    if (error instanceof SpecError) return { ...NONE, errors: { latency: error.message } };
    if (!(error instanceof ConfigError)) throw error;
    const [field = ""] = error.message.split(" ");
    return { ...NONE, errors: { [field]: error.message } };
  }
}
