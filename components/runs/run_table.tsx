/** A table of runs. It is a plain form, in which the user can select two runs to compare. */
import type { RunView } from "../../contract/run_api.ts";
import { formatAbout } from "../../lib/text/format.ts";
import { numberColumn, Table } from "../table.tsx";
import { RunSettings, RunStateMark, Verdict } from "./run_parts.tsx";

interface RunTableProps {
  readonly runs: readonly RunView[];
  /**
   * True if the runs belong to different experiments, so the table needs a column for the
   * experiment.
   */
  readonly isMixed?: boolean;
}

export function RunTable({ runs, isMixed = false }: RunTableProps) {
  const names = isMixed ? ["Run", "Experiment"] : ["Run"];
  const columns = [...names, "State", "Checks", "Settings", numberColumn("Duration"), "Started"];
  return (
    <form method="get" action="/runs/compare">
      <Table label="Runs" class="run-table" columns={columns}>
        {runs.map((run) => (
          <tr key={run.id}>
            <th scope="row">
              <span class="run-choice">
                <input
                  type="checkbox"
                  name="run"
                  value={run.id}
                  aria-label={`Compare run ${run.id}`}
                  disabled={run.links.result === undefined}
                />
                <a href={`/runs/${run.id}`}>run {run.id}</a>
              </span>
            </th>
            {isMixed && (
              <td>
                <a href={run.links.experiment}>{run.experiment}</a>
              </td>
            )}
            <td>
              <RunStateMark state={run.state} />
              {run.state === "running" &&
                ` ${Math.floor(100 * run.progress.done / run.progress.total)}%`}
            </td>
            <td>
              <Verdict of={run} />
            </td>
            <td class="how">
              <RunSettings run={run} />
            </td>
            <td class="number">{run.startedAt === null ? "–" : formatAbout(run.durationMs)}</td>
            <td>{run.startedAt === null ? "–" : startOf(run.startedAt)}</td>
          </tr>
        ))}
      </Table>
      <p class="row compare-line">
        <button type="submit" class="secondary">Compare two</button>{" "}
        <small>
          Choose two runs of the same experiment: their plots are drawn over each other.
        </small>
      </p>
    </form>
  );
}

/**
 * Formats a time as "2026-12-18 15:20 UTC". It uses UTC so that server and browser render the same
 * text.
 */
function startOf(iso: string): string {
  return `${iso.slice(0, 10)} ${iso.slice(11, 16)} UTC`;
}
