/**
 * Reads a *question file*: an experiment that a user describes in JSON. The file has a question,
 * the settings to vary, the plots, and bounds that the figures must meet. All its other fields, and
 * those inside `cluster`, describe a scenario.
 *
 * docs/questions.md has an example and explains the fields. Every error names the field.
 */
import { Fields, ScenarioError } from "../../config/fields.ts";
import { ParameterError, quorumsOf } from "../../config/parameters.ts";
import { ConfigError } from "../../dynamo/types/config.ts";
import {
  FILE_FIELDS,
  type Files,
  fileWarnings,
  readFiles,
  withFiles,
  withoutWarnings,
} from "../../readers/named_files.ts";
import { parseScenario, type Scenario } from "../../simulation/scenario/scenario.ts";
import { operationsOf } from "../../simulation/scenario/script.ts";
import {
  describeUnused,
  ignoredSettings,
  unusedSettings,
} from "../../simulation/scenario/unused_settings.ts";
import { type Bound, readBound } from "./bounds.ts";
import { type OwnPlot, readPlots } from "./plots.ts";
import {
  combinations,
  type Point,
  readVaried,
  type Value,
  type Varied,
  withValue,
} from "./varied.ts";

const FORMAT = "dynamo-experiment";
const VERSION = 1;
export const RUNS_MAX = 100;
const CHECKS_MAX = 100;
/** The fields that describe the question itself, and so are not passed on to the scenario. */
const OWN_FIELDS = "checks engine files format name plots question reading runs title vary version"
  .split(" ");

export interface Definition {
  readonly name: string;
  readonly title: string;
  readonly question: string;
  readonly reading: string | null;
  readonly engine: "simulated" | "live";
  /** The number of runs of each point, each with its own seed. Their operations are pooled. */
  readonly runs: number;
  readonly varied: readonly Varied[];
  readonly plots: readonly OwnPlot[];
  readonly checks: readonly Bound[];
  readonly files: Files;
  /**
   * Warnings about what had to be guessed when the user's data files were read. They are removed
   * from `files`, so that each is reported once.
   */
  readonly guesses: readonly string[];
  readonly points: readonly Point[];
  scenario(point: Point, seed: number): Scenario;
}

/**
 * Validates the parsed JSON of a question file. For an invalid file, throws a `ParameterError` that
 * names the field, its value and what is allowed.
 */
export function readDefinition(input: unknown): Definition {
  try {
    return read(input);
  } catch (error) {
    if (!(error instanceof ScenarioError)) throw error;
    throw new ParameterError(error.message, [{
      parameter: `experiment.${error.field}`,
      message: error.message,
    }]);
  }
}

/**
 * Returns the warnings about a question file: what had to be guessed in reading its data files, and
 * which settings have no effect at any point. Throws like {@link readDefinition}.
 */
export function definitionWarnings(input: unknown): string[] {
  const { points, varied, scenario, guesses } = readDefinition(input);
  const scenarios = points.map((point) => scenario(point, 1));
  const ignored = scenarios.map((each) => new Set(ignoredSettings(each).map(({ field }) => field)));
  const outer = outerFields(input, varied);
  const warnings = scenarios.flatMap(unusedSettings)
    // A setting that has no effect at all is reported only if every point ignores it. One that
    // misses only a part, such as a latency that leaves out forwards, misleads even at a single
    // point.
    .filter(({ field, on }) => on !== undefined || ignored.every((fields) => fields.has(field)))
    .map((unused) => pathInFile(unused.field, outer) + describeUnused({ ...unused, field: "" }));
  if (scenarios.flatMap(operationsOf).some(({ act }) => act === "list")) {
    warnings.push("the figures leave out the workload's listings, and real processes skip them");
  }
  const weight = varied.find(({ steps }) => steps[1] === "acts");
  const hasOneAct = ({ workload }: Scenario): boolean =>
    "acts" in workload && Object.values(workload.acts).filter(Boolean).length === 1;
  if (weight !== undefined && scenarios.every(hasOneAct)) {
    warnings.push(`${weight.path} has no effect, because workload.acts gives no other weight`);
  }
  return [...guesses, ...new Set(warnings)];
}

