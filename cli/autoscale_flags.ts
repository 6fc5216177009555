/**
 * The flags of `cluster --autoscale`, and the log lines that report the autoscaler's settings and
 * decisions.
 */
import { type Command, InvalidArgumentError, Option } from "commander";
import {
  AUTOSCALE_DEFAULTS,
  AUTOSCALE_NUMBER_NAMES,
  AUTOSCALE_NUMBERS,
  type AutoscaleSettings,
  type LiveDecision,
  ONE_MACHINE_NOTE,
  POLICY_KINDS,
} from "../lib/autoscale/live_settings.ts";
import { policyProblem } from "../lib/autoscale/policy.ts";
import { clusterConfig } from "../lib/dynamo/types/config.ts";
import { wholeNumberIn } from "../lib/whole_numbers.ts";
import { holdsCluster } from "../cluster/launcher/cluster_directory.ts";
import type { LaunchOptions } from "../cluster/launcher/launcher.ts";
import { NODES_MAX } from "../nodes/config/cluster_config_file.ts";
import { decimal, EXIT_REFUSED, fail, timed } from "./options.ts";

/** The flags that are valid only with `--autoscale`, keyed by the setting that each one sets. */
const OPTIONS = new Map<keyof AutoscaleSettings, Option>([
  ["dryRun", new Option("--dry-run", "prints the decisions, and changes nothing")],
  [
    "kind",
    new Option("--policy <kind>", `what it follows (default: ${AUTOSCALE_DEFAULTS.kind})`)
      .choices(POLICY_KINDS),
  ],
  ...AUTOSCALE_NUMBER_NAMES.map((name) => {
    const { flag, about, least, most } = AUTOSCALE_NUMBERS[name];
    const parse = decimal(least, most);
    const option = new Option(flag, `${about} (default: ${AUTOSCALE_DEFAULTS[name]})`);
    return [name, option.argParser(name.endsWith("Ms") ? timed(parse) : parse)] as const;
  }),
]);

export function addAutoscaleFlags(command: Command): void {
  const about = "adds and removes nodes with the load, within these bounds";
  const first = new Option("--autoscale <min..max>", about).argParser(bounds);
  for (const option of [first, ...OPTIONS.values()]) {
    command.addOption(option.helpGroup("Autoscaling:"));
  }
}

function bounds(text: string): Pick<AutoscaleSettings, "nodesMin" | "nodesMax"> {
  const [nodesMin, nodesMax, ...more] = text.split("..")
    .map((part) => wholeNumberIn(part, 1, NODES_MAX));
  if (nodesMin !== undefined && nodesMax !== undefined && more.length === 0) {
    if (nodesMin <= nodesMax) return { nodesMin, nodesMax };
  }
  throw new InvalidArgumentError(
    `It must be MIN..MAX, such as 4..8: whole numbers from 1 to ${NODES_MAX}, the lower one first.`,
  );
}

/**
 * Returns the autoscaler's settings (null without `--autoscale`) and the launch options adjusted to
 * them: without `--nodes`, a new cluster starts at the minimum size, but with at least N nodes.
 * Exits with 2 if the flags contradict each other.
 */
export function withAutoscale(
  launch: LaunchOptions,
  flags: Readonly<Record<string, unknown>>,
): { readonly launch: LaunchOptions; readonly autoscale: AutoscaleSettings | null } {
  const given = [...OPTIONS].filter(([, option]) => flags[option.attributeName()] !== undefined);
  if (flags.autoscale === undefined) {
    if (given[0] !== undefined) {
      fail(`${given[0][1].long} needs --autoscale MIN..MAX`, EXIT_REFUSED);
    }
    return { launch, autoscale: null };
  }
  const autoscale: AutoscaleSettings = {
    ...AUTOSCALE_DEFAULTS,
    ...Object.fromEntries(given.map(([name, option]) => [name, flags[option.attributeName()]])),
    ...flags.autoscale as ReturnType<typeof bounds>,
  };
  // The N of a cluster that restarts from `--data` is not known yet, so it is checked once the
  // cluster runs.
  const isStored = launch.dataDir !== undefined && holdsCluster(launch.dataDir);
  const n = launch.config?.n ?? (isStored ? 1 : clusterConfig({}).n);
  const problem = policyProblem({ ...autoscale, n });
  if (problem !== null) fail(problem, EXIT_REFUSED);
  if (isStored) return { launch, autoscale };
  const { nodesMin, nodesMax } = autoscale;
  const nodes = launch.nodes ?? Math.max(nodesMin, n);
  if (nodes < nodesMin || nodes > nodesMax) {
    const message = `--nodes must be within --autoscale ${nodesMin}..${nodesMax}`;
    fail(`${message}: current value is ${nodes}`, EXIT_REFUSED);
  }
  return { launch: { ...launch, nodes }, autoscale };
}

export function describeAutoscale(settings: AutoscaleSettings): string {
  const { kind, nodesMin, nodesMax, capacityPerSecond, dryRun } = settings;
  return `${prefixOf(dryRun)}${kind}, ${nodesMin} to ${nodesMax} nodes, each taken to serve ` +
    `${capacityPerSecond} requests a second. ${ONE_MACHINE_NOTE}`;
}

export function describeDecision({ at, reason, dryRun }: LiveDecision): string {
  return `${prefixOf(dryRun)}${new Date(at).toISOString().slice(11, 19)}Z ${reason}`;
}

const prefixOf = (dryRun: boolean) => dryRun ? "autoscale (dry run): " : "autoscale: ";
