/**
 * The cluster files that go with stores of format 1. They differ from the present ones in little but their
 * names, so they are read where the present ones are missing, and are never changed.
 */
import { clusterConfig } from "../../../lib/dynamo/types/config.ts";
import type { InitialClusterConfig } from "../../../lib/dynamo/types/initial_config.ts";

export const FORMAT1_INITIAL_CONFIG = "founding.json";
export const FORMAT1_MEMBER_LIST = "roster.json";
/** The defaults that have changed since. A founder keeps them, because its peers have stored them. */
export const FORMAT1_DEFAULTS = { siblingBytesMax: 32 * 1_048_576 };

/** Whether a launcher of format 1 wrote it: all of its settings are there, and no data ids. */
export function isOfFormat1({ config, members }: InitialClusterConfig): boolean {
  return "siblingBytesMax" in config && config.requestBytesMax === undefined &&
    members.every(({ dataId }) => dataId === undefined);
}

/** Adds the settings that format 1 lacks. It also allowed a grace below the timeout, which is unsafe. */
export function withPresentSettings(old: InitialClusterConfig): InitialClusterConfig {
  const { config, members, ring } = old;
  const { tombstoneGraceMs, timeoutMs } = config;
  const raised = tombstoneGraceMs < timeoutMs && { tombstoneGraceMs: timeoutMs };
  return { config: clusterConfig({ ...config, ...raised }), members, ring };
}
