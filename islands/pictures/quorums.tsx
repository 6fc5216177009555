/**
 * Shows a write and a read as two sets of nodes: those of the run, and the worst case for any N, R
 * and W (section 4.5).
 */
import { useSignal } from "@preact/signals";
import { explainQuorum } from "../../components/quorum.ts";
import { listed } from "../../lib/text/format.ts";
import { Drawing, type Instant, Knob, span, WIDTH } from "./parts.tsx";
import { holdersOf } from "./versions.tsx";

const LEFT = 44;
const N_MAX = 7;

/**
 * Returns the nodes of the key's latest write and of the latest read after it, with a description
 * of their overlap.
 */
export function quorumsOf(instant: Instant) {
  const { run, frame: { at }, item } = instant;
  const begun = run.operations.filter(({ key, startedAt }) => key === item && startedAt <= at);
  const write = begun.findLast(({ kind }) => kind !== "get");
  if (write === undefined) {
    return { written: [], read: [], requests: [], words: "Nothing has been written yet." };
  }
  const isAcknowledged = write.endedAt <= at && write.outcome === "ok";
  // Only reads that began after the acknowledgement count. An earlier one may have reached a node
  // before the write.
  const begunBefore = isAcknowledged ? write.begunByEnd : write.id;
  const gets = begun.filter(({ kind, id }) => kind === "get" && id > begunBefore);
  const get = gets.findLast(({ endedAt }) => endedAt <= at);
  const written = isAcknowledged
    ? write.acks
    : holdersOf(instant, write.id).map(({ node }) => node);
  const read = get?.acks ?? [];
  const shared = listed(written.filter((id) => read.includes(id)));
  const name = write.kind === "delete" ? "The delete" : `The write of “${write.values[0]}”`;
  const first = isAcknowledged
    ? `${name} was acknowledged by ${listed(written)}.`
    : `${name} is not acknowledged, and is on ${listed(written) || "no node"}.`;
  const describeRead = (): string => {
    if (get === undefined) return "";
    if (get.outcome !== "ok") return " The read failed.";
    const values = listed(get.values.map((value) => `“${value}”`)) || "nothing";
    const answered = ` The read was answered by ${listed(read)}, and returned ${values}.`;
    if (!isAcknowledged) return answered;
    if (shared === "") return `${answered} The sets do not overlap.`;
    return `${answered} The sets overlap in ${shared}.`;
  };
  const latest = gets.at(-1);
  const requests = [write.id, ...latest === undefined ? [] : [latest.id]];
  return { written, read, requests, words: (first + describeRead()).trim() };
}

/**
 * The text and the sliders below the stage, which itself draws the quorums of the write and the
 * read.
 */
export function Quorums(instant: Instant) {
  const { n, r, w, sloppy } = instant.run.scenario.config;
  return (
    <>
      <p>{quorumsOf(instant).words}</p>
      {/* Sloppy quorums get no sliders, because R + W > N does not ensure an overlap if stand-ins
         count. */}
      {!sloppy && <Sizes n={Math.min(n, N_MAX)} r={r} w={w} />}
    </>
  );
}

function Sizes(first: { readonly n: number; readonly r: number; readonly w: number }) {
  const sizes = useSignal(first);
  const { n } = sizes.value;
  const r = Math.min(n, sizes.value.r);
  const w = Math.min(n, sizes.value.w);
  const knob = (name: "n" | "r" | "w", value: number, max: number) => (
    <Knob
      label={name.toUpperCase()}
      value={value}
      values={span(1, max)}
      onValue={(to) => sizes.value = { n, r, w, [name]: to }}
    />
  );
  const outcome = r + w > n
    ? "the sets overlap, if only owners count"
    : "the sets can miss each other";
  const words = `${explainQuorum(n, r, w)?.rule}: ${outcome}.`;
  return (
    <details class="picture-sizes">
      <summary>Try other sizes</summary>
      <p class="small">The two sets are as far apart as the N owners allow.</p>
      <div class="picture-knobs">{knob("n", n, N_MAX)}{knob("r", r, n)}{knob("w", w, n)}</div>
      <Sets n={n} r={r} w={w} />
      <p role="status">{words}</p>
    </details>
  );
}

/**
 * Draws a column for each owner and a row for each of the two sets, and frames the owners that are
 * in both.
 */
function Sets({ n, r, w }: Readonly<Record<"n" | "r" | "w", number>>) {
  const width = (WIDTH - LEFT) / n;
  const columns = span(0, n - 1);
  const sets = { write: (i: number) => i < w, read: (i: number) => i >= n - r };
  const words = `Of ${n} owners, the write has the first ${w}, and the read the last ${r}.`;
  return (
    <Drawing words={words} height={68}>
      {Object.entries(sets).map(([name, has], row) => (
        <g key={name} class={`picture-set is-${name}`} transform={`translate(0 ${4 + 30 * row})`}>
          <text class="is-start" y="14">{name}</text>
          {columns.map((i) => (
            <rect
              key={i}
              class={has(i) ? "is-in" : ""}
              x={LEFT + i * width + 4}
              y="2"
              width={width - 8}
              height="24"
              rx="4"
            />
          ))}
        </g>
      ))}
      {columns.filter((i) => sets.write(i) && sets.read(i)).map((i) => (
        <rect
          key={i}
          class="picture-shared"
          x={LEFT + i * width + 1}
          y="2"
          width={width - 2}
          height="62"
          rx="6"
        />
      ))}
    </Drawing>
  );
}
