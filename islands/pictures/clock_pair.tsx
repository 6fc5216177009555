/** Two dotted versions side by side: the writes that each includes, and what follows from that. */
import { counterOf } from "../../lib/dynamo/versions/clock.ts";
import { hasSeen, type Version } from "../../lib/dynamo/versions/versions.ts";
import { actorNames } from "../cluster/keys/sibling_clocks.ts";
import { span } from "./parts.tsx";
import type { DrawnVersion } from "./versions.tsx";

interface PairProps {
  /** All that are drawn, so that a node has the same name here as in the graph. */
  readonly versions: readonly DrawnVersion[];
  /** The earlier one first. */
  readonly pair: readonly [DrawnVersion, DrawnVersion];
}

function namesIn(versions: readonly DrawnVersion[]): Map<string, string> {
  return actorNames(versions.map(({ version }) => ({ dot: version.dot, seen: version })));
}

/** The nodes decide by the same rule: a version is replaced by one whose writer had seen it. */
export function verdictOf({ versions, pair: [a, b] }: PairProps): string {
  const names = namesIn(versions);
  const writeOf = ({ name, version: { dot } }: DrawnVersion) =>
    `${names.get(dot[0])}:${dot[1]} of ${name}`;
  return hasSeen(b.version, a.version.dot)
    ? `${b.name} replaces ${a.name}: it includes the write ${writeOf(a)}.`
    : `Neither replaces the other: ${a.name} lacks the write ${writeOf(b)}, and ${b.name} lacks ${
      writeOf(a)
    }.`;
}

/** The actor's writes that the version includes. A dotted version may have skipped some. */
function countersOf({ clock, dots = [], dot }: Version, actor: string): number[] {
  const single = [...dots, dot].filter(([each]) => each === actor).map(([, counter]) => counter);
  return [...span(1, counterOf(clock, actor)), ...single].toSorted((a, b) => a - b);
}

/** `1–3, 5` */
function inRuns(counters: readonly number[]): string {
  const firsts = counters.filter((each) => !counters.includes(each - 1));
  const lasts = counters.filter((each) => !counters.includes(each + 1));
  return firsts.map((first, i) => first === lasts[i] ? first : `${first}–${lasts[i]}`).join(", ");
}

export function ClockPair(props: PairProps) {
  const { versions, pair } = props;
  return (
    <div class="clock-pair">
      <table>
        <thead>
          <tr>
            <th scope="col">Writes of</th>
            {pair.map(({ name }) => <th key={name} scope="col">in {name}</th>)}
          </tr>
        </thead>
        <tbody>
          {[...namesIn(versions)].map(([actor, node]) => {
            const both = pair.map(({ version }) => countersOf(version, actor));
            return both.flat().length > 0 && (
              <tr key={actor}>
                <th scope="row">{node}</th>
                {both.map((counters, side) => (
                  <td key={side}>
                    {inRuns(counters.filter((each) => both[1 - side]?.includes(each)))}{" "}
                    <mark>
                      {inRuns(counters.filter((each) => !both[1 - side]?.includes(each)))}
                    </mark>
                  </td>
                ))}
              </tr>
            );
          })}
        </tbody>
      </table>
      <p role="status">{verdictOf(props)}</p>
    </div>
  );
}
