/** All R and W of one N, each with its figures and whether it meets the target. */
import { Table } from "../../components/table.tsx";
import { formatMs } from "../../lib/text/format.ts";
import type { QuorumFigures } from "../../lib/wars/quorum_choice.ts";
import type { Quorum } from "../../lib/wars/wars.ts";
import { type PbsAnswer, percent } from "./pbs_model.ts";

interface QuorumGridProps {
  readonly answer: PbsAnswer;
  /** The address of the page with this quorum chosen. */
  readonly addressOf: (quorum: Quorum) => string;
  readonly onChoose: (quorum: Quorum) => void;
}

export function QuorumGrid({ answer, addressOf, onChoose }: QuorumGridProps) {
  const { quorums, suggested, detail } = answer;
  const n = Math.round(Math.sqrt(quorums.length));
  const counts = Array.from({ length: n }, (_, i) => i + 1);
  return (
    <Table
      label="All R and W"
      class="quorum-grid"
      columns={[null, ...counts.map((w) => `W = ${w}`)]}
    >
      {counts.map((r) => (
        <tr key={r}>
          <th scope="row">R = {r}</th>
          {quorums.slice((r - 1) * n, r * n).map((figures) => (
            <Cell
              key={figures.w}
              figures={figures}
              isSuggested={figures.r === suggested.r && figures.w === suggested.w}
              isChosen={figures.r === detail.r && figures.w === detail.w}
              address={addressOf(figures)}
              onChoose={() => onChoose({ r: figures.r, w: figures.w })}
            />
          ))}
        </tr>
      ))}
    </Table>
  );
}

interface CellProps {
  readonly figures: QuorumFigures;
  readonly isSuggested: boolean;
  readonly isChosen: boolean;
  readonly address: string;
  readonly onChoose: () => void;
}

/** A link, so that a choice works without scripts. */
function Cell({ figures, isSuggested, isChosen, address, onChoose }: CellProps) {
  const { r, w, meets, pConsistent, readMs, writeMs } = figures;
  return (
    <td class={meets ? "meets" : "misses"}>
      <a
        href={address}
        aria-current={isChosen ? "true" : undefined}
        onClick={(event) => {
          event.preventDefault();
          onChoose();
        }}
      >
        <strong>
          <span aria-hidden="true">{meets ? "✓" : "✗"}</span> {meets ? "meets" : "misses"}
          {isSuggested && <span class="badge">{meets ? "fastest" : "closest"}</span>}
        </strong>
        <span class="unseen">R {r}, W {w}:</span>
        <span>{percent(pConsistent)} consistent</span>
        <span>read {formatMs(readMs)}</span>
        <span>write {formatMs(writeMs)}</span>
      </a>
    </td>
  );
}
