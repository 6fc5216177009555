/** The settings of one start. A setting keeps its stored value until somebody gives another. */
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
 * Flags win over what has changed in the file of `--initial-config`, and that over the disk. `offered`
 * are the settings of the file or the cluster, for a disk that has none. Throws {@link ConfigError}.
 */
export function settingsForStart(
  flags: NodeFlags,
  { initialConfig, lastStart }: Remembered,
  offered: ClusterConfig,
  isOfFile: boolean,
): ClusterConfig {
  // The launcher gives all its settings in the file, and has no other way to undo a node's own.
  const lastFile = flags.child ? undefined : lastStart?.file?.config;
  const edited = Object.entries(isOfFile ? offered : {})
    .filter(([name, value]) => lastFile?.[name as keyof ClusterConfig] !== value);
  const { patienceMs, ...kept } = {
    ...initialConfig?.config ?? offered,
    ...Object.fromEntries(edited),
  };
  // A patience that has followed from the timeout goes on following it.
  const isChosen = patienceMs !== clusterConfig(kept).patienceMs;
  return clusterConfig({ ...kept, ...isChosen && { patienceMs }, ...flags.config });
}
