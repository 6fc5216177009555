/**
 * The "Consistent hashing" view: the ring with the run's keys or partitions, and a panel with
 * shares and moves.
 */
import { useMemo } from "preact/hooks";
import { QuietButton } from "../../components/buttons.tsx";
import { ownerFill } from "../../components/owner.tsx";
import { sharesOf } from "../../components/ring/ring_geometry.ts";
import { describeTracks } from "../../components/ring/ring_words.ts";
import { Ring } from "../../lib/dynamo/ring/ring.ts";
import { STORED_MAX } from "../../lib/simulation/time_machine/frame.ts";
import { listed, plural, shorten } from "../../lib/text/format.ts";
import {
  followedKeys,
  hasArrived,
  isHeld,
  type KeyMoves,
  keyMovesOf,
} from "../pictures/key_moves.ts";
import { KeyRing, TOKENS_NAMED_MAX } from "../pictures/key_ring.tsx";
import type { Instant } from "../pictures/parts.tsx";
import type { RunView } from "../time_machine/protocol.ts";
import { RunStage } from "../time_machine/views/run_stage.tsx";
import { spacedKeys } from "./stock.ts";
import { Caption, type ViewProps } from "./view_parts.tsx";

/**
 * The largest run that is drawn as a ring of keys. More nodes would overlap, and more keys are not
 * recorded.
 */
const KEY_RING_MAX = { nodes: 12, writtenKeys: 100, storedKeys: STORED_MAX };
/** The longest key name that fits into a key's circle. */
const NAME_MAX = 3;

/**
 * True if the run can be drawn as a ring of keys: tokens alone place the keys, and the run is small
 * enough.
 */
function hasKeyRing({ scenario, processes, operations }: RunView): boolean {
  const { config, nodes, spares, stored } = scenario;
  const written = new Set(operations.filter(({ kind }) => kind === "put").map(({ key }) => key));
  return config.partitioning === "random-tokens" &&
    [...nodes, ...spares].every(({ zone }) => zone === undefined) &&
    processes.length - 1 <= KEY_RING_MAX.nodes && written.size <= KEY_RING_MAX.writtenKeys &&
    (stored?.keys ?? 0) <= KEY_RING_MAX.storedKeys;
}

/** The moves of each key's first owner (`first`), and of all its N owners (`all`). */
interface Moves extends Readonly<Record<"first" | "all", KeyMoves>> {
  readonly keys: readonly string[];
  readonly named: readonly string[];
}

/**
 * Returns the keys' moves, or null if the run has no ring of keys. They are memoised, as the ring
 * rarely changes.
 */
function useMoves({ run, frame, item }: Instant): Moves | null {
  const change = run.replication.changes.findLast(({ at }) => at <= frame.at);
  return useMemo(() => {
    if (!hasKeyRing(run)) return null;
    const keys = followedKeys(run);
    const short = keys.filter((key) => key.length <= NAME_MAX);
    const named = [item, ...spacedKeys(item, short.length > 0 ? short : keys)];
    const of = (n: number) => keyMovesOf(run, frame.at, keys, n);
    return { keys, named, first: of(1), all: of(run.scenario.config.n) };
  }, [run, change, item]);
}

export function HashingPicture(props: ViewProps) {
  const { stage: { machine, typed }, run, side, acts, frame, item } = props;
  const moves = useMoves(props);
  if (moves === null) {
    return (
      <RunStage
        machine={machine}
        run={run}
        side={side}
        acts={acts}
        item={typed.value || null}
        requests={[]}
        layer="partitions"
        isQuiet
      >
        <Caption>{describeWaiting(props) ?? describeTracks(frame.ring.n)}</Caption>
      </RunStage>
    );
  }
  const { ring: { n }, change } = moves.all;
  const arrow = run.scenario.config.tokensPerNode <= TOKENS_NAMED_MAX ? ", with an arrow" : "";
  const [rule, fills] = n === 1
    ? ["node", "Filled keys have moved."]
    : [`${n} nodes`, `Filled${arrow}: a new first owner. Tinted: another copy has moved.`];
  return (
    <>
      <KeyRing {...props} {...moves} typed={typed.value ?? item} />
      <p class="small">A key belongs to the next {rule} clockwise. {change && fills}</p>
      <Caption>{describeWaiting(props) ?? describeChange(moves, props)}</Caption>
    </>
  );
}

/**
 * Describes a join or a leave that was requested but that no node has started. Returns null if
 * there is none.
 */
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

