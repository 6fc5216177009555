/**
 * The fields of the form that starts a cluster. They have the names of the API's fields, and of the
 * flags of `deno task cluster`, so that a filled form can be exported as either.
 */
import {
  CONFIG_SETTINGS,
  flagOf,
  LAUNCH_ABOUT,
  SETTING_GROUPS,
  type SettingGroup,
} from "../../lib/config/cluster_settings.ts";
import { withoutUnit } from "../../lib/random/duration.ts";
import { LOSS_MAX } from "../../lib/config/cluster_fits.ts";
import { type ClusterConfig, clusterConfig } from "../../lib/dynamo/types/config.ts";
import { commandLine, quoted } from "../../lib/text/command.ts";
import type { Problem } from "../api.ts";
import { errorsByField, type FieldDeclaration, type FieldValues } from "./fields.ts";

/** Limits of the dashboard, where its pages can show less than a cluster can have. */
export const LAUNCH_LIMITS: Readonly<Record<string, number>> & { readonly nodes: number } = {
  nodes: 32,
  partitions: 4_096,
  tokensPerNode: 256,
};

function configFields(of: SettingGroup): readonly FieldDeclaration[] {
  return CONFIG_SETTINGS.filter(({ group }) => group === of).map((setting) => {
    const { name, label, about, unit, input, otherwise, options } = setting;
    const most = LAUNCH_LIMITS[name];
    return {
      name,
      label,
      unit,
      why: otherwise === undefined ? sentence(about) : `${sentence(about)}. Empty: ${otherwise}`,
      input: input.kind === "number" && most !== undefined ? { ...input, most } : input,
      default: setting.default === null ? "" : String(setting.default),
      options,
    };
  });
}

const NODES: FieldDeclaration = {
  name: "nodes",
  label: "Nodes",
  why: sentence(LAUNCH_ABOUT.nodes),
  input: { kind: "number", isWhole: true, least: 1, most: LAUNCH_LIMITS.nodes },
  default: "5",
};

function textField(name: string, label: string, why: string, unit?: string): FieldDeclaration {
  return { name, label, why: sentence(why), unit, input: { kind: "text" }, default: "" };
}

/** The fields that most people need, then all others by group. */
export const FIRST_FIELDS: readonly FieldDeclaration[] = [
  NODES,
  ...configFields("Cluster"),
  textField("latency", "Injected latency", LAUNCH_ABOUT.latency.replace(", ms:", ":"), "ms"),
  {
    name: "loss",
    label: "Injected loss",
    why: "Share of the messages between nodes that are lost",
    input: { kind: "number", isWhole: false, least: 0, most: LOSS_MAX },
    default: "0",
  },
  textField("name", "Name", "part of the cluster’s address: a–z, 0–9 and -. Empty: a free name"),
];

export const FOLDED_FIELDS: readonly (readonly [SettingGroup, readonly FieldDeclaration[]])[] =
  SETTING_GROUPS.filter((group) => group !== "Cluster").map((group) => [
    group,
    group !== "Ring" ? configFields(group) : [
      ...configFields(group),
      textField("weights", "Weights", LAUNCH_ABOUT.weights),
      textField("zones", "Zones", LAUNCH_ABOUT.zones),
      {
        name: "seed",
        label: "Seed",
        why: `${sentence(LAUNCH_ABOUT.seed)}. Empty: random`,
        input: { kind: "number", isWhole: true, least: 0, most: 2 ** 32 - 1 },
        default: "",
      },
    ],
  ]);

export const LAUNCH_FIELDS: readonly FieldDeclaration[] = [
  ...FIRST_FIELDS,
  ...FOLDED_FIELDS.flatMap(([, fields]) => fields),
];

function sentence(text: string): string {
  return text.charAt(0).toUpperCase() + text.slice(1);
}

/** Always sent, because they are what a reader looks for. Others are sent if they are changed. */
const ALWAYS: readonly string[] = ["nodes", "n", "r", "w"];

/**
 * The body of `POST /api/clusters`. Text that is not what its field needs stays text, so that the error
 * shows what was typed.
 */
export function launchBodyOf(values: FieldValues): Readonly<Record<string, unknown>> {
  const body: Record<string, unknown> = {};
  for (const { name, input, unit, default: usual } of LAUNCH_FIELDS) {
    const text = (values[name] ?? usual).trim();
    if (text === "" || text === usual && !ALWAYS.includes(name)) continue;
    if (name === "zones") body[name] = itemsOf(text);
    else if (name === "weights") body[name] = itemsOf(text).map(numberOr);
    else if (input.kind === "number") {
      body[name] = numberOr(unit === "ms" ? withoutUnit(text) : text);
    } else {body[name] = input.kind === "flag" && /^(true|false)$/.test(text)
        ? text === "true"
        : text;}
  }
  return body;
}

const itemsOf = (text: string) => text.split(",").map((item) => item.trim());
const numberOr = (text: string) => /^-?\d+(\.\d+)?$/.test(text) ? Number(text) : text;

/** The command that starts the same cluster. */
export function launchCommandOf(body: Readonly<Record<string, unknown>>): string {
  const flags = Object.entries(body).map(([name, value]) =>
    `${flagOf(name)} ${quoted(`${value}`)}`
  );
  return [commandLine("cluster"), ...flags].join(" ");
}

/** What a problem says about each field; about an item of a list, at the field of the list. */
export function launchErrorsOf(problem: Problem | null): FieldValues {
  const errors: Record<string, string> = {};
  for (const [path, message] of Object.entries(errorsByField(problem))) {
    errors[path.replace(/\..*/, "")] ??= message;
  }
  return errors;
}

/** Named above: the quorums, and what the page says in words. */
const SHOWN_APART: readonly string[] = ["n", "r", "w", "partitioning", "mode", "coordinator"];

/** The settings of a running cluster that differ from their defaults, as label and text. */
export function changedSettings(config: ClusterConfig): (readonly [string, string])[] {
  // The default patience depends on the timeout.
  const { patienceMs } = clusterConfig({ timeoutMs: config.timeoutMs });
  const usual = { ...clusterConfig(), patienceMs };
  return CONFIG_SETTINGS.flatMap(({ name, label, unit, input }) => {
    const field = name as keyof ClusterConfig;
    if (SHOWN_APART.includes(name) || config[field] === usual[field]) return [];
    const text = input.kind === "flag" ? (config[field] ? "on" : "off") : String(config[field]);
    return [[label, unit === undefined ? text : `${text} ${unit}`] as const];
  });
}
