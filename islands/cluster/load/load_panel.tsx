/** The "Load" tab, where the user starts a load test, watches it, and compares results. */
import { useEffect } from "preact/hooks";
import type { ModelProps } from "../cluster_model.ts";
import { LoadForm } from "./load_form.tsx";
import { fetchPlotLibrary } from "./load_plot.tsx";
import { LoadResults } from "./load_results.tsx";
import { LoadRunTable } from "./load_run_table.tsx";

export function LoadPanel({ model }: ModelProps) {
  const { load } = model;
  const run = load.shown.value;
  const isSeen = model.tab.value === "load";
  useEffect(() => {
    if (isSeen) void fetchPlotLibrary();
  }, [isSeen]);
  return (
    <div class="load-panel">
      {/* Two loads would disturb each other's measurements, so there is no form while one runs. */}
      {load.current.value === null && (
        <details
          class="load-setup"
          open={load.isFormOpen.value}
          onToggle={(event) => load.isFormOpen.value = event.currentTarget.open}
        >
          <summary>New load</summary>
          <LoadForm model={model} />
        </details>
      )}
      {load.current.value !== null && (
        <p class="small">
          One load runs at a time. Crash a node or inject a fault meanwhile: the plots mark the
          moment.
        </p>
      )}
      {run === null && (
        <p class="empty">Run a load. Its latencies, throughput and errors appear while it runs.</p>
      )}
      {run !== null && <LoadResults load={load} run={run} isSeen={isSeen} />}
      {load.runs.value.length > 1 && <LoadRunTable load={load} />}
    </div>
  );
}