function read(input: unknown): Definition {
  const fields = new Fields("", input);
  fields.oneOf("format", [FORMAT], FORMAT);
  fields.integer("version", 1, VERSION, VERSION);
  const question = fields.text("question", /^.{1,300}$/s, "a sentence of at most 300 characters");
  const name = fields.text("name", /^[a-z0-9][a-z0-9-]{0,39}$/, "1 to 40 of a-z 0-9 -", "own");
  const varied = readVaried(fields.object("vary"), OWN_FIELDS);
  const base = scenarioFields(fields);
  const files = readFiles(fields.object("files"));
  const scenario = (point: Point, seed: number): Scenario => {
    const given = inputAt(point, base, varied, files);
    try {
      if ("seed" in given) {
        throw new ScenarioError("seed", "left out, as --seed sets it", given.seed);
      }
      // The figure `lost` counts the clients' puts, and no client has put a key of `stored`.
      if ("stored" in given) {
        throw new ScenarioError("stored", "left out; use workload.preload instead", given.stored);
      }
      // The estimates of a question's cost, and its warnings, read only `config`.
      if ("nodeConfig" in given) {
        throw new ScenarioError("nodeConfig", "left out of a question", given.nodeConfig);
      }
      return parseScenario({ ...given, randomPhases: given.randomPhases ?? true, seed });
    } catch (error) {
      if (!(error instanceof ScenarioError || error instanceof ConfigError)) throw error;
      throw errorInFile(error, outerFields(input, varied), varied, point);
    }
  };
  const definition: Definition = {
    name,
    question,
    title: fields.text(
      "title",
      /^.{1,100}$/s,
      "a text of at most 100 characters",
      fields.has("name") ? name : "Your own experiment",
    ),
    reading: fields.has("reading")
      ? fields.text("reading", /^.{1,2000}$/s, "a text of at most 2000 characters")
      : null,
    engine: fields.oneOf("engine", ["simulated", "live"], "simulated"),
    runs: fields.integer("runs", 1, RUNS_MAX, 1),
    varied,
    plots: readPlots(fields, varied),
    checks: fields.objects("checks", CHECKS_MAX, (each) => readBound(each, varied)),
    points: combinations(varied),
    files: withoutWarnings(files),
    guesses: fileWarnings(files),
    scenario,
  };
  // Validate the scenario of every point now, so that an error does not appear in the middle of a
  // run.
  for (const point of definition.points) definition.scenario(point, 1);
  return definition;
}

type Input = Readonly<Record<string, unknown>>;

/**
 * Collects the fields that describe the scenario, from the top level of the file and from
 * `cluster`.
 */
function scenarioFields(fields: Fields): Input {
  const inner = fields.object("cluster");
  const names = fields.names().filter((name) => !OWN_FIELDS.includes(name) && name !== "cluster");
  const outer = Object.fromEntries(names.map((name) => [name, fields.raw(name) ?? undefined]));
  for (const name of inner.names()) {
    if (outer[name] !== undefined) inner.fail(name, `left out, as ${name} is given too`);
  }
  return { ...outer, ...fields.raw("cluster") as Input };
}

/**
 * Returns the scenario's fields with one point's values applied. Varied file names are applied
 * first and the files read next, so that a setting which comes from a file can be varied too.
 */
function inputAt(point: Point, base: Input, varied: readonly Varied[], files: Files): Input {
  const vary = (input: Input, { path, steps, column }: Varied): Input => {
    const value = point[column] as Value;
    if (path !== "quorums") return withValue(input, { path, steps }, value);
    return Object.entries(quorumsAt(`${value}`))
      .reduce(
        (all, [name, count]) => withValue(all, { path, steps: ["config", name] }, count),
        input,
      );
  };
  const namesFile = ({ steps }: Varied): boolean => steps.at(-1) as string in FILE_FIELDS;
  const read = withFiles(varied.filter(namesFile).reduce(vary, base), files);
  return varied.filter((each) => !namesFile(each)).reduce(vary, read);
}

/**
 * Converts a scenario's error into one about the question file. The new message has the field's
 * path in that file, and the values of the point at which the error occurs.
 */
function errorInFile(
  error: ScenarioError | ConfigError,
  outer: readonly string[],
  varied: readonly Varied[],
  point: Point,
): ParameterError {
  const [field = "", ...rest] = error.message.split(" ");
  const path = pathInFile(field, outer);
  const known = `$& ${OWN_FIELDS.join(", ")}, cluster, and a scenario's:`;
  const why = rest.join(" ").replace("known fields here are", outer.includes(field) ? known : "$&");
  const values = varied.map(({ column }) => `${column}=${point[column]}`).join(", ");
  const message = `${path} ${why}${values === "" ? "" : ` (at ${values})`}`;
  return new ParameterError(message, [{ parameter: `experiment.${path}`, message }]);
}

const rootOf = (path: string): string => path.replace(/[.[].*/s, "");

/**
 * Returns the names of the fields at the top level of the file, as opposed to inside `cluster`. The
 * first part of each varied path counts too.
 */
function outerFields(input: unknown, varied: readonly Varied[]): string[] {
  return [...Object.keys(input as object), ...varied.map(({ path }) => rootOf(path))];
}

function pathInFile(field: string, outer: readonly string[]): string {
  return outer.includes(rootOf(field)) ? field : `cluster.${field}`;
}

function quorumsAt(text: string) {
  try {
    return quorumsOf(text);
  } catch (error) {
    if (!(error instanceof ParameterError)) throw error;
    const message = `vary.quorums ${error.message}`;
    throw new ParameterError(message, [{ parameter: "experiment.vary.quorums", message }]);
  }
}
