/** Laws that also ask a modified question, and check how the two answers relate. */
import { FIGURE_NAMES, FIGURES, figuresWhere } from "../../lib/experiments/figures/figures.ts";
import { parseLegs } from "../../lib/random/latency.ts";
import type { Scenario } from "../../lib/simulation/scenario/scenario.ts";
import type { MixedWorkload } from "../../lib/simulation/workload/workload_plan.ts";
import { figure, kindsOf, type QuestionAnswer, warnsOf } from "./answer.ts";
import type { Json } from "./dice.ts";
import type { Question } from "./drawn_question.ts";
import { type Law, near } from "./law.ts";
import { doubled, doubledLegs, longer } from "./specs.ts";

const MICROSECOND_MS = 0.001;
const LATENCIES: readonly string[] = figuresWhere(({ kind }) => kind === "latency");
/**
 * The relative tolerance for every figure. It is the precision with which `convergeMs` is measured.
 */
const PRECISION = 0.01;
/**
 * The absolute tolerance: each delay is rounded to a microsecond, and an operation has up to ten
 * delays in a row.
 */
const ROUNDED_MS = 10 * MICROSECOND_MS;

export const microsecond: Law = {
  name: "a microsecond more of think time moves no figure",
  domain:
    "a mix that neither a rate nor a trace paces, unless it warns that failures count too often",
  isStatistical: true,
  appliesTo: ({ workload }) => workload.kind === "mix" && !workload.rate && !workload.trace,
  async claims(answer, ask) {
    const { question, scenario, seed } = answer;
    const { think, clients } = scenario.workload as MixedWorkload;
    const workload = { ...question.workload, think: longer(think, MICROSECOND_MS) };
    const later = await ask({ ...question, workload }, seed);
    // The law does not apply after this warning: refusals that take no time can use up a whole load
    // within one microsecond.
    if ([answer, later].some((each) => warnsOf(each, "failures count too often"))) return [];
    // Constant delays make ties, which a microsecond breaks. A run says if that moves its traffic.
    const hasTies = [answer, later].some((each) => warnsOf(each, "ties decide races"));
    return FIGURE_NAMES.filter((name) => !hasTies || FIGURES[name].kind !== "work").map((name) => {
      // The added microsecond itself lowers a high throughput, so the time per operation is
      // compared instead.
      const of = (each: QuestionAnswer): number =>
        FIGURES[name].kind === "throughput"
          ? 1_000 * clients / (figure(each, "all", name) || NaN)
          : figure(each, "all", name);
      return near(`all ${name}`, of(later), of(answer), PRECISION * of(answer) + ROUNDED_MS);
    });
  },
};

export const doubling: Law = {
  name: "doubling all times doubles the latencies, halves the throughput, and keeps the shares",
  domain: "a mix without a trace, faults, capacity, bandwidth, hedging or background work",
  isStatistical: true,
  appliesTo: ({ workload, faults, capacity, network, config }) =>
    workload.kind === "mix" && !workload.trace && faults.length === 0 && !capacity &&
    !network.bytesPerSecond && !config.sloppy && config.readFanout === "all" &&
    !config.gossipIntervalMs && !config.antiEntropyIntervalMs && !config.scrubIntervalMs &&
    !config.reapIntervalMs,
  async claims(answer, ask) {
    const slower = await ask(atHalfSpeed(answer.question, answer.scenario), answer.seed);
    return kindsOf(answer).flatMap((kind) =>
      [...LATENCIES, "throughput", "served", "stale", "messages"].map((name) => {
        const expected = factorAtHalfSpeed(name) * figure(answer, kind, name);
        const slack = PRECISION * expected + ROUNDED_MS;
        return near(`${kind} ${name}`, figure(slower, kind, name), expected, slack);
      })
    );
  },
};

/** Returns the factor by which a figure must change when all times are doubled. */
function factorAtHalfSpeed(name: string): number {
  if (LATENCIES.includes(name)) return 2;
  return name === "throughput" ? 0.5 : 1;
}

function atHalfSpeed(question: Question, scenario: Scenario): Question {
  const { config, network: { latency, clients, zones }, disk } = scenario;
  const workload = scenario.workload as MixedWorkload;
  return {
    ...withDoubledMs(question),
    config: withDoubledMs(config),
    network: {
      latency: doubledLegs(parseLegs(latency)),
      clients: doubled(clients),
      ...zones && { zones: mapValues(zones, (row) => mapValues(row, doubled)) },
    },
    nodes: scenario.nodes,
    disk: mapValues(disk, doubled),
    workload: {
      ...withDoubledMs(workload),
      think: doubled(workload.think),
      options: workload.options.map(withDoubledMs),
      ...workload.rate && { rate: workload.rate / 2 },
    },
  };
}

function withDoubledMs(fields: object): Json {
  const entries = Object.entries(fields);
  return Object.fromEntries(
    entries.map(([name, value]) => [name, name.endsWith("Ms") ? 2 * value : value]),
  );
}

function mapValues<T>(fields: Readonly<Record<string, T>>, map: (value: T) => unknown): Json {
  return Object.fromEntries(Object.entries(fields).map(([name, value]) => [name, map(value)]));
}