function describeChange({ first: { change, moves }, all }: Moves, instant: Instant): string {
  if (change === undefined) return "Keys and nodes have their places on one ring of hashes.";
  const { member, isJoin } = change;
  const others = listed([...new Set(moves.map(({ from, to }) => isJoin ? from : to))].toSorted());
  const keys = `the ${plural(moves.length, "key")} just before it`;
  const describeEffect = (): string => {
    if (moves.length === 0) return "none of these keys lies just before it";
    // With N > 1, the text does not say "takes from": the neighbour holds copies before and after the
    // change.
    if (all.ring.n > 1) {
      const firstOwners = isJoin ? member : others;
      return `${keys} ${moves.length > 1 ? "get" : "gets"} ${firstOwners} as first owner`;
    }
    return isJoin ? `takes ${keys} from ${others}` : `gives ${keys} to ${others}`;
  };
  const summary = `${member} ${isJoin ? "joins" : "leaves"}, and ${describeEffect()}.`;
  const missing = all.moves.filter((move) => !hasArrived(move, instant));
  const lost = missing.filter(({ key }) => !isHeld(key, instant)).length;
  if (lost > 0) return `${summary} But ${plural(lost, "key")} cannot move: all copies are lost.`;
  if (missing.length === 0) return summary;
  return `${summary} Copies that have not arrived: ${missing.length} of ${all.moves.length}.`;
}

/**
 * Says which nodes own a key. Tokens change at once, but a range keeps its old owners until its
 * copies have moved.
 */
function describeOwners(key: string, planned: Ring, present: Ring): string {
  const is = present.primariesOfKey(key);
  const will = planned.primariesOfKey(key);
  const owners = will.every((id) => is.includes(id))
    ? `belongs to ${listed(will)}`
    : `is to go to ${listed(will)}, and so far belongs to ${listed(is)}`;
  return `“${shorten(key, 20)}” ${owners}.`;
}

export function HashingPanel(props: ViewProps) {
  const { stage: { typed }, frame, item } = props;
  const moves = useMoves(props);
  const present = useMemo(() => new Ring(frame.ring.state, frame.ring.n), [frame.ring.version]);
  const key = typed.value ?? item;
  return (
    <>
      <label class="view-key">
        Key <input value={key} onInput={({ currentTarget }) => typed.value = currentTarget.value} />
      </label>
      <p role="status">{key !== "" && describeOwners(key, moves?.all.ring ?? present, present)}</p>
      {moves !== null && <MoveCounts {...moves} />}
      <Shares {...props} ring={moves?.first.ring ?? present} />
    </>
  );
}

function MoveCounts({ first: { ring, change, copies, moves, movesByMod }, all }: Moves) {
  if (change === undefined || copies === 0) return null;
  const counts = { ring: moves.length, [`hash mod ${ring.state.members.length}`]: movesByMod };
  return (
    <>
      <table class="view-bars">
        <caption>
          {change.member} {change.isJoin ? "joins" : "leaves"}: keys{" "}
          {all.ring.n > 1 ? "with a new first owner" : "that must move"}
        </caption>
        <tbody>
          {Object.entries(counts).map(([name, count]) => (
            <tr key={name}>
              <Bar name={name} share={count / copies} text={`${count} of ${copies}`} />
            </tr>
          ))}
        </tbody>
      </table>
      {all.copies > copies && (
        <p class="small">
          Copies that move: {all.moves.length} of {all.copies}; by mod, {all.movesByMod}.
        </p>
      )}
    </>
  );
}

function Shares({ run, acts, ring }: ViewProps & { readonly ring: Ring }) {
  const shares = useMemo(() => sharesOf(ring), [ring]);
  return (
    <table class="view-bars" tabIndex={-1}>
      <caption>Shares of the ring</caption>
      <tbody>
        {run.processes.slice(1).map((id, mark) => {
          const share = shares.get(id)?.share;
          return share !== undefined && (
            <tr key={id}>
              <Bar name={id} share={share} text={`${Math.round(100 * share)}%`} mark={mark} />
              <td>
                <QuietButton
                  aria-label={`Remove ${id}`}
                  disabled={!acts?.offered(id).includes("remove")}
                  onClick={({ currentTarget }) => {
                    // The focus moves to the table first, because this button's row is about to
                    // disappear.
                    currentTarget.closest("table")?.focus({ preventScroll: true });
                    acts?.apply("remove", id);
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
  );
}

interface BarProps {
  readonly name: string;
  readonly share: number;
  readonly text: string;
  /** The index of the node's colour and pattern, if the bar belongs to a node. */
  readonly mark?: number;
}

function Bar({ name, share, text, mark }: BarProps) {
  const fill = mark === undefined ? undefined : ownerFill(mark);
  return (
    <>
      <th scope="row">{name}</th>
      <td>
        <svg aria-hidden="true">
          <rect width={`${100 * share}%`} height="100%" fill={fill} />
        </svg>
      </td>
      <td>{text}</td>
    </>
  );
}
