/**
 * Supports the cluster files that belong to stores of format 1. Apart from their names, they hardly
 * differ from the current files. So they are read where the current files are missing, and are
 * never changed.
 */
import { clusterConfig } from "../../../lib/dynamo/types/config.ts";
import type { InitialClusterConfig } from "../../../lib/dynamo/types/initial_config.ts";

export const FORMAT1_INITIAL_CONFIG = "founding.json";
export const FORMAT1_MEMBER_LIST = "roster.json";
/**
 * The defaults of format 1 that differ from the current defaults. A founder with a migrated store
 * keeps them, because its peers have stored them.
 */
export const FORMAT1_DEFAULTS = { siblingBytesMax: 32 * 1_048_576 };

/**
 * True if a launcher of format 1 wrote the configuration: it has the settings of that format but no
 * later ones, and no data ids.
 */
export function isOfFormat1({ config, members }: InitialClusterConfig): boolean {
  return "siblingBytesMax" in config && config.requestBytesMax === undefined &&
    members.every(({ dataId }) => dataId === undefined);
}

/**
 * Adds the settings that format 1 lacks. Also raises the tombstone grace time to the timeout:
 * format 1 allowed a shorter one, which is unsafe.
 */
export function withPresentSettings(old: InitialClusterConfig): InitialClusterConfig {
  const { config, members, ring } = old;
  const { tombstoneGraceMs, timeoutMs } = config;
  const raised = tombstoneGraceMs < timeoutMs && { tombstoneGraceMs: timeoutMs };
  return { config: clusterConfig({ ...config, ...raised }), members, ring };
}
