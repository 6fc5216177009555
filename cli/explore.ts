/**
 * `deno task explore`: runs small clusters through every order of events, up to a bound on the
 * deviations from the default order. A violation is shrunk, drawn and written to files, together
 * with the command that replays it.
 */
import "./refuse_old_runtime.ts";
import { Option } from "commander";
import type { Scope } from "../lib/simulation/explore/scope.ts";
import { SCOPES } from "../lib/simulation/explore/scopes.ts";
import { type Progress, Search } from "../lib/simulation/explore/search.ts";
import { formatSeconds, plural } from "../lib/text/format.ts";
import { userCommand } from "./dynamo/user_command.ts";
import { explain } from "./fuzz/explain.ts";
import { EXIT_REFUSED, fail, integer, print, readArguments } from "./options.ts";
import { showProgress } from "./progress.ts";

interface Flags {
  readonly deviations: number;
  readonly states: number;
  readonly seconds: number;
  readonly out: string;
  readonly json?: boolean;
}

/** The result of exploring one *scope*: a small cluster with its operations and possible faults. */
interface Explored extends Progress {
  readonly scope: string;
  readonly seconds: number;
  /** True if all runs within the bound on deviations were explored. */
  readonly toTheEnd: boolean;
  readonly violation: string | null;
  readonly replay: string | null;
}

const SHRINK_TRIES_MAX = 300;
/** The limits on time and states are checked once in this many states. */
const STATES_AT_ONCE = 256;

function readFlags(): { readonly flags: Flags; readonly scopes: readonly Scope[] } {
  const command = userCommand(
    "explore",
    "Explores the orders of events in small clusters, those with the fewest deviations first.",
  );
  const number = (flags: string, about: string, min: number, max: number, otherwise: number) =>
    new Option(flags, about).argParser(integer(min, max)).default(otherwise);
  command
    .argument("[scopes...]", `some of ${SCOPES.map(({ name }) => name).join(", ")} (default: all)`)
    .addOption(number("--deviations <count>", "most deviations from the default order", 0, 10, 3))
    .addOption(number("--states <count>", "most states of a scope", 1, 1e9, 2_000_000))
    .addOption(number("--seconds <count>", "most seconds for a scope", 1, 1e6, 600))
    .option("--out <dir>", "directory for violations", "out/explore")
    .option("--json", "one JSON object for each scope on stdout");
  readArguments(command);
  const named = command.args.map((name) =>
    SCOPES.find((scope) => scope.name === name) ??
      fail(
        `The scope must be one of ${SCOPES.map((scope) => scope.name).join(", ")}: it is '${name}'`,
        EXIT_REFUSED,
      )
  );
  return { flags: command.opts<Flags>(), scopes: named.length === 0 ? SCOPES : named };
}

function explore(scope: Scope, flags: Flags): Explored {
  const search = new Search(scope);
  const begun = performance.now();
  const secondsNow = () => (performance.now() - begun) / 1_000;
  let toTheEnd = true;
  for (const _ of search.explore(flags.deviations)) {
    const { states } = search.progress;
    if (states % STATES_AT_ONCE !== 0) continue;
    showProgress(`${scope.name}: ${states} states`);
    if (states >= flags.states || secondsNow() >= flags.seconds) {
      toTheEnd = false;
      break;
    }
  }
  showProgress("");
  const seconds = secondsNow();
  const { progress, finding } = search;
  const result = { scope: scope.name, ...progress, seconds, toTheEnd };
  if (finding === null) return { ...result, violation: null, replay: null };
  const { checker } = finding.violation;
  const { text, files } = explain(finding.scenario, {
    checker,
    out: flags.out,
    name: scope.name,
    triesMax: SHRINK_TRIES_MAX,
  });
  if (flags.json !== true) print(text);
  const violation = `${checker}: ${finding.violation.message}`;
  return { ...result, toTheEnd: false, violation, replay: files.shrunk };
}

function verdictOf({ violation, toTheEnd, completed }: Explored): string {
  if (violation !== null) return `FAILED ${violation}`;
  const bound = `all runs with up to ${plural(completed, "deviation")}`;
  if (toTheEnd) return `explored to the end: ${bound}`;
  return completed < 0 ? "not explored to the end" : `not explored to the end, but ${bound}`;
}

function describe(explored: Explored): string {
  const { scope, states, distinct, depth, seconds } = explored;
  const rate = Math.round(states / seconds);
  return `${scope}: ${verdictOf(explored)}\n` +
    `  ${states} states (${distinct} distinct), longest run ${depth} events, ` +
    `${formatSeconds(1_000 * seconds)}, ${rate} states a second`;
}

function main(): void {
  const { flags, scopes } = readFlags();
  let isSound = true;
  for (const scope of scopes) {
    const explored = explore(scope, flags);
    print(flags.json === true ? JSON.stringify(explored) : describe(explored));
    isSound &&= explored.violation === null;
  }
  Deno.exit(isSound ? 0 : 1);
}

if (import.meta.main) main();
