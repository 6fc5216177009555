/**
 * Judges the whole result of a question: finds what a reader must know before trusting its figures.
 * The command and the workbench both show these findings, so that neither knows more than the
 * other.
 */
import { listed } from "../../text/format.ts";
import type { Judged, Judgement } from "../experiment.ts";
import { KINDS } from "../figures/measured_run.ts";
import { byServed, percent } from "../report/estimates.ts";
import { placeOf } from "../questions/varied.ts";
import { flatHints } from "./flat.ts";
import { type Hint, hintsOf, type ParsedQuestion, type Remedy } from "./hints.ts";
import { limitNotes } from "./limits.ts";
import { bearsOn, withRemedy } from "./warnings.ts";

export function judge(parsed: ParsedQuestion, result: Judged): Hint[] {
  const isComplete = result.series.all?.length === parsed.definition.points.length;
  const found = [
    ...failureHints(parsed, result),
    ...isComplete ? flatHints(parsed, result) : [],
    ...limitNotes(parsed, result.series.limits),
    ...(result.allWarnings ?? result.warnings ?? []).filter((text) => bearsOn(text, parsed))
      .map((text) => withRemedy(text, parsed)),
  ];
  // A finding may quote a hint to explain a flat curve. That hint is not repeated.
  const isQuoted = ({ text }: Hint): boolean => found.some((each) => each.text.endsWith(text));
  const hasFailures = result.rows.some(({ served }) => served !== 100);
  const foreseen = hintsOf(parsed).filter(({ foretellsFailures }) =>
    hasFailures || !foretellsFailures
  );
  return [...found, ...foreseen.filter((hint) => !isQuoted(hint))];
}

/** Returns the findings as sentences for a terminal or a report, which have no buttons. */
export function judgementOf(findings: readonly Hint[]): Judgement {
  const sentenceOf = ({ text, remedy, hasAdvice }: Hint): string => {
    const advice = hasAdvice || remedy === undefined ? "" : `: ${adviceOf(remedy)}`;
    return `${text.replaceAll("`", "").replace(/\.$/, "")}${advice}.`;
  };
  return {
    warnings: findings.filter(({ isNote }) => !isNote).map(sentenceOf),
    notes: findings.filter(({ isNote }) => isNote).map(sentenceOf),
  };
}

function adviceOf({ set = {}, fault }: Remedy): string {
  if (fault !== undefined) return "add one to faults";
  return listed(
    Object.entries(set).map(([path, values]) =>
      values.length === 0 ? `leave out ${path}` : `set ${path} to ${values.join(", ")}`
    ),
  );
}

/**
 * Names each kind of operation that failed, unless its share served is plotted. A setting that
 * fails many puts may look best in a figure of gets.
 */
function failureHints({ definition: { plots, varied } }: ParsedQuestion, { rows }: Judged): Hint[] {
  const isPlotted = (kind: string): boolean =>
    plots.some(({ y, only = kind }) => y === "served" && (only === kind || only === "all"));
  const shares = KINDS.filter((kind) => !isPlotted(kind)).flatMap((kind) => {
    const [worst] = rows.filter(({ operation }) => operation === kind).sort(byServed);
    if (worst === undefined || worst.served === 100) return [];
    const place = varied.length === 0 ? "" : ` (${placeOf(worst, varied)})`;
    return `${percent(worst)} of the ${kind}s${place}`;
  });
  if (shares.length === 0) return [];
  const howMany = varied.length === 0 ? "" : "as few as ";
  return [{ text: `Some requests failed, and ${howMany}${listed(shares)} were served.` }];
}
