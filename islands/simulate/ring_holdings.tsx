/** The copies of one key, as cards at the nodes of the ring, and the choice of that key. */
import { useMemo } from "preact/hooks";
import { Ring } from "../../lib/dynamo/ring/ring.ts";
import type { Frame } from "../../lib/simulation/timeline/frame.ts";
import { describeHolding, type Holding, holdingsOf } from "./timeline/holdings.ts";
import { nodeRadius, processPoint, RING_SIZE } from "./timeline/run_geometry.ts";

const SIBLINGS_SHOWN_MAX = 3;
/** With more nodes, the cards of neighbours would cover each other. */
const NODES_MAX = 12;

/** Empty if the frame does not tell, because it has too many keys to list them all. */
export function useHoldings(frame: Frame | null, key: string | undefined): readonly Holding[] {
  const owners = useMemo(
    () =>
      frame === null || key === undefined
        ? []
        : new Ring(frame.ring.state, frame.ring.n).primariesOfKey(key),
    [frame?.ring.version, frame?.ring.n, key],
  );
  const listed = frame?.keys.find((each) => each.key === key);
  if (frame === null || (listed === undefined && frame.keyCount > frame.keys.length)) return [];
  return holdingsOf(owners, listed?.copies ?? []);
}

interface CardsProps {
  readonly holdings: readonly Holding[];
  readonly nodes: readonly string[];
}

/** The cards are HTML, so that their text keeps its size when the ring is small. */
export function HoldingCards({ holdings, nodes }: CardsProps) {
  if (nodes.length > NODES_MAX) return null;
  const share = (length: number) => `${100 * length / RING_SIZE}%`;
  return (
    <div aria-hidden="true">
      {holdings.map(({ node, values, hintFor }) => {
        const { x, y } = processPoint(nodes.indexOf(node) + 1, nodes.length);
        return (
          <div
            key={node}
            class={`holding ${hintFor.length > 0 ? "is-hint" : ""}`}
            data-node={node}
            style={{ left: share(x), top: share(y + nodeRadius(nodes.length) - 4) }}
          >
            {hintFor.length > 0 && <span class="holding-note">hint for {hintFor.join(", ")}</span>}
            {values.length > 1 && <span class="holding-note">{values.length} siblings</span>}
            {values.length === 0 && <span class="holding-note">empty</span>}
            {values.slice(0, SIBLINGS_SHOWN_MAX).map((value, i) => <span key={i}>{value}</span>)}
            {values.length > SIBLINGS_SHOWN_MAX && <span>…</span>}
          </div>
        );
      })}
    </div>
  );
}

interface KeyChoiceProps extends CardsProps {
  readonly keys: readonly string[];
  readonly shown: string;
  readonly isMarked: boolean;
  readonly onChoose: (key: string) => void;
}

export function KeyChoice({ holdings, nodes, keys, shown, isMarked, onChoose }: KeyChoiceProps) {
  const choice = useMemo(() =>
    keys.length === 1 ? <code>{shown}</code> : (
      <select
        aria-label="Key that the ring shows"
        value={shown}
        onChange={(event) => onChoose(event.currentTarget.value)}
      >
        {[...new Set([...keys, shown])].map((key) => <option key={key} value={key}>{key}</option>)}
      </select>
    ), [keys, shown]);
  return (
    <p class="small ring-key">
      What the nodes hold of {choice} {isMarked && "(▲ on the ring)"}
      {nodes.length > NODES_MAX &&
        holdings.map((holding) => (
          <span key={holding.node}>{holding.node} {describeHolding(holding)}</span>
        ))}
    </p>
  );
}
