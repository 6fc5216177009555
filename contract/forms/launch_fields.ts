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

/**
 * The dashboard's own limits, which are lower than a cluster's because its pages cannot show more.
 */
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

/** The fields that most users need, which are always visible. `FOLDED_FIELDS` has the others. */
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

/**
 * The fields that are sent even at their defaults, because readers of the request or command look
 * for them.
 */
const ALWAYS: readonly string[] = ["nodes", "n", "r", "w"];

/**
 * Returns the body of `POST /api/clusters`. Text that is invalid for its field is sent as text, so
 * that the error quotes what was typed.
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
    } else if (input.kind === "flag" && /^(true|false)$/.test(text)) body[name] = text === "true";
    else body[name] = text;
  }
  return body;
}

const itemsOf = (text: string) => text.split(",").map((item) => item.trim());
const numberOr = (text: string) => /^-?\d+(\.\d+)?$/.test(text) ? Number(text) : text;

/** Returns the shell command that starts the same cluster as this request body. */
export function launchCommandOf(body: Readonly<Record<string, unknown>>): string {
  const flags = Object.entries(body).map(([name, value]) =>
    `${flagOf(name)} ${quoted(`${value}`)}`
  );
  return [commandLine("cluster"), ...flags].join(" ");
}

/**
 * Returns a problem's error message for each field. An error in an item of a list goes to the
 * list's field.
 */
export function launchErrorsOf(problem: Problem | null): FieldValues {
  const errors: Record<string, string> = {};
  for (const [path, message] of Object.entries(errorsByField(problem))) {
    errors[path.replace(/\..*/, "")] ??= message;
  }
  return errors;
}

/** The settings that `changedSettings` omits, because the cluster's page always shows them. */
const SHOWN_APART: readonly string[] = ["n", "r", "w", "partitioning", "mode", "coordinator"];

/**
 * Returns the label and the value of each setting of a running cluster that differs from its
 * default.
 */
export function changedSettings(config: ClusterConfig): (readonly [string, string])[] {
  // The default patience depends on the timeout.
  const { patienceMs } = clusterConfig({ timeoutMs: config.timeoutMs });
  const usual = { ...clusterConfig(), patienceMs };
  return CONFIG_SETTINGS.flatMap(({ name, label, unit, input }) => {
    const field = name as keyof ClusterConfig;
    if (SHOWN_APART.includes(name) || config[field] === usual[field]) return [];
    const onOrOff = config[field] ? "on" : "off";
    const text = input.kind === "flag" ? onOrOff : String(config[field]);
    return [[label, unit === undefined ? text : `${text} ${unit}`] as const];
  });
}
