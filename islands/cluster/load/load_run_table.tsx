/**
 * The table of recent load runs, in which the user selects one run to show and another to compare
 * it with.
 */
import { QuietButton } from "../../../components/buttons.tsx";
import { numberColumn, Table } from "../../../components/table.tsx";
import { describeCluster, describeQuorums } from "../../../lib/load/loaded_cluster.ts";
import type { LoadRunView } from "../../../contract/api.ts";
import { formatCount, formatMs } from "../../../lib/text/format.ts";
import type { LoadModel } from "./load_model.ts";

const COLUMNS = [
  "Load",
  ...["requests a second", "99th percentile", "errors"].map((title) => numberColumn(title)),
  { title: "compare", class: "js-only" },
];

export function LoadRunTable({ load }: { readonly load: LoadModel }) {
  const hasOthers = load.finished.value.some(({ kept }) => !kept);
  return (
    <div class="load-runs">
      <h3>Loads</h3>
      <Table label="Loads" columns={COLUMNS}>
        {load.runs.value.toReversed().map((run) => <Row key={run.run} load={load} run={run} />)}
      </Table>
      {hasOthers && (
        <p class="js-only">
          <QuietButton onClick={() => void load.clear()}>Clear results</QuietButton>
        </p>
      )}
    </div>
  );
}

function Row({ load, run }: { readonly load: LoadModel; readonly run: LoadRunView }) {
  const isShown = load.shown.value === run;
  const isCompared = load.compared.value === run;
  const all = run.findings?.all;
  const p99Ms = all?.p99Ms ?? null;
  return (
    <tr class={isShown ? "row-shown" : ""}>
      <th scope="row">
        <button
          type="button"
          class="link"
          aria-pressed={isShown}
          onClick={() => void load.show(run.run)}
        >
          {run.name}
        </button>
        {run.kept && <span class="small">kept</span>}
        <small class="load-cluster" title={describeCluster(run.cluster)}>
          {describeQuorums(run.cluster)}
        </small>
      </th>
      <td class="number">{all === undefined ? "–" : formatCount(all.opsPerSecond)}</td>
      <td class="number">{p99Ms === null ? "–" : formatMs(p99Ms)}</td>
      <td class="number">{formatCount(run.failed)}</td>
      <td class="js-only">
        {!isShown && all !== undefined && (
          <input
            type="checkbox"
            aria-label={`Compare with ${run.name}`}
            checked={isCompared}
            onChange={() => void load.compare(isCompared ? null : run.run)}
          />
        )}
      </td>
    </tr>
  );
}
