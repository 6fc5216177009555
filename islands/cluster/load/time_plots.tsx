/** A load over time: latencies, throughput and errors on one axis, with what happened meanwhile. */
import { CurveDrawing } from "../../../components/plots/curve_drawing.tsx";
import { PlotFrame } from "../../../components/plots/plot_frame.tsx";
import type { LoadRunView } from "../../../contract/api.ts";
import {
  endOf,
  errorCurves,
  latencyCurves,
  marksOf,
  rateCurves,
  type TimeCurve,
} from "../../../components/plots/load_curves.ts";
import { axisTicks } from "../../../components/plots/waterfall.ts";
import { formatCount, formatSpan } from "../../../lib/text/format.ts";

interface TimePlotsProps {
  readonly run: LoadRunView;
  /** Drawn thinner, from the same beginning. */
  readonly compared: LoadRunView | null;
  readonly clusterId: string;
}

export function TimePlots({ run, compared, clusterId }: TimePlotsProps) {
  const latencies = latencyCurves(run, compared);
  const errors = errorCurves(run);
  const common = { run, clusterId, endSeconds: endOf([run, compared]) };
  if (common.endSeconds === 0) return null;
  return (
    <>
      <TimePlot
        {...common}
        title="Latency"
        file="latencies"
        caption="of the requests that ended in each interval, failed ones included"
        unit="ms"
        curves={latencies}
        y={logarithmic(latencies)}
      />
      <TimePlot
        {...common}
        title="Throughput"
        file="throughput"
        caption="acknowledged requests a second"
        unit="requests/s"
        curves={rateCurves(run, compared)}
        y={linear(rateCurves(run, compared))}
      />
      {errors.length > 0 && (
        <TimePlot
          {...common}
          title="Errors"
          file="errors"
          caption="a second, of the most frequent kinds"
          unit="errors/s"
          curves={errors}
          y={linear(errors)}
        />
      )}
    </>
  );
}

interface Scale {
  readonly place: (value: number) => number;
  readonly ticks: readonly { readonly value: number; readonly text: string }[];
}

interface TimePlotProps extends Omit<TimePlotsProps, "compared"> {
  readonly title: string;
  readonly file: string;
  readonly caption: string;
  readonly unit: string;
  readonly curves: readonly TimeCurve[];
  readonly endSeconds: number;
  readonly y: Scale;
}

const HEIGHT = 190;

function TimePlot(props: TimePlotProps) {
  const { run, clusterId, title, file, caption, unit, curves, endSeconds, y } = props;
  const isLive = run.state === "running";
  return (
    <PlotFrame
      title={title}
      caption={caption}
      fileName={`${clusterId}-load-${run.run}-${file}`}
      isLive={isLive}
      level={4}
      columns={["curve", "seconds", unit]}
      rows={isLive ? [] : curves.flatMap(({ label, points }) =>
        points.map((
          point,
        ) => [label, point.x, point.y === null ? "" : Number(point.y.toFixed(3))])
      )}
    >
      <CurveDrawing
        label={`${title} over time`}
        curves={curves}
        height={HEIGHT}
        x={{
          title: "time since the beginning",
          place: (seconds) => seconds / endSeconds,
          ticks: axisTicks(endSeconds, 5).map((value) => ({ value, text: `${value} s` })),
        }}
        y={{ title: unit, ...y }}
        marks={marksOf(run)}
      />
    </PlotFrame>
  );
}

function valuesOf(curves: readonly TimeCurve[]): number[] {
  return curves.flatMap(({ points }) => points.flatMap(({ y }) => y === null ? [] : [y]));
}

function linear(curves: readonly TimeCurve[]): Scale {
  const end = 1.1 * Math.max(1, ...valuesOf(curves));
  return {
    place: (value) => value / end,
    ticks: axisTicks(end, 3).map((value) => ({ value, text: formatCount(value) })),
  };
}

/** From a power of ten to another, because a fault can raise latencies a thousandfold. */
function logarithmic(curves: readonly TimeCurve[]): Scale {
  const values = valuesOf(curves).filter((value) => value > 0);
  const least = Math.floor(Math.log10(Math.min(...values, 1_000)));
  const most = Math.max(least + 1, Math.ceil(Math.log10(Math.max(...values, 0.001))));
  return {
    place: (value) => (Math.log10(Math.max(value, 1e-6)) - least) / (most - least),
    ticks: Array.from({ length: most - least + 1 }, (_, i) => {
      const value = 10 ** (least + i);
      return { value, text: formatSpan(value) };
    }),
  };
}
