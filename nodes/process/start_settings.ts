/**
 * Chooses the settings for one start of a node. A setting keeps its stored value until a flag or a
 * file gives another.
 */
import { flagOf } from "../../lib/config/cluster_settings.ts";
import {
  type ClusterConfig,
  clusterConfig,
  ConfigError,
  fixedPart,
} from "../../lib/dynamo/types/config.ts";
import type { Remembered } from "./disk_memory.ts";
import type { NodeFlags } from "../config/flags.ts";

/** Throws {@link ConfigError} if a flag contradicts a setting that cannot change. */
export function requireFixed(flags: NodeFlags, config: ClusterConfig): void {
  for (const [name, fixed] of Object.entries(fixedPart(config))) {
    const given = flags.config[name as keyof ClusterConfig];
    if (given === undefined || given === fixed) continue;
    throw new ConfigError(
      `${name} must stay '${fixed}', as the cluster was founded with it: current value is ` +
        `'${given}'. Leave ${flagOf(name)} out. Another value needs a new cluster, founded on ` +
        "an empty --kv",
    );
  }
}

/**
 * Returns the settings for this start. Flags win over values that have changed in the
 * `--initial-config` file, and those win over the stored settings. A disk without settings uses
 * `offered`, the settings of the file or the cluster. Throws {@link ConfigError}.
 */
export function settingsForStart(
  flags: NodeFlags,
  { initialConfig, lastStart }: Remembered,
  offered: ClusterConfig,
  isOfFile: boolean,
): ClusterConfig {
  // For the launcher's nodes the whole file applies, because the launcher has no other way to undo
  // a stored setting.
  const lastFile = flags.child ? undefined : lastStart?.file?.config;
  const edited = Object.entries(isOfFile ? offered : {})
    .filter(([name, value]) => lastFile?.[name as keyof ClusterConfig] !== value);
  const { patienceMs, ...kept } = {
    ...initialConfig?.config ?? offered,
    ...Object.fromEntries(edited),
  };
  // A patience that was derived from the timeout is derived again, so it follows a changed timeout.
  const isChosen = patienceMs !== clusterConfig(kept).patienceMs;
  return clusterConfig({ ...kept, ...isChosen && { patienceMs }, ...flags.config });
}
