/** Laws that compare the figures of an answer with each other, and with the answer's warnings. */
import {
  type Figure,
  FIGURE_NAMES,
  FIGURES,
  figuresWhere,
  onlyOperationOf,
} from "../../lib/experiments/figures/figures.ts";
import { FAULTS } from "../../lib/faults/fault_table.ts";
import { endOf, type Fault } from "../../lib/faults/faults.ts";
import { figure, kindsOf, type QuestionAnswer, warnsOf } from "./answer.ts";
import { atLeast, atMost, between, exactly, holds, type Law, meanOf, near, sumOf } from "./law.ts";
import { isServed } from "./replay.ts";

export const ordered: Law = {
  name: "percentiles are in order, a part is at most its whole, and a figure lies in its interval",
  domain: "every question",
  claims: (answer) =>
    kindsOf(answer).flatMap((kind) => {
      const of = (name: string): number => figure(answer, kind, name);
      const { nodes, spares } = answer.scenario;
      return [
        between(`${kind} p99`, of("p99"), of("p50"), of("p999")),
        atMost(`${kind} repairBytes`, of("repairBytes"), of("bytes")),
        between(`${kind} busiest`, of("busiest"), 1, nodes.length + spares.length),
        ...figuresWhere(({ total }) => total !== null).map((name) =>
          atMost(`${kind} ${name}`, of(name), 100)
        ),
        ...FIGURE_NAMES.flatMap((name) => [
          atLeast(`the sign of ${kind} ${name}`, of(name), 0),
          between(`${kind} ${name} in its interval`, of(name), of(`${name}Low`), of(`${name}High`)),
        ]),
      ];
    }),
};

export const kindsAddUp: Law = {
  name: "the kinds of operations add up to all",
  domain: "every question",
  claims(answer) {
    const kinds = kindsOf(answer).filter((kind) => kind !== "all");
    const sums = figuresWhere(({ kind }) => kind === "count" || kind === "throughput").map(
      (name) => {
        const sum = sumOf(kinds.map((kind) => figure(answer, kind, name)));
        return near(`all ${name}`, figure(answer, "all", name), sum);
      },
    );
    const ofOneKind = FIGURE_NAMES.flatMap((name) => {
      const kind = onlyOperationOf(name);
      if (kind === null) return [];
      return exactly(`all ${name}`, figure(answer, "all", name), figure(answer, kind, name));
    });
    return [...sums, ...ofOneKind];
  },
};

export const emptyHasReason: Law = {
  name: "a figure is empty only if nothing of its kind happened, or if its row says why",
  domain: "every question",
  claims(answer) {
    const isIdle = !(figure(answer, "all", "operations") > 0);
    const warns = warnsOf(answer, "nothing was measured");
    const reasons = kindsOf(answer).flatMap((kind) =>
      FIGURE_NAMES.filter((name) => Number.isNaN(figure(answer, kind, name))).map((name) =>
        holds(
          `a reason for the empty ${kind} ${name}`,
          !hasSubject(answer, kind, name) || explainsEmptyFigure(answer, kind, name),
        )
      )
    );
    return [...isIdle ? [holds("a warning that nothing was measured", warns)] : [], ...reasons];
  },
};

function explainsEmptyFigure({ rows }: QuestionAnswer, kind: string, name: string): boolean {
  return rows.some(({ operation, whyEmpty }) => operation === kind && `${whyEmpty}`.includes(name));
}

/** True if the run contained what the figure measures, so that the figure should have a value. */
function hasSubject(answer: QuestionAnswer, kind: string, name: Figure): boolean {
  const hasServed = (wanted: string): boolean =>
    (kind === wanted || kind === "all") && figure(answer, wanted, "served") > 0;
  if (FIGURES[name].kind === "latency" || name === "busiest") return hasServed(kind);
  const only = onlyOperationOf(name);
  if (only !== null) return hasServed(only);
  return name !== "recoverMs" || answer.scenario.faults.length > 0;
}

export const disruptionsAreReported: Law = {
  name: "a warning names a preload that failed, and a fault that the end of the load cut short",
  domain: "a run with such a preload, or with such a fault that does not recur",
  claims(answer) {
    const runs = answer.replays();
    const subjects = answer.scenario.faults.flatMap((fault, i) => {
      const isCut = runs.some(({ toMs }) =>
        endOf(fault) > toMs && !hasLostItsNode(fault, answer, toMs)
      );
      return isCut && fault.everyMs === undefined ? [`faults[${i}]`] : [];
    });
    if (runs.some(({ preload }) => !preload.every(isServed))) subjects.push("preload");
    return subjects.map((subject) => holds(`a warning of ${subject}`, warnsOf(answer, subject)));
  },
};

/**
 * True if the fault's node has been replaced or removed by `toMs`. Such a node's crash does not
 * count as cut short.
 */
function hasLostItsNode(fault: Fault, { scenario }: QuestionAnswer, toMs: number): boolean {
  if (!("node" in fault) || fault.atMs > toMs) return false;
  return scenario.faults.some((each) =>
    (each.kind === "replace" || (each.kind === "remove" && !each.alive)) &&
    each.node === fault.node && each.atMs <= toMs
  );
}

export const quorumsOverlap: Law = {
  name: "overlapping quorums read nothing stale, and lose nothing",
  domain: "dotted version vectors, no faults, read repair, and R + W > N in strict requests only",
  appliesTo: ({ config, faults, order }) =>
    config.mode === "dvv" && config.readRepair && faults.length === 0 && order === undefined,
  claims(answer) {
    const options = answer.replays().flatMap((run) => run.operations.map((each) => each.options));
    const r = Math.min(...options.map(({ r }) => r));
    const w = Math.min(...options.map(({ w }) => w));
    if (r + w <= answer.scenario.config.n || options.some(({ sloppy }) => sloppy)) return [];
    return ["stale", ...figuresWhere(({ kind }) => kind === "loss")].map((name) =>
      exactly(`all ${name}`, figure(answer, "all", name), 0)
    );
  },
};

/**
 * The relative error of `recoverMs` and `convergeMs`. Both are found by polling, so they may be
 * this much too long.
 */
const TIMING = 0.01;

export const recoveryComesFirst: Law = {
  name: "a cluster has recovered by the time that its copies are equal",
  domain: "faults that neither recur nor change the members, in a run that is not ordered",
  appliesTo: ({ faults, order }) =>
    faults.length > 0 && order === undefined &&
    faults.every(({ kind, everyMs }) => !everyMs && FAULTS[kind].group !== "membership"),
  claims(answer) {
    const afterFaultsMs = answer.replays().map(({ toMs }) => {
      const ends = answer.scenario.faults.filter(({ atMs }) => atMs <= toMs).map(endOf);
      return Math.max(0, toMs - Math.max(...ends));
    });
    const equalMs = meanOf(afterFaultsMs) + figure(answer, "all", "convergeMs");
    return [atMost("recoverMs", figure(answer, "all", "recoverMs"), equalMs * (1 + TIMING))];
  },
};
