/**
 * Formats the summary of a load test for the terminal: thresholds first, then one line for each
 * figure, with the values aligned.
 */
import type { LoadReport } from "../../lib/load/report.ts";
import type { LoadFindings } from "../../lib/load/load_run.ts";
import { describeCluster } from "../../lib/load/loaded_cluster.ts";
import { describeSettings, type LoadSettings } from "../../lib/load/settings.ts";
import { latencyTexts, measuredText, msText, percentText } from "../../lib/load/text.ts";
import type { LoadFigures } from "../../lib/experiments/workload/tally.ts";
import { formatCount, formatSeconds } from "../../lib/text/format.ts";

/** The width of a figure's name plus the dots that pad it, in characters. */
const NAME_WIDTH = 26;
const EXAMPLE_MAX = 90;

export function summaryOf(report: LoadReport): string {
  const { target, settings, isComplete, all, operations, thresholds, errors } = report;
  const { absent, missed } = report;
  const failed = all.attempted - all.ok;
  const share = (count: number) =>
    percentText(all.attempted === 0 ? 0 : 100 * count / all.attempted);
  const lines = [
    `  ${describeSettings(settings)}`,
    `  ${target}`,
    ...(report.cluster === null ? [] : [`  ${describeCluster(report.cluster)}`]),
    `  ${formatSeconds(all.elapsedMs)}${isComplete ? "" : ", stopped early"}`,
    "",
    ...thresholds.map((each) =>
      line(`${each.passed ? "✓" : "✗"} ${each.text}`, measuredText(each))
    ),
    ...(thresholds.length === 0 ? [] : [""]),
    ...operations.map((each) => latencyLine(each.operation, each)),
    "",
    line("operations", `${formatCount(all.ok)}  ${all.opsPerSecond.toFixed(1)}/s`),
    line("errors", `${formatCount(failed)}  ${share(failed)}`),
    ...errors.map(({ code, count, example }) =>
      line(`  ${code}`, `${formatCount(count)}  ${shortened(example)}`.trimEnd())
    ),
    ...(absent === 0
      ? []
      : [line("gets without a value", `${formatCount(absent)}  ${share(absent)}`)]),
    ...(missed === 0
      ? []
      : [line("missed reads", `${formatCount(missed)}  the key had been written`)]),
  ];
  return lines.join("\n");
}

/** Formats one line of the summary, such as "errors ....................: 12  0.1%". */
function line(name: string, value: string): string {
  return `  ${name} ${".".repeat(Math.max(2, NAME_WIDTH - name.length))}: ${value}`;
}

function latencyLine(name: string, figures: LoadFigures): string {
  const cells = latencyTexts(figures).map(([title, text]) =>
    `${title}=${text.replace(" ", "")}`.padEnd(title.length + 9)
  );
  return line(name, cells.join("").trimEnd());
}

function shortened(text: string): string {
  return text.length <= EXAMPLE_MAX ? text : `${text.slice(0, EXAMPLE_MAX - 1)}…`;
}

/** Returns the progress line of a running load, with the figures of the last second. */
export function progressLine(
  { all, points }: LoadFindings,
  { seconds, operations, rampUpSeconds }: LoadSettings,
): string {
  const point = points.at(-1);
  if (point === undefined) return "";
  const atSeconds = point.atSeconds + point.seconds;
  const ends = [
    ...(seconds === null ? [] : [`${seconds + rampUpSeconds} s`]),
    ...(operations === null ? [] : [`${formatCount(operations)} operations`]),
  ].join(" or ");
  const latencies = point.operations.flatMap(({ operation, p50Ms, p99Ms }) =>
    p50Ms === null || p99Ms === null
      ? []
      : [`${operation} p50 ${msText(p50Ms)}, p99 ${msText(p99Ms)}`]
  );
  const ok = point.operations.reduce((sum, each) => sum + each.ok, 0);
  return [
    `${atSeconds} s of ${ends}`,
    `${formatCount(ok / point.seconds)}/s`,
    ...latencies,
    `${formatCount(all.attempted - all.ok)} errors`,
  ].join(" │ ");
}
