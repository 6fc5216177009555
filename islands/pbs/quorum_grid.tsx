/** The table of all R and W for one N, each with its figures and whether it meets the target. */
import { Table } from "../../components/table.tsx";
import { formatMs } from "../../lib/text/format.ts";
import { missedLimits, type QuorumFigures, type Target } from "../../lib/wars/quorum_choice.ts";
import type { Quorum } from "../../lib/wars/wars.ts";
import { type PbsAnswer, percent } from "./pbs_model.ts";

interface QuorumGridProps {
  readonly answer: PbsAnswer;
  readonly target: Target;
  /** Returns the URL of the page with this quorum selected. */
  readonly addressOf: (quorum: Quorum) => string;
  readonly onChoose: (quorum: Quorum) => void;
}

const MISSES = { consistent: "stale", read: "slow", write: "slow" };

/**
 * Formats a latency. The model gives 0 ms to a request that needs only the coordinator's own copy.
 */
const timeOf = (ms: number): string => ms === 0 ? "no wait" : formatMs(ms);

export function QuorumGrid({ answer, target, addressOf, onChoose }: QuorumGridProps) {
  const { quorums, suggested, detail } = answer;
  const firstRow = quorums.filter(({ r }) => r === 1);
  return (
    <Table
      label="All R and W"
      class="quorum-grid"
      columns={[null, ...firstRow.map(({ w, writeMs }) => `W=${w}\n${timeOf(writeMs)}`)]}
    >
      {quorums.filter(({ w }) => w === 1).map(({ r, readMs }) => (
        <tr key={r}>
          <th scope="row">{`R=${r}\n${timeOf(readMs)}`}</th>
          {quorums.filter((figures) => figures.r === r).map((figures) => (
            <Cell
              key={figures.w}
              figures={figures}
              target={target}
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
  readonly target: Target;
  readonly isSuggested: boolean;
  readonly isChosen: boolean;
  readonly address: string;
  readonly onChoose: () => void;
}

/** The cell of one R and W. It is a link, so that selecting it works without scripts. */
function Cell({ figures, target, isSuggested, isChosen, address, onChoose }: CellProps) {
  const { r, w, meets, pConsistent } = figures;
  const misses = new Set(missedLimits(figures, target).map((limit) => MISSES[limit]));
  const verdict = meets ? "meets" : `too ${[...misses].join(" and ")}`;
  const badge = meets ? "fastest" : "closest";
  const words = isSuggested ? `${verdict}, ${badge}` : verdict;
  return (
    <td class={meets ? "meets" : "misses"}>
      <a
        href={address}
        aria-label={`R ${r}, W ${w}: ${words}, ${percent(pConsistent)} consistent`}
        aria-current={isChosen ? "true" : undefined}
        onClick={(event) => {
          event.preventDefault();
          onChoose();
        }}
      >
        {words} <strong>{percent(pConsistent)}</strong>
      </a>
    </td>
  );
}
