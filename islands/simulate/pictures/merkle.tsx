/** The Merkle trees of two replicas, and their descent to the leaf that differs (section 4.7). */
import { FAN_OUT, MerkleTree, recordDigest } from "../../../lib/dynamo/repair/merkle.ts";
import { positionOf } from "../../../lib/dynamo/ring/position.ts";
import { Ring } from "../../../lib/dynamo/ring/ring.ts";
import { shorten } from "../../../lib/text/format.ts";
import { CENTRE, Disc, Drawing, type Instant, span } from "./parts.tsx";

const CELL = 11;
const ROW_HEIGHT = 66;
const EMPTY = /^0+$/;

/**
 * The trees of the key's range on two owners, along the way from the root to the key's leaf: for each
 * level the hashes that one message compares, and which of them is on the way.
 */
export function treesOf({ run, frame, item }: Instant) {
  const ring = Ring.over(frame.ring.state, frame.ring.n);
  const range = ring.rangeOfKey(item);
  const { versions, descents } = run.replication;
  const writtenAt = versions.findLast(({ key, at }) => key === item && at <= frame.at)?.at ?? 0;
  const inRange = descents.filter((each) => each.range === range);
  const owners = ring.primaries(range);
  const pair = (inRange.find(({ at }) => at >= writtenAt) ?? inRange[0])?.pair ??
    [owners[0] ?? "", owners.at(-1) ?? ""];
  const trees = pair.map((id) => {
    const tree = new MerkleTree(ring.range(range));
    for (const { key, copies } of frame.keys.filter(({ key }) => ring.rangeOfKey(key) === range)) {
      tree.toggle(
        positionOf(key),
        recordDigest(key, copies.find(({ node }) => node === id)?.siblings ?? []),
      );
    }
    return tree;
  });
  const shape = trees[0] as MerkleTree;
  const steps = inRange.filter((step) =>
    step.at >= writtenAt && step.at <= frame.at && `${step.pair}` === `${pair}`
  );
  const levels = span(0, shape.depth).map((level) => {
    const index = Math.floor(shape.leafOf(positionOf(item)) / FAN_OUT ** (shape.depth - level));
    const place = index % FAN_OUT;
    const compared = level === 0 ? [0] : span(index - place, index - place + FAN_OUT - 1);
    return {
      place,
      hashes: trees.map((tree) => compared.map((each) => tree.hash(level, each))),
      isFound: steps.some((step) =>
        (step.level ?? shape.depth) === level && step.differing.includes(index)
      ),
    };
  });
  return { range, pair, levels };
}

export function Merkle(instant: Instant) {
  const { run, frame, item } = instant;
  const { range, pair, levels } = treesOf(instant);
  const copies = frame.keys.find(({ key }) => key === item)?.copies ?? [];
  const held = pair.map((id) =>
    copies.find(({ node }) => node === id)?.values.map((value) => value ?? "(deleted)").join(
      " | ",
    ) || "nothing"
  );
  const isEqual = ({ hashes, place }: typeof levels[number]) =>
    hashes[0]?.[place] === hashes[1]?.[place];
  const found = levels.filter(({ isFound }) => isFound).length;
  const words = levels.every(isEqual)
    ? "The roots are equal, so the data is."
    : found === 0
    ? "The roots differ, and the nodes have not found that yet."
    : `The nodes have followed the difference through ${found} of ${levels.length} levels.`;
  const top = (level: number) => 52 + level * ROW_HEIGHT;
  const bottom = top(levels.length) - 14;
  return (
    <>
      <Drawing
        words={`Under ${item}, ${
          pair.map((id, i) => `${id} holds ${held[i]}`).join(", and ")
        }. ${words}`}
        height={bottom + 42}
      >
        {pair.map((id, side) => (
          <g key={side} transform={`translate(${side === 0 ? 90 : 310})`}>
            <Disc x={0} y={20} id={id} mark={run.processes.indexOf(id) - 1} />
            {levels.map(({ hashes, place, isFound }, level) => {
              const row = hashes[side] ?? [];
              const left = (i: number) => (i - row.length / 2) * CELL;
              const [x, y] = [left(place + 0.5), top(level)];
              const below = level + 1 < levels.length ? y + ROW_HEIGHT : bottom;
              const tone = (i: number) =>
                row[i] !== hashes[1 - side]?.[i] && isFound
                  ? "is-found"
                  : EMPTY.test(row[i] ?? "")
                  ? ""
                  : "is-in";
              return (
                <g key={level} class="picture-level">
                  <path
                    class={isFound ? "is-followed" : ""}
                    d={`M${x} ${y + 18}L-88 ${below}H88Z`}
                  />
                  {row.map((_, i) => (
                    <rect key={i} class={tone(i)} x={left(i)} y={y} width={CELL} height="18" />
                  ))}
                  <text class="is-hash" x={x / 3} y={below - 11}>{row[place]?.slice(0, 4)}</text>
                </g>
              );
            })}
            <g class="picture-box">
              <rect x="-88" y={bottom} width="176" height="40" rx="4" />
              <text class="is-note" y={bottom + 11}>{shorten(item, 24)}</text>
              <text y={bottom + 28}>{shorten(held[side] ?? "", 24)}</text>
            </g>
          </g>
        ))}
        {levels.map((level, i) => (
          <g key={i}>
            <text class="is-note" x={CENTRE} y={top(i) - 10}>
              {i === 0 ? "root" : i + 1 === levels.length ? "leaves" : ""}
            </text>
            <text class="is-sign" x={CENTRE} y={top(i) + 9}>
              {isEqual(level) ? "=" : level.isFound ? "≠" : "?"}
            </text>
          </g>
        ))}
      </Drawing>
      <p>{words}</p>
      <p class="small">
        The trees of range {range}. A cell combines (XOR) the hashes of the {FAN_OUT}{" "}
        cells below it, and is grey if it has keys. Only the branch of <code>{item}</code>{" "}
        is unfolded, with its hashes.
      </p>
    </>
  );
}
