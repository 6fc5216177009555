/**
 * Compares two versions side by side: the writes that each includes, and whether one replaces the
 * other.
 */
import { InlineChip } from "../../components/stage/chips.tsx";
import { type ClockNotation, includedIn, replaces } from "../../components/stage/clocks.ts";
import { chipName } from "../../components/stage/scene.ts";
import { type Actor, type ClockEntry, counterOf } from "../../lib/dynamo/versions/clock.ts";
import { hasSeen, type VersionMode } from "../../lib/dynamo/versions/versions.ts";
import type { DrawnVersion } from "./version_graph.tsx";

type Pair = readonly [DrawnVersion, DrawnVersion];

interface PairProps {
  readonly clocks: ClockNotation;
  readonly pair: Pair;
}

/**
 * Returns the versions that the user has picked. By default, the latest two that conflict, or else
 * the latest two.
 */
export function pickedOf(
  mode: VersionMode,
  versions: readonly DrawnVersion[],
  writes: readonly number[],
): DrawnVersion[] {
  const picked = versions.filter(({ write }) => writes.includes(write));
  const conflicts = versions.flatMap((later, i) =>
    versions.slice(0, i).map((earlier): Pair => [earlier, later])
  ).filter((pair) => winnerFirst(mode, pair) === null);
  return picked.length > 0 ? picked : [...conflicts.at(-1) ?? versions.slice(-2)];
}

/** Returns the picked writes after a click on `write`. A third click starts a new pair. */
export function afterPick(picked: readonly number[], write: number): number[] {
  return picked.length === 1 ? [...picked.filter((each) => each !== write), write] : [write];
}

/**
 * Orders the pair so that the first version replaces the second. Returns null if they are siblings.
 */
function winnerFirst(mode: VersionMode, [a, b]: Pair): Pair | null {
  if (replaces(mode, b.version, a.version)) return [b, a];
  return replaces(mode, a.version, b.version) ? [a, b] : null;
}

export function verdictOf({ clocks, pair }: PairProps): string {
  const ordered = winnerFirst(clocks.mode, pair);
  const [a, b] = ordered ?? pair;
  const one = chipName(a.chip);
  const other = chipName(b.chip);
  if (ordered !== null) {
    const reason = clocks.mode === "lww"
      ? "its time is later"
      : `it includes that write, ${clocks.write(b.version.dot)}`;
    return `${one.charAt(0).toUpperCase()}${one.slice(1)} replaces ${other}: ${reason}.`;
  }
  const lackedByA = lackedBy(a, b);
  const lackedByB = lackedBy(b, a);
  return lackedByA === undefined || lackedByB === undefined
    ? "Neither replaces the other: their clocks do not tell them apart, so both are kept."
    : `Neither replaces the other: ${one} lacks the write ${clocks.write(lackedByA)}, and ` +
      `${other} lacks ${clocks.write(lackedByB)}.`;
}

/**
 * Returns a write that the second version includes and `one` does not, preferably the second
 * version's own write.
 */
function lackedBy(one: DrawnVersion, { version: other }: DrawnVersion): ClockEntry | undefined {
  const own = includedIn(one.version);
  return [other.dot, ...other.clock].find(([actor, counter]) => !hasSeen(own, [actor, counter]));
}

/**
 * A run of consecutive writes by one actor. `isIn` says for each of the two versions whether it
 * includes them.
 */
interface Span {
  readonly from: number;
  readonly to: number;
  readonly isIn: readonly boolean[];
}

function spansOf(actor: Actor, pair: Pair): Span[] {
  const both = pair.map(({ version }) => includedIn(version));
  const ends = both.flatMap(({ clock, dots }) => [
    counterOf(clock, actor),
    ...dots.flatMap(([each, counter]) => each === actor ? [counter - 1, counter] : []),
  ]);
  return [...new Set(ends)].filter((end) => end > 0).toSorted((a, b) => a - b).map((to, i, all) => (
    { from: (all[i - 1] ?? 0) + 1, to, isIn: both.map((each) => hasSeen(each, [actor, to])) }
  ));
}

export function ClockPair(props: PairProps) {
  return (
    <div class="clock-pair">
      {props.clocks.mode !== "lww" && <WritesTable {...props} />}
      <p role="status">{verdictOf(props)}</p>
    </div>
  );
}

/**
 * The table of each actor's writes in both versions. A write that only one version includes is
 * highlighted.
 */
function WritesTable({ clocks, pair }: PairProps) {
  const rows = [...clocks.names].toSorted(([a], [b]) => clocks.compare(a, b))
    .map(([actor, name]) => ({ name, spans: spansOf(actor, pair) }))
    .filter(({ spans }) => spans.length > 0);
  const cell = ({ from, to, isIn }: Span) => {
    const text = from === to ? `${to}` : `${from}–${to}`;
    return [isIn.every(Boolean) ? text : <mark key={to}>{text}</mark>, " "];
  };
  return (
    <table>
      <thead>
        <tr>
          <th scope="col">Writes of</th>
          {pair.map(({ write, chip }) => (
            <th key={write} scope="col">
              in <InlineChip chip={chip} />
            </th>
          ))}
        </tr>
      </thead>
      <tbody>
        {rows.map(({ name, spans }) => (
          <tr key={name}>
            <th scope="row">{name}</th>
            {pair.map(({ write }, side) => (
              <td key={write}>{spans.filter(({ isIn }) => isIn[side]).flatMap(cell)}</td>
            ))}
          </tr>
        ))}
      </tbody>
    </table>
  );
}
