/** The curves of a load over time, for the drawings. x is the middle of an interval, in seconds. */
import type { LoadMoment } from "../../lib/experiments/load/report.ts";
import type { LoadPoint } from "../../lib/experiments/load/timeline.ts";
import type { Operation } from "../../lib/experiments/workload/mixes.ts";
import type { LoadRunView } from "../../contract/api.ts";
import type { Curve } from "./curve_drawing.tsx";

/** Kinds of errors that are drawn; the others are in the list of errors. */
const ERROR_CURVES_MAX = 3;

/** Each YCSB mix has one operation that only reads and one that writes. */
export function sideOf(operation: Operation): "get" | "put" {
  return operation === "get" ? "get" : "put";
}

/** Percentiles of each second: p50 faint and p99, or of two loads p99, that of the second faint. */
export function latencyCurves(run: LoadRunView, compared: LoadRunView | null): Curve[] {
  if (compared === null) {
    return [
      ...curvesOf(run, " p99", false, (one) => one.p99Ms),
      ...curvesOf(run, " p50", true, (one) => one.p50Ms),
    ];
  }
  return [run, compared].flatMap((each) =>
    curvesOf(each, ` p99, ${each.name}`, each === compared, (one) => one.p99Ms)
  );
}

/** Acknowledged requests a second. */
export function rateCurves(run: LoadRunView, compared: LoadRunView | null): Curve[] {
  return [run, ...(compared === null ? [] : [compared])].flatMap((each) =>
    curvesOf(
      each,
      compared === null ? "" : `, ${each.name}`,
      each === compared,
      (one, { seconds }) => one.ok / seconds,
    )
  );
}

/** Errors a second, of the most frequent kinds. */
export function errorCurves(run: LoadRunView): Curve[] {
  const points = wholePoints(run);
  const counts = new Map<string, number>();
  for (const { code, count } of points.flatMap((point) => point.errors)) {
    counts.set(code, (counts.get(code) ?? 0) + count);
  }
  const codes = [...counts].sort((a, b) => b[1] - a[1]).slice(0, ERROR_CURVES_MAX);
  return codes.map(([code], i) => ({
    label: code,
    kind: i === 0 ? "error" : i === 1 ? "put" : "get",
    isFaint: false,
    points: points.map(({ atSeconds, seconds, errors }) => ({
      x: atSeconds + seconds / 2,
      y: (errors.find((error) => error.code === code)?.count ?? 0) / seconds,
    })),
  }));
}

type OperationPoint = LoadPoint["operations"][number];

function curvesOf(
  run: LoadRunView,
  what: string,
  isFaint: boolean,
  figure: (one: OperationPoint, point: LoadPoint) => number | null,
): Curve[] {
  const points = wholePoints(run);
  return (run.findings?.operations ?? []).map(({ operation }) => ({
    label: operation + what,
    kind: sideOf(operation),
    isFaint,
    points: points.map((point) => {
      const one = point.operations.find((each) => each.operation === operation);
      return {
        x: point.atSeconds + point.seconds / 2,
        y: one === undefined ? null : figure(one, point),
      };
    }),
  }));
}

/** Without a last interval that is too short for a rate. */
function wholePoints({ findings }: LoadRunView): readonly LoadPoint[] {
  const points = findings?.points ?? [];
  const usual = points[0]?.seconds ?? 0;
  return points.filter(({ seconds }) => seconds >= usual / 2);
}

/** Where the time axis ends, s. */
export function endOf(runs: readonly (LoadRunView | null)[]): number {
  const ends = runs.flatMap((run) => run === null ? [] : wholePoints(run))
    .map(({ atSeconds, seconds }) => atSeconds + seconds);
  return Math.max(0, ...ends);
}

/** The ramp-up's end and what happened to the cluster, in the order of time. */
export function marksOf({ plan, moments }: LoadRunView): { value: number; text: string }[] {
  const rampUp: LoadMoment[] = plan.rampUpSeconds === 0
    ? []
    : [{ atSeconds: plan.rampUpSeconds, label: "measured from here" }];
  return [...rampUp, ...moments].toSorted((a, b) => a.atSeconds - b.atSeconds)
    .map(({ atSeconds, label }) => ({ value: atSeconds, text: label }));
}
