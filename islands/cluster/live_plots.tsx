/** Plots the whole cluster's last minutes, with markers for faults and membership changes. */
import { useComputed, useSignal } from "@preact/signals";
import { type TimePlot, TimePlots } from "../../components/plots/time_plots.tsx";
import type { Sample } from "../../contract/api.ts";
import { formatCount, formatMs } from "../../lib/text/format.ts";
import type { ModelProps } from "./cluster_model.ts";

/**
 * The time spans that the user can choose, in minutes. The longest is all the history that the
 * server keeps.
 */
const SPANS_MIN = [2, 5, 15] as const;

export function LivePlots({ model }: ModelProps) {
  const spanMin = useSignal<number>(SPANS_MIN[0]);
  const { samples, markers } = model.history.value;
  const isScaled = useComputed(() => model.cluster.value.autoscale.decisions.length > 0).value;
  const to = samples.at(-1)?.at;
  return (
    <section class="live-plots" aria-label="The last minutes">
      {to === undefined
        ? <p class="empty js-only">Requests, latencies and repairs appear here.</p>
        : (
          <TimePlots
            label="The cluster over time"
            times={samples.map(({ at }) => at)}
            plots={plotsOf(samples, isScaled)}
            markers={markers}
            from={to - spanMin.value * 60_000}
            to={to}
          >
            {SPANS_MIN.map((minutes) => (
              <button
                key={minutes}
                type="button"
                class="chip"
                aria-pressed={spanMin.value === minutes}
                aria-label={`Show ${minutes} minutes`}
                onClick={() => spanMin.value = minutes}
              >
                {minutes}
              </button>
            ))} min
          </TimePlots>
        )}
    </section>
  );
}

function plotsOf(samples: readonly Sample[], isScaled: boolean): TimePlot[] {
  const values = (field: Exclude<keyof Sample, "at">) => samples.map((sample) => sample[field]);
  const nodes: TimePlot = {
    format: formatCount,
    topMin: 10,
    lines: [{ label: "nodes", kind: "first", values: values("nodes") }],
  };
  return [
    {
      format: formatCount,
      topMin: 10,
      lines: [
        { label: "served/s", kind: "first", values: values("opsPerSecond") },
        { label: "failed/s", kind: "bad", values: values("failedPerSecond") },
      ],
    },
    ...(isScaled ? [nodes] : []),
    {
      format: formatMs,
      isLog: true,
      lines: [
        { label: "p50", kind: "first", values: values("p50Ms") },
        { label: "p99", kind: "second", values: values("p99Ms") },
      ],
    },
    {
      format: formatCount,
      topMin: 10,
      lines: [
        { label: "hints", kind: "first", values: values("hints") },
        { label: "divergent keys", kind: "second", values: values("divergentKeys") },
      ],
    },
  ];
}
