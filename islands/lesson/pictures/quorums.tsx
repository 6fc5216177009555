/** A write and a read as two sets of nodes: in the run, and at worst for any N, R and W (section 4.5). */
import { useSignal } from "@preact/signals";
import type { ComponentChildren } from "preact";
import { explainQuorum } from "../../../components/quorum.ts";
import { Ring } from "../../../lib/dynamo/ring/ring.ts";
import { listed, shorten } from "../../../lib/text/format.ts";
import { describeHolding, holdingsOf } from "../../simulate/timeline/holdings.ts";
import { Disc, Drawing, type Instant, Knob, span, WIDTH } from "./parts.tsx";
import { holdersOf } from "./versions.tsx";

const LEFT = 44;
const N_MAX = 7;

/** The latest write of the key, and the latest read that it could have reached. */
export function quorumsOf(instant: Instant) {
  const { run, frame: { at }, item } = instant;
  const begun = run.operations.filter(({ key, startedAt }) => key === item && startedAt <= at);
  const write = begun.findLast(({ kind }) => kind !== "get");
  if (write === undefined) return { written: [], read: [], words: "Nothing has been written yet." };
  const isAcknowledged = write.endedAt <= at && write.outcome === "ok";
  // A read that began before the acknowledgement may have asked a node before the write came.
  const since = isAcknowledged ? write.endedAt : write.startedAt;
  const get = begun.findLast(({ kind, startedAt, endedAt }) =>
    kind === "get" && startedAt >= since && endedAt <= at
  );
  const written = isAcknowledged
    ? write.acks
    : holdersOf(instant, write.id).map(({ node }) => node);
  const read = get?.acks ?? [];
  const shared = listed(written.filter((id) => read.includes(id)));
  const name = write.kind === "delete" ? "The delete" : `The write of “${write.values[0]}”`;
  const first = isAcknowledged
    ? `${name} was acknowledged by ${listed(written)}.`
    : `${name} is not acknowledged, and is on ${listed(written) || "no node"}.`;
  const second = get?.outcome !== "ok"
    ? get === undefined ? "" : " The read failed."
    : ` The read was answered by ${listed(read)}, and returned ${
      listed(get.values.map((value) => `“${value}”`)) || "nothing"
    }. ${
      !isAcknowledged
        ? ""
        : shared === ""
        ? "The sets do not overlap."
        : `The sets overlap in ${shared}.`
    }`;
  return { written, read, words: (first + second).trim() };
}

export function Quorums(instant: Instant) {
  const { run, frame, item } = instant;
  const { written, read, words } = quorumsOf(instant);
  const owners = Ring.over(frame.ring.state, frame.ring.n).primariesOfKey(item);
  const holdings = holdingsOf(owners, frame.keys.find(({ key }) => key === item)?.copies ?? []);
  const sideOf = (id: string) => frame.groups.findIndex((group) => group.includes(id));
  // The columns keep their order when the wall comes and goes.
  const split = run.scenario.faults.find((fault) => fault.kind === "partition");
  const sides = frame.groups.length > 0 ? frame.groups : split?.groups ?? [];
  const placeOf = (id: string) => sides.findIndex((group) => group.includes(id));
  const ids = [...new Set([...owners, ...frame.ring.state.members.map(({ id }) => id)])]
    .toSorted((a, b) => placeOf(a) - placeOf(b));
  const width = (WIDTH - LEFT) / ids.length;
  const { n, r, w, sloppy } = run.scenario.config;
  const held = holdings.map((holding) => `${holding.node} ${describeHolding(holding)}.`).join(" ");
  return (
    <>
      <Sets
        ids={ids}
        written={written}
        read={read}
        top={112}
        words={`${frame.faults.join(" ")} ${held}`}
      >
        {ids.map((id, i) => {
          const x = LEFT + (i + 0.5) * width;
          const { values = [], hintFor = [] } = holdings.find(({ node }) => node === id) ?? {};
          const isUp = frame.nodes.some((node) => node.id === id && node.state === "up");
          const role = owners.includes(id)
            ? "owner"
            : values.length + hintFor.length > 0 || read.includes(id)
            ? "stand-in"
            : "";
          const [side, before] = [sideOf(id), sideOf(ids[i - 1] ?? id)];
          return (
            <g key={id}>
              {side !== before && before !== -1 && (
                <path class="picture-wall" d={`M${x - width / 2} 0V176`} />
              )}
              <text class="is-note" x={x} y="10">{isUp ? role : "down"}</text>
              <Disc x={x} y={38} id={id} mark={run.processes.indexOf(id) - 1} isDown={!isUp} />
              <text class="is-hint" x={x} y="100">
                {hintFor.length > 0 && `hint for ${hintFor}`}
              </text>
              {values.slice(0, 2).map((value, row) => (
                <text key={row} class="is-small" x={x} y={68 + 16 * row}>
                  {row > 0 && values.length > 2
                    ? `${values.length - 1} more`
                    : shorten(value, Math.floor(width / 6))}
                </text>
              ))}
            </g>
          );
        })}
      </Sets>
      <p>{words}</p>
      {/* The sizes promise nothing where stand-ins count. */}
      {!sloppy && <Sizes n={Math.min(n, N_MAX)} r={r} w={w} />}
    </>
  );
}

