/** The Merkle trees of two owners, and their descent to the leaf that differs (section 4.7). */
import { FAN_OUT, NOTHING } from "../../lib/dynamo/repair/merkle.ts";
import { plural, shorten } from "../../lib/text/format.ts";
import { Arrow, CENTRE, Disc, Drawing, type Instant } from "./parts.tsx";
import { describeTrees, type Level, type Trees, treesOf } from "./trees.ts";

const CELL = 10;
/** Half the width of a tree, and the way from the drawing's middle to a tree's. */
const HALF = CELL * FAN_OUT / 2;
const APART = CENTRE - HALF - 2;
const ROW_HEIGHT = 68;

const topOf = (level: number) => 52 + level * ROW_HEIGHT;

export function Merkle(instant: Instant) {
  const trees = treesOf(instant);
  return (
    <>
      <TwoTrees {...instant} trees={trees} />
      <p>{describeTrees(trees)}</p>
    </>
  );
}

export function TwoTrees({ trees, ...instant }: Instant & { readonly trees: Trees }) {
  const { run, frame, item } = instant;
  const { pair, levels, hashCount, crossings, keyCount } = trees;
  const copies = frame.keys.find(({ key }) => key === item)?.copies ?? [];
  const held = pair.map((id) => {
    const values = copies.find(({ node }) => node === id)?.values ?? [];
    return values.map((value) => value ?? "(deleted)").join(" | ") || "nothing";
  });
  const holdings = pair.map((id, i) => `${id} holds ${held[i]}`).join(", and ");
  const sent = new Set(crossings.map(({ key }) => key)).size;
  const hashes = plural(hashCount, "hash", "hashes");
  const tally = hashCount === 0
    ? `${plural(keyCount, "key")} in this range`
    : `Sent: ${hashes}, and ${sent} of the range’s ${plural(keyCount, "key")}`;
  const bottom = topOf(levels.length);
  const isApart = frame.groups.filter((side) => side.some((id) => pair.includes(id))).length > 1;
  return (
    <>
      <Drawing
        words={`Under ${item}, ${holdings}. ${describeTrees(trees)} ${tally}.`}
        height={bottom + 72}
      >
        {isApart && <text class="is-strong is-wrong" x={CENTRE} y="14">split apart</text>}
        {pair.map((id, side) => (
          <g key={side} transform={`translate(${CENTRE + (side === 0 ? -APART : APART)})`}>
            <Disc
              x={0}
              y={24}
              id={id}
              mark={run.processes.indexOf(id) - 1}
              isDown={frame.nodes.some((node) =>
                node.id === id && node.state !== "up"
              )}
            />
            {levels.map((level, i) => <Row key={i} level={level} side={side} y={topOf(i)} />)}
            <g class="picture-box">
              <rect x={-HALF} y={bottom} width={2 * HALF} height="40" rx="4" />
              <text class="is-note" y={bottom + 11}>{shorten(item, 22)}</text>
              <text y={bottom + 28}>{shorten(held[side] ?? "", 23)}</text>
            </g>
          </g>
        ))}
        {pair.length > 1 &&
          levels.map(({ isEqual, found, place }, i) => (
            <g key={i} transform={`translate(${CENTRE} ${topOf(i)})`}>
              <text class="is-note" y="-10">
                {i === 0 ? "root" : i + 1 === levels.length && "leaves"}
              </text>
              <text class="is-sign" y="9">{isEqual ? "=" : found.includes(place) ? "≠" : "?"}</text>
              {isEqual && found.includes(place) && <text class="is-wrong" y="28">was ≠</text>}
            </g>
          ))}
        <Crossing {...instant} trees={trees} y={bottom + 20} />
        <text class="is-strong" x={CENTRE} y={bottom + 60}>{tally}</text>
      </Drawing>
      <p class="small">
        A cell is the XOR of the {FAN_OUT}{" "}
        below it. Grey: it has keys. Red: found to differ. Only the branch of <code>{item}</code>
        {" "}
        is unfolded.
      </p>
    </>
  );
}

function Row(
  { level: { hashes, place, found }, side, y }: { level: Level; side: number; y: number },
) {
  const row = hashes[side] ?? [];
  const left = (i: number) => (i - row.length / 2) * CELL;
  const [x, below] = [left(place + 0.5), y + ROW_HEIGHT];
  const tone = (i: number) => found.includes(i) ? "is-found" : row[i] === NOTHING ? "" : "is-in";
  return (
    <g class="picture-level">
      <path
        class={found.includes(place) ? "is-followed" : ""}
        d={`M${x} ${y + 18}L${-HALF} ${below}H${HALF}Z`}
      />
      {row.map((_, i) => (
        <rect
          key={i}
          class={tone(i)}
          x={left(i)}
          y={y}
          width={CELL}
          height="18"
        />
      ))}
      <text class="is-hash" x={0.8 * x} y={y + 29}>{row[place]?.slice(0, 4)}</text>
    </g>
  );
}

/** The key on its way from one tree to the other, and perhaps back, merged. Its arrow stays. */
function Crossing(
  { frame, item, trees, y }: Instant & { readonly trees: Trees; readonly y: number },
) {
  const crossed = trees.crossings.filter(({ key, lost }) => key === item && lost === null);
  const last = crossed.at(-1);
  if (last === undefined) return null;
  const sign = last.to === trees.pair[0] ? -1 : 1;
  const reach = sign * (APART - HALF - 4);
  const [from, to] = [{ x: CENTRE - reach, y }, { x: CENTRE + reach, y }];
  const share = (frame.at - last.sentAt) / (last.endedAt - last.sentAt);
  const x = share < 1 ? CENTRE + sign * APART * (2 * share - 1) : CENTRE;
  return (
    <>
      <Arrow d={`M${from.x} ${y}H${to.x}`} from={from} to={to} />
      {crossed.length > 1 && <Arrow d="" from={to} to={from} />}
      <g class="picture-box is-filled" transform={`translate(${x} ${y - 19})`}>
        <rect x="-24" y="-11" width="48" height="22" rx="4" />
        <text>{shorten(item, 6)}</text>
      </g>
    </>
  );
}
