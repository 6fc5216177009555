/** Draws a key's versions: see `version_graph.ts`. */
import { plural } from "../../lib/text/format.ts";
import type { VersionGraph } from "./version_graph.ts";

const STEP = 40;
const RADIUS = 12;

export function VersionDrawing({ graph }: { readonly graph: VersionGraph }) {
  const { nodes, columns, rows, earlier } = graph;
  if (nodes.length === 0) return null;
  const across = (column: number) => column * STEP + STEP / 2;
  const down = (row: number) => row * STEP + STEP / 2;
  const tips = nodes.filter(({ isTip }) => isTip).length;
  return (
    <div
      class="table-scroll versions"
      tabIndex={0}
      role="region"
      aria-label={`${plural(nodes.length, "write")}, ${plural(tips, "version")} left`}
    >
      <svg class="plot" width={columns * STEP} height={rows * STEP} aria-hidden="true">
        {nodes.flatMap(({ id, column, row, parents }) =>
          parents.map((parent, i) => (
            <line
              key={`${id}-${i}`}
              class="version-edge"
              x1={across(parent.column)}
              y1={down(parent.row)}
              x2={across(column)}
              y2={down(row)}
            />
          ))
        )}
        {nodes.map(({ id, column, row, isTip, isDelete }) => (
          <g key={id} class={`version ${isTip ? "is-tip" : ""}`}>
            {isDelete
              ? (
                <rect
                  x={across(column) - RADIUS}
                  y={down(row) - RADIUS}
                  width={2 * RADIUS}
                  height={2 * RADIUS}
                />
              )
              : <circle cx={across(column)} cy={down(row)} r={RADIUS} />}
            <text x={across(column)} y={down(row)}>{isDelete ? "†" : id}</text>
          </g>
        ))}
      </svg>
      {earlier > 0 && <p class="small">{plural(earlier, "earlier write")}</p>}
    </div>
  );
}
