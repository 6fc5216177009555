/**
 * The settings in which single nodes of a scenario differ from its `config`, as after a change that
 * has reached only some members.
 *
 * The checkers take their time limits from `config`. So a node's own timer may be shorter than the
 * one there, but not longer, and work that `config` turns on or off is so on every node.
 */
import type { Fields } from "../../config/fields.ts";
import {
  type ClusterConfig,
  CONFIG_BOUNDS,
  CONFIG_CHOICES,
  type TunableConfig,
} from "../../dynamo/types/config.ts";

export const OWN_TIMERS = [
  "gossipIntervalMs",
  "handoffIntervalMs",
  "hintTtlMs",
  "antiEntropyIntervalMs",
  "scrubIntervalMs",
  "reapIntervalMs",
  "tombstoneGraceMs",
] as const;

export type OwnConfig = Partial<
  Pick<TunableConfig, typeof OWN_TIMERS[number] | "storageSlowMs" | "coordinator" | "readFanout">
>;

/** Each node's own settings, by the node's id. */
export type NodeConfig = Readonly<Partial<Record<string, OwnConfig>>>;

/** Reads a scenario's field `nodeConfig`. Throws `ScenarioError` if it is invalid. */
export function readNodeConfig(
  fields: Fields,
  nodes: readonly string[],
  config: ClusterConfig,
): NodeConfig {
  const entries = nodes.filter((id) => fields.has(id))
    .map((id) => [id, readOwnConfig(fields.object(id), config)]);
  fields.refuseOthers();
  return Object.fromEntries(entries);
}

function readOwnConfig(fields: Fields, config: ClusterConfig): OwnConfig {
  const timers = OWN_TIMERS.filter((name) => fields.has(name)).map((name) => {
    if (config[name] === 0) fields.fail(name, `left out, as config.${name} turns that work off`);
    const given = fields.raw(name);
    if (typeof given === "number" && given > config[name]) {
      fields.fail(name, `at most config.${name}, which is ${config[name]}`);
    }
    const shortest = name === "tombstoneGraceMs" ? config.timeoutMs : 1;
    return [name, fields.integer(name, Math.min(shortest, config[name]), config[name])];
  });
  const own: OwnConfig = {
    ...Object.fromEntries(timers),
    ...fields.has("storageSlowMs") &&
      { storageSlowMs: fields.integer("storageSlowMs", ...CONFIG_BOUNDS.storageSlowMs) },
    ...fields.has("coordinator") &&
      { coordinator: fields.oneOf("coordinator", CONFIG_CHOICES.coordinator) },
    ...fields.has("readFanout") &&
      { readFanout: fields.oneOf("readFanout", CONFIG_CHOICES.readFanout) },
  };
  fields.refuseOthers();
  return own;
}
