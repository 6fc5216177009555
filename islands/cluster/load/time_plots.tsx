/** A load over time: latencies, throughput and errors on one axis, with what happened meanwhile. */
import { type Axis, linearAxis } from "../../../components/plots/axes.ts";
import { type Curve, CurveDrawing } from "../../../components/plots/curve_drawing.tsx";
import { PlotFrame } from "../../../components/plots/plot_frame.tsx";
import type { LoadRunView } from "../../../contract/api.ts";
import {
  endOf,
  errorCurves,
  latencyCurves,
  marksOf,
  rateCurves,
} from "../../../components/plots/load_curves.ts";
import { formatCount, formatSpan } from "../../../lib/text/format.ts";

interface TimePlotsProps {
  readonly run: LoadRunView;
  /** Drawn thinner, from the same beginning. */
  readonly compared: LoadRunView | null;
  readonly clusterId: string;
}

export function TimePlots({ run, compared, clusterId }: TimePlotsProps) {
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
        curves={latencyCurves(run, compared)}
        axisOf={logarithmic}
      />
      <TimePlot
        {...common}
        title="Throughput"
        file="throughput"
        caption="acknowledged requests a second"
        unit="requests/s"
        curves={rateCurves(run, compared)}
        axisOf={linear}
      />
      {errors.length > 0 && (
        <TimePlot
          {...common}
          title="Errors"
          file="errors"
          caption="a second, of the most frequent kinds"
          unit="errors/s"
          curves={errors}
          axisOf={linear}
        />
      )}
    </>
  );
}

interface TimePlotProps extends Omit<TimePlotsProps, "compared"> {
  readonly title: string;
  readonly file: string;
  readonly caption: string;
  readonly unit: string;
  readonly curves: readonly Curve[];
  readonly endSeconds: number;
  readonly axisOf: (curves: readonly Curve[]) => Axis;
}

const HEIGHT = 190;

function TimePlot(props: TimePlotProps) {
  const { run, clusterId, title, file, caption, unit, curves, endSeconds, axisOf } = props;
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
        x={{ title: "time since the beginning", ...linearAxis(endSeconds, 5, (at) => `${at} s`) }}
        y={axisOf(curves)}
        marks={marksOf(run)}
      />
    </PlotFrame>
  );
}

function valuesOf(curves: readonly Curve[]): number[] {
  return curves.flatMap(({ points }) => points.flatMap(({ y }) => y === null ? [] : [y]));
}

function linear(curves: readonly Curve[]): Axis {
  return linearAxis(1.1 * Math.max(2, ...valuesOf(curves)), 3, formatCount);
}

/** From a power of ten to another, because a fault can raise latencies a thousandfold. */
function logarithmic(curves: readonly Curve[]): Axis {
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
