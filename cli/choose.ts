/**
 * `deno task choose`: finds the smallest cluster that meets the user's targets, and tests that
 * advice in a run.
 */
import "./refuse_old_runtime.ts";
import { existsSync } from "node:fs";
import { dirname } from "node:path";
import { environmentOf } from "../cluster/experiments/environment.ts";
import { computePoints } from "../cluster/experiments/points.ts";
import { adviceFor } from "../lib/choose/advice.ts";
import { CHOOSE, LIVE_MS_MIN } from "../lib/experiments/catalogue/choose.ts";
import {
  flagOf,
  FLAGS,
  QUESTION,
  type Question,
  readQuestion,
  withZones,
} from "../lib/choose/question.ts";
import { trialOf } from "../lib/experiments/catalogue/choose_trial.ts";
import { answerFor, assumptionsFor, commandFor, partsFor } from "../lib/choose/words.ts";
import type { Engine } from "../lib/experiments/experiment.ts";
import { ParameterError } from "../lib/config/parameters.ts";
import {
  type PointResult,
  type Result,
  resultOf,
  summaryOfResult,
} from "../lib/experiments/report/result.ts";
import { checkLines, verdictOf } from "../lib/experiments/report/verdict.ts";
import { PointFailure } from "../lib/experiments/runner.ts";
import { measuredSpec } from "../lib/wars/measured_spec.ts";
import { isQuantity } from "../lib/tables/cells.ts";
import type { SampleOptions } from "../lib/tables/measurements.ts";
import { describeSamples } from "../lib/readers/latencies/samples.ts";
import { formatScenario } from "../lib/simulation/scenario/scenario.ts";
import { userCommand } from "./dynamo/user_command.ts";
import { EXIT_INTERRUPTED, onInterrupt } from "./interrupts.ts";
import { cannotWrite } from "./lines_file.ts";
import { EXIT_REFUSED, fail, log, print, readArguments } from "./options.ts";
import { showProgress } from "./progress.ts";
import { addSampleFlags, readSamplesFile, refuseSampleFlags } from "./samples_file.ts";
import { partText } from "./experiment/summary_text.ts";

type Flags = SampleOptions & Partial<Record<Exclude<keyof Question, "p99Ms"> | "p99", string>> & {
  readonly seed: string;
  readonly verify?: boolean;
  readonly save?: string;
  readonly json?: boolean;
};

/** The exit code if no cluster meets the targets, or a test run fails or contradicts the advice. */
const EXIT_UNMET = 1;

const NAMES = Object.keys(FLAGS) as (keyof Question)[];

const VERIFY_LIMITS =
  `One machine cannot verify capacity. Below about ${LIVE_MS_MIN} ms, the times ` +
  "are those of this machine, and other work on it adds to them all.";

/** True for the parameters that take a latency spec or a file of measured latencies. */
function isLatency(name: keyof Question): boolean {
  return /latency/i.test(name);
}

function readFlags(): Flags {
  const command = userCommand("choose", "How many nodes, and which N, R and W.");
  for (const name of NAMES) {
    const { about, allowed, default: usual } = QUESTION[name];
    const forms = isLatency(name) ? `: ${allowed}, or a file of measurements` : "";
    const choices = name === "survive" || name === "routing" ? `: ${allowed}` : "";
    const implied = name === "zones" ? ", or 3 with --zone-latency or --survive zone" : "";
    command.option(
      FLAGS[name],
      about + forms + choices + (usual === "" ? "" : ` (default: ${usual}${implied})`),
    );
  }
  addSampleFlags(command)
    .option("--verify", "repeat the advised cluster on real processes, for about a minute")
    .option(
      "--save <file>",
      "write the scenario that has tried the answer, for `simulate --replay`",
    )
    .option("--seed <seed>", "of the simulation", "1")
    .option("--json", "one JSON object on stdout");
  readArguments(command);
  return command.opts<Flags>();
}

/**
 * Returns the question's parameters from the flags. A file of measured latencies is read, and
 * replaced with a latency spec.
 */
function givenBy(flags: Flags): Record<string, string> {
  const given: Record<string, string> = {};
  let hasFile = false;
  for (const name of NAMES) {
    const text = flags[name === "p99Ms" ? "p99" : name];
    if (text === undefined) continue;
    given[name] = text;
    // A number is a latency spec even if a file has that name. Text with a slash or a file
    // extension is always a file, as no spec looks like that. Other text is a file if one exists
    // with that name.
    const isFile = /\/|\.[a-z]{3,5}$/.test(text) || (!isQuantity(text) && existsSync(text));
    if (!isLatency(name) || !isFile) continue;
    const { legs, summary } = readSamplesFile(flagOf(name), text, flags);
    log(`${describeSamples(summary)} Used for ${flagOf(name)}.`);
    given[name] = measuredSpec(legs);
    hasFile = true;
  }
  if (!hasFile) refuseSampleFlags(flags, "one as --latency or --zone-latency");
  return withZones(given);
}

