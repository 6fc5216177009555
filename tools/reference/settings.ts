/** The tables of the cluster's settings, with the descriptions that `--help` prints. */
import {
  type ClusterSetting,
  CONFIG_SETTINGS,
  flagOf,
  SETTING_GROUPS,
} from "../../lib/config/cluster_settings.ts";
import { clusterConfig, fixedPart } from "../../lib/dynamo/types/config.ts";
import { markdownTable } from "./markdown_table.ts";

const COLUMNS = ["flag", "default", "values", "kind", "meaning"];
const FIXED = fixedPart(clusterConfig());

/** Returns a heading and a table for each group of settings. */
export function settingsTables(): string {
  const sections = SETTING_GROUPS.map((group) => {
    const settings = CONFIG_SETTINGS.filter((setting) => setting.group === group);
    return `### ${group}\n\n${markdownTable(COLUMNS, settings.map(cellsOf))}`;
  });
  return sections.join("\n\n");
}

function cellsOf(setting: ClusterSetting): string[] {
  const { name, about, options = {} } = setting;
  const choices = Object.entries(options).map(([option, meaning]) => `\`${option}\`: ${meaning}`);
  return [
    `\`${flagOf(name)}\``,
    setting.otherwise ?? shown(setting.default),
    valuesOf(setting),
    name in FIXED ? "fixed" : "tunable",
    [about, ...choices].join("<br>"),
  ];
}

function valuesOf({ input, unit }: ClusterSetting): string {
  if ("options" in input) return input.options.map(shown).join(", ");
  if (input.kind !== "number") return "`true`, `false`";
  // The one setting that takes fractions, a threshold, must be above its lower bound.
  const range = `${input.isWhole ? "" : "above "}${shown(input.least)} to ${shown(input.most)}`;
  return unit === undefined ? range : `${range} ${unit}`;
}

function shown(value: ClusterSetting["default"]): string {
  return typeof value === "number" ? value.toLocaleString("en-US") : `\`${value}\``;
}