function Sizes(first: { readonly n: number; readonly r: number; readonly w: number }) {
  const sizes = useSignal(first);
  const { n } = sizes.value;
  const [r, w] = [Math.min(n, sizes.value.r), Math.min(n, sizes.value.w)];
  const ids = span(1, n).map(String);
  const knob = (name: "n" | "r" | "w", value: number, max: number) => (
    <Knob
      label={name.toUpperCase()}
      value={value}
      values={span(1, max)}
      onValue={(to) => sizes.value = { n, r, w, [name]: to }}
    />
  );
  const words = `${explainQuorum(n, r, w)?.rule}: ${
    r + w > n ? "the sets overlap, if only owners count" : "the sets can miss each other"
  }.`;
  return (
    <div class="picture-sizes">
      <p class="small">Try other sizes: the two sets as far apart as the N owners allow.</p>
      <div class="picture-knobs">{knob("n", n, N_MAX)}{knob("r", r, n)}{knob("w", w, n)}</div>
      <Sets
        ids={ids}
        written={ids.slice(0, w)}
        read={ids.slice(n - r)}
        top={4}
        words={`Of ${n} owners, the write has the first ${w}, and the read the last ${r}.`}
      />
      <p role="status">{words}</p>
    </div>
  );
}

interface SetsProps {
  readonly ids: readonly string[];
  readonly written: readonly string[];
  readonly read: readonly string[];
  readonly top: number;
  readonly words: string;
  readonly children?: ComponentChildren;
}

/** A column for each node, a band for each set, and a frame where both have the node. */
function Sets({ ids, written, read, top, words, children }: SetsProps) {
  const width = (WIDTH - LEFT) / ids.length;
  return (
    <Drawing words={words} height={top + 64}>
      {([["write", written], ["read", read]] as const).map(([name, set], row) => (
        <g key={name} class={`picture-set is-${name}`} transform={`translate(0 ${top + 30 * row})`}>
          <text class="is-start" y="14">{name}</text>
          {ids.map((id, i) => (
            <rect
              key={id}
              class={set.includes(id) ? "is-in" : ""}
              x={LEFT + i * width + 4}
              y="2"
              width={width - 8}
              height="24"
              rx="4"
            />
          ))}
        </g>
      ))}
      {ids.map((id, i) =>
        written.includes(id) && read.includes(id) &&
        (
          <rect
            key={id}
            class="picture-shared"
            x={LEFT + i * width + 1}
            y={top - 2}
            width={width - 2}
            height="62"
            rx="6"
          />
        )
      )}
      {children}
    </Drawing>
  );
}
