/** The view of consistent hashing: the ring with the run's keys, and beside it the counts. */
import { useMemo } from "preact/hooks";
import { QuietButton } from "../../components/buttons.tsx";
import { sharesOf } from "../../components/ring/ring_geometry.ts";
import { Ring } from "../../lib/dynamo/ring/ring.ts";
import { listed, plural, shorten } from "../../lib/text/format.ts";
import { hasArrived, isHeld, type KeyMoves, keyMovesOf } from "../pictures/key_moves.ts";
import { KeyRing } from "../pictures/key_ring.tsx";
import { type Instant, nodeClass } from "../pictures/parts.tsx";
import { CART } from "./scenario.ts";
import { STOCK } from "./stock.ts";
import { Caption, type ViewProps } from "./view_parts.tsx";

const KEYS = [CART, ...STOCK];

/** Those of each key's first owner, and those of all its N owners. */
type Moves = Readonly<Record<"first" | "all", KeyMoves>>;

/** Frames come many times a second, and the ring hardly ever changes. */
function useMoves({ run, frame }: Instant): Moves {
  const change = run.replication.changes.findLast(({ at }) => at <= frame.at);
  const of = (n: number) => keyMovesOf(run, frame.at, KEYS, n);
  return useMemo(() => ({ first: of(1), all: of(run.scenario.config.n) }), [run, change]);
}

export function HashingPicture(props: ViewProps) {
  const moves = useMoves(props);
  const { ring: { n }, change } = moves.all;
  const [rule, fills] = n === 1
    ? ["node", "Filled keys have moved."]
    : [`${n} nodes`, "Filled, with an arrow: a new first owner. Tinted: another copy has moved."];
  return (
    <>
      <KeyRing {...props} {...moves} keys={KEYS} typed={props.stage.typed.value} />
      <p class="small">A key belongs to the next {rule} clockwise. {change && fills}</p>
      <Caption>{describeWaiting(props) ?? describeChange(moves, props)}</Caption>
    </>
  );
}

/** A join or a leave that was ordered, and that no node has taken up; null if there is none. */
function describeWaiting({ run: { scenario, replication }, frame }: Instant): string | null {
  const begun = replication.changes.filter(({ at }) => at <= frame.at);
  for (const fault of scenario.faults.filter(({ atMs }) => atMs * 1_000 <= frame.at)) {
    if (fault.kind !== "join" && fault.kind !== "leave" && fault.kind !== "remove") continue;
    const isJoin = fault.kind === "join";
    if (begun.some((each) => each.member === fault.node && each.isJoin === isJoin)) continue;
    return `${fault.node} still waits to ${isJoin ? "join" : "leave"}.`;
  }
  return null;
}

function describeChange({ first: { change, moves }, all }: Moves, { frame }: Instant): string {
  if (change === undefined) return "Keys and nodes have their places on one ring of hashes.";
  const { member, isJoin } = change;
  const others = listed([...new Set(moves.map(({ from, to }) => isJoin ? from : to))].toSorted());
  const keys = `the ${plural(moves.length, "key")} just before it`;
  // With several owners, the neighbour has its copies both before and after the change.
  const what = moves.length === 0
    ? "none of these keys lies just before it"
    : all.ring.n > 1
    ? `${keys} ${moves.length > 1 ? "get" : "gets"} ${isJoin ? member : others} as first owner`
    : isJoin
    ? `takes ${keys} from ${others}`
    : `gives ${keys} to ${others}`;
  const missing = all.moves.filter((move) => !hasArrived(move, frame));
  const lost = missing.filter(({ key }) => !isHeld(key, frame)).length;
  const rest = lost > 0
    ? ` But ${plural(lost, "key")} cannot move: all copies are lost.`
    : missing.length > 0
    ? ` Copies that have not arrived: ${missing.length} of ${all.moves.length}.`
    : "";
  return `${member} ${isJoin ? "joins" : "leaves"}, and ${what}.${rest}`;
}

/** The tokens change at once, but a range keeps its old owners until its copies have moved. */
function describeOwners(key: string, planned: Ring, { frame: { ring } }: Instant): string {
  const [is, will] = [
    new Ring(ring.state, ring.n).primariesOfKey(key),
    planned.primariesOfKey(key),
  ];
  const owners = will.every((id) => is.includes(id))
    ? `belongs to ${listed(will)}`
    : `is to go to ${listed(will)}, and so far belongs to ${listed(is)}`;
  return `“${shorten(key, 20)}” ${owners}.`;
}

export function HashingPanel(props: ViewProps) {
  const { stage: { typed }, run, acts } = props;
  const { first: { ring, change, copies, moves, movesByMod }, all } = useMoves(props);
  const shares = sharesOf(ring);
  return (
    <>
      <label class="view-key">
        Key{" "}
        <input
          value={typed.value}
          onInput={({ currentTarget }) => typed.value = currentTarget.value}
        />
      </label>
      <p role="status">
        {typed.value !== "" && describeOwners(typed.value, all.ring, props)}
      </p>
      {change !== undefined && copies > 0 && (
        <table class="view-bars">
          <caption>
            {change.member} {change.isJoin ? "joins" : "leaves"}: keys{" "}
            {all.ring.n > 1 ? "with a new first owner" : "that must move"}
          </caption>
          <tbody>
            <tr>
              <Bar
                name="ring"
                share={moves.length / copies}
                text={`${moves.length} of ${copies}`}
              />
            </tr>
            <tr>
              <Bar
                name={`hash mod ${shares.size}`}
                share={movesByMod / copies}
                text={`${movesByMod} of ${copies}`}
              />
            </tr>
          </tbody>
        </table>
      )}
      {all.copies > copies && (
        <p class="small">
          Copies that move: {all.moves.length} of {all.copies}; by mod, {all.movesByMod}.
        </p>
      )}
      <table class="view-bars" tabIndex={-1}>
        <caption>Shares of the ring</caption>
        <tbody>
          {run.processes.slice(1).map((id, mark) => {
            const share = shares.get(id)?.share;
            return share !== undefined && (
              <tr key={id} class={nodeClass(mark)}>
                <Bar name={id} share={share} text={`${Math.round(100 * share)}%`} />
                <td>
                  <QuietButton
                    aria-label={`Remove ${id}`}
                    disabled={!acts.offered(id).includes("remove")}
                    onClick={({ currentTarget }) => {
                      // The row goes, and must not take the focus with it.
                      currentTarget.closest("table")?.focus({ preventScroll: true });
                      acts.apply("remove", id);
                    }}
                  >
                    Remove
                  </QuietButton>
                </td>
              </tr>
            );
          })}
        </tbody>
      </table>
    </>
  );
}

function Bar({ name, share, text }: { name: string; share: number; text: string }) {
  return (
    <>
      <th scope="row">{name}</th>
      <td>
        <svg aria-hidden="true">
          <rect width={`${100 * share}%`} height="100%" />
        </svg>
      </td>
      <td>{text}</td>
    </>
  );
}
