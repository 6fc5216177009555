/**
 * Rewrites varied latency specs in a result as the controls show them: as mean delays if all have
 * the same shape, and otherwise in words such as "uniform 5 ms".
 */
import { Fields } from "../../../lib/config/fields.ts";
import type { Row } from "../../../lib/experiments/experiment.ts";
import type { Definition } from "../../../lib/experiments/questions/definition.ts";
import { readPlots } from "../../../lib/experiments/questions/plots.ts";
import { combinations, plainPath, type Value } from "../../../lib/experiments/questions/varied.ts";
import { DELAY_PATH, describeDelay, partsOf } from "../delay.ts";
import type { Question } from "../question.ts";

interface ReadableDelays {
  /**
   * The definition with the rewritten delays. It is for display only: its points cannot be turned
   * into scenarios.
   */
  readonly definition: Definition;
  readonly rowsOf: (measured: readonly Row[]) => Row[];
}

export function withReadableDelays(definition: Definition, file: Question): ReadableDelays {
  const delay = definition.varied.find(({ path }) => plainPath(path) === DELAY_PATH);
  if (delay === undefined) return { definition, rowsOf: (rows) => [...rows] };
  const isNumber = partsOf(delay.values, "shape").length === 1;
  const column = isNumber ? "meanDelayMs" : "delay";
  const values = isNumber ? partsOf(delay.values, "ms") : delay.values.map(describeDelay);
  const varied = definition.varied.map((each) =>
    each === delay ? { ...each, column, values } : each
  );
  const plots = readPlots(new Fields("", file), varied);
  const rowOf = ({ [delay.column]: spec, ...row }: Row): Row =>
    spec === undefined
      ? row
      : { [column]: values[delay.values.indexOf(spec as Value)] ?? spec, ...row };
  return {
    definition: { ...definition, varied, plots, points: combinations(varied) },
    rowsOf: (rows) => rows.map(rowOf),
  };
}
