/** Schemas of the API's experiments and runs. */
import { z } from "@hono/zod-openapi";
import { ENGINES } from "../../lib/experiments/experiment.ts";
import { formatValue, mustBe, oneOf, text } from "./schemas.ts";

const EXPERIMENT_CHARACTERS_MAX = 100;
const SEED_CHARACTERS_MAX = 100;
const VALUE_CHARACTERS_MAX = 10_000;
const LIST_MAX = 1_000;
const SETTINGS_MAX = 100;

const listItem = z.union([z.string().max(VALUE_CHARACTERS_MAX), z.number()]);
const setting = z.union([listItem, z.boolean(), z.array(listItem).max(LIST_MAX)], {
  error: (issue) =>
    `must be text, a number, true, false or a list: it is ${formatValue(issue.input)}`,
});

const settings = z.record(z.string(), setting).refine(
  (set) => Object.keys(set).length <= SETTINGS_MAX,
  { error: `set must have at most ${SETTINGS_MAX} parameters` },
);

export const RunBody = z.strictObject({
  experiment: z.union([
    text("experiment", EXPERIMENT_CHARACTERS_MAX),
    z.record(z.string(), z.unknown()),
  ], mustBe("experiment", "a name, or an object that describes one")).openapi({
    description: "A name in `GET /api/experiments`, or an experiment as data: its question, " +
      "cluster, workload, faults, and what varies",
  }),
  engine: oneOf("engine", ENGINES).optional().openapi({
    description: "By default the experiment's first one",
  }),
  seed: z.union([text("seed", SEED_CHARACTERS_MAX), z.number()]).default("1").openapi({
    description: "The same seed gives the same rows, except with the live engine",
  }),
  set: settings.default({}).openapi({
    description: "Parameters by name; others have their defaults",
  }),
}).openapi("RunRequest");
export type RunBody = z.infer<typeof RunBody>;

const plan = { description: "Say what the run would do, and start nothing" };
export const RunQuery = z.object({
  plan: oneOf("plan", ["true", "false"]).optional().openapi({ param: plan, ...plan }),
});

export const RunIdParams = z.object({
  id: z.string().openapi({ example: "1" }),
});

export const RunFileParams = RunIdParams.extend({
  file: z.string().openapi({
    description: "`report.html`, `result.json`, `rows.csv`, or a plot such as `delta-p.svg`",
    example: "report.html",
  }),
});

// The schemas of responses follow. They are loose on purpose, because they only document the API
// and validate nothing.

export const Run = z.object({
  id: z.string(),
  experiment: z.string(),
  title: z.string(),
  engine: z.enum(ENGINES),
  seed: z.string(),
  set: z.record(z.string(), z.string()),
  state: z.enum(["queued", "running", "stopped", "done", "failed"]),
  progress: z.object({
    done: z.number().openapi({ description: "Points done, with the begun part of others" }),
    total: z.number(),
    leftMs: z.number().nullable().openapi({ description: "Estimated; null if not known yet" }),
    activity: z.string().optional().openapi({
      description: "What real processes are doing, in words",
    }),
  }),
  checks: z.array(z.object({
    name: z.string(),
    passed: z.boolean(),
    measured: z.union([z.string(), z.number(), z.boolean(), z.null()]),
    accepted: z.string(),
  })).openapi({ description: "Empty until every point is done" }),
  notChecked: z.array(z.object({ name: z.string(), reason: z.string() }))
    .openapi({ description: "The checks that do not apply to the parameters of a finished run" }),
  createdAt: z.string(),
  startedAt: z.string().nullable(),
  durationMs: z.number(),
  failure: z.string().nullable(),
  command: z.string().openapi({ description: "Repeats the run on the command line" }),
  links: z.record(z.string(), z.string()).openapi({
    description: "`self`, `page`, `events`; and `stop`, `resume`, `report`, `result`, `rows` if " +
      "they are possible now",
  }),
}).openapi("Run");

export const Outlook = z.object({
  points: z.number().openapi({ description: "Units of work, which are kept one by one" }),
  estimateMs: z.number().openapi({ description: "Roughly, on this machine" }),
  estimateBytes: z.number().optional().openapi({
    description: "Of a simulated question: the memory of all its workers, roughly",
  }),
  warning: z.string().optional().openapi({ description: "Why that memory may be too much" }),
  command: z.string(),
  workbench: z.looseObject({}).optional().openapi({
    description: "Of some ready experiments: the same load as a `question`, or else `whyNot`",
  }),
}).openapi("RunOutlook");

export const Experiment = z.object({
  name: z.string(),
  title: z.string(),
  question: z.string(),
  reproduces: z.string(),
  engines: z.array(z.enum(ENGINES)),
  parameters: z.array(z.object({
    name: z.string(),
    default: z.string(),
    about: z.string(),
    allowed: z.string(),
    input: z.looseObject({}).openapi({
      description: "The kind of field, with its range or options",
    }),
  })),
  estimateMs: z.record(z.string(), z.number()).openapi({
    description: "How long a run with the defaults takes on this machine, roughly, by engine",
  }),
}).openapi("Experiment");