/**
 * Runs the advised cluster on the simulator or on real processes, and prints whether the run
 * confirms the advice.
 */
async function tryOn(engine: Engine, signal: AbortSignal): Promise<Result> {
  const { seed } = flags;
  const plan = { experiment: CHOOSE.name, engine, seed, given };
  const prepared = CHOOSE.prepare(engine, given);
  const points: PointResult[] = [];
  const startedAt = new Date().toISOString();
  const doing = engine === "live" ? "running real processes" : "simulating";
  await computePoints(prepared, plan, {
    workers: navigator.hardwareConcurrency,
    signal,
    onPoint: (point) => points.push(point),
    onProgress: ({ done, total }) => showProgress(`${doing}: ${Math.floor(100 * done / total)}%`),
  }).finally(() => showProgress("")).catch((error) => {
    if (error instanceof PointFailure) fail(error.message, EXIT_UNMET);
    throw error;
  });
  if (signal.aborted) Deno.exit(EXIT_INTERRUPTED);
  const result = resultOf(prepared, points, {
    seed,
    startedAt,
    environment: environmentOf(plan, null),
  });
  for (const part of summaryOfResult(CHOOSE, result)) printUnlessJson(partText(part));
  const { kind, text } = verdictOf(result);
  printUnlessJson(`\n${[...checkLines(result), text].join("\n")}`);
  if (kind === "bad") {
    printUnlessJson(
      engine === "live"
        ? "This run does not confirm the advice. Other work on this machine slows the processes: " +
          "if only times are off, repeat it while the machine is idle."
        : "This run contradicts the advice: trust its figures, not the predicted ones.",
    );
  }
  return result;
}

function save(path: string, { rows }: Result): void {
  const seed = rows.find(({ isBest }) => isBest)?.["seed"];
  if (best === null || typeof seed !== "number") {
    return log(`No cluster fits, so ${path} is not written.`);
  }
  try {
    Deno.writeTextFileSync(path, formatScenario(trialOf(advice, best, "simulated", seed).scenario));
  } catch (error) {
    cannotWrite("save", path, error);
  }
  printUnlessJson(`\nThe scenario is in ${path}.`);
}

function questionOf(given: Readonly<Record<string, string>>): Question {
  try {
    return readQuestion(given);
  } catch (error) {
    if (!(error instanceof ParameterError)) throw error;
    const errors = error.issues.map(({ parameter, message }) => `${flagOf(parameter)} ${message}`);
    fail(errors.join("; "), EXIT_REFUSED);
  }
}

const flags = readFlags();
const printUnlessJson = (text: string) => flags.json === true ? undefined : print(text);
const given = givenBy(flags);
if (flags.save !== undefined && !existsSync(dirname(flags.save))) {
  cannotWrite("save", flags.save, "its directory does not exist");
}
const advice = adviceFor(questionOf(given));
const { best, alternatives, candidates, question } = advice;
const answer = answerFor(advice);
const command = commandFor(advice);
const assumptions = assumptionsFor(advice);
printUnlessJson(answer);
if (command !== null) printUnlessJson(`\n  ${command}`);
for (const part of partsFor(advice)) printUnlessJson(partText(part));
printUnlessJson(`\nAssumed:\n${assumptions.map((each) => `  - ${each}`).join("\n")}`);

const stop = new AbortController();
onInterrupt(() => stop.abort());
const simulated = await tryOn("simulated", stop.signal);
if (flags.save !== undefined) save(flags.save, simulated);
const verified = flags.verify === true && best !== null ? await tryOn("live", stop.signal) : null;
if (flags.verify === true) {
  printUnlessJson(`\n${best === null ? "No cluster fits, so none is verified." : VERIFY_LIMITS}`);
}
if (flags.json === true) {
  const chosen = best &&
    { ...best, ...advice.configOf(best), failure: advice.predict(best, question.survive), command };
  const all = {
    answer,
    best: chosen,
    alternatives,
    candidates,
    question,
    assumptions,
    simulated,
    verified,
  };
  print(JSON.stringify({ ...all, ...verified && { limits: VERIFY_LIMITS } }));
}
const isRefuted = [simulated, verified].some((result) =>
  result && verdictOf(result).kind === "bad"
);
Deno.exit(best === null || isRefuted ? EXIT_UNMET : 0);
