/**
 * The table of nodes, with each node's state, its data, and what the other nodes believe about it.
 */
import { Swatch } from "../../../components/owner.tsx";
import { numberColumn, Table } from "../../../components/table.tsx";
import type { ModelProps } from "../cluster_model.ts";
import { NODE_FIGURES, type NodeRow, nodeRows, StateMark } from "./node_figures.tsx";

const COLUMNS = NODE_FIGURES.filter(({ inTable }) => inTable === true);
const HEADS = ["Node", "State", ...COLUMNS.map(({ name, why }) => numberColumn(name, why))];

export function NodeTable({ model }: ModelProps) {
  return (
    <>
      <Table label="Table of nodes" class="nodes" columns={HEADS}>
        {nodeRows(model).map((row) => <TableRow key={row.node.id} model={model} row={row} />)}
      </Table>
      <details class="legend-of-columns">
        <summary>What the columns mean</summary>
        <dl class="terms">
          {COLUMNS.map(({ name, why }) => (
            <div key={name}>
              <dt>{name}</dt>
              <dd>{why}.</dd>
            </div>
          ))}
        </dl>
      </details>
    </>
  );
}

function TableRow({ model, row }: ModelProps & { readonly row: NodeRow }) {
  const { node } = row;
  const selected = model.selected.value === node.id;
  const select = () => model.select(node.id);
  return (
    <tr class={`is-${node.state} ${selected ? "is-selected" : ""}`}>
      <th scope="row">
        <button type="button" class="node-name" aria-pressed={selected} onClick={select}>
          <Swatch index={node.mark} /> {node.id}
        </button>
      </th>
      <td>
        <StateMark node={node} />
      </td>
      {COLUMNS.map(({ name, cell }) => <td key={name} class="number">{cell(row)}</td>)}
    </tr>
  );
}
