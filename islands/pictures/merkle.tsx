/**
 * Draws the Merkle trees of two owners (section 4.7) as one tree, with both hashes in each node.
 * Only the path to one key is expanded. Every other branch is a triangle that shows its number of
 * keys.
 */
import { ChipShape } from "../../components/stage/chips.tsx";
import type { CopyFrame } from "../../lib/simulation/time_machine/frame.ts";
import { plural, shorten } from "../../lib/text/format.ts";
import { Scenes } from "../time_machine/scene.ts";
import { Arrow, CENTRE, Drawing, type Instant, WIDTH } from "./parts.tsx";
import {
  areApart,
  type ComparedBranch,
  describeTrees,
  keysSentIn,
  type Row,
  type Trees,
  treesOf,
} from "./trees.ts";

const BOX = { width: 88, height: 20, gap: 12 };
const KEY_WIDTH = 62;
const ROOT_Y = 18;
/**
 * The vertical distance from the root to its children. `STEP` is that between any two later rows.
 */
const FIRST_STEP = 46;
const STEP = 69;
const TRIANGLE_HEIGHT = 27;
/** The horizontal distance of each of the two owners from the centre. */
const OWNER_X = 182;
const CHIP = { size: 24, max: 3 };
const BAR = { x: 206, height: 12 };

type TreeProps = Omit<Instant, "item"> & { readonly trees: Trees };

/** A branch of the tree with its position and width in the drawing. */
interface Placed extends ComparedBranch {
  readonly x: number;
  readonly y: number;
  readonly width: number;
  /** True if the branch is on the path to the key, so it is expanded. */
  readonly isOpen: boolean;
}

/** The lessons' picture of Merkle trees: the compared tree, and a sentence about it. */
export function Merkle({ run, frame }: Instant) {
  if (frame.path === null) return null;
  const trees = treesOf(run, frame, frame.path);
  return (
    <>
      <ComparedTree run={run} frame={frame} trees={trees} />
      <p>{describeTrees(run, frame, trees)}</p>
    </>
  );
}

export function ComparedTree(props: TreeProps) {
  const { run, frame, trees } = props;
  const { key, pair } = trees;
  const rows = placed(trees.rows);
  const ownersY = (rows.at(-1)?.[0]?.y ?? 0) + 44;
  const held = pair.map((id) => {
    const values = copyOn(id, props)?.values.map((value) => value ?? "a tombstone") ?? [];
    return `${id} holds ${values.join(" | ") || "nothing"}`;
  });
  const words = `Under ${key}, ${held.join(", and ")}. ${describeTrees(run, frame, trees)}`;
  return (
    <Drawing words={`${words} ${tallyOf(trees).join(" ").trim()}.`} height={ownersY + 68}>
      <g class="tree">
        {rows.map((row, level) =>
          // The edges of a row overlap where they start, so the expanded branch is drawn last, on
          // top.
          withOpenLast(row).map((branch) => (
            <TreeNode
              key={`${level} ${branch.id}`}
              branch={branch}
              parent={rows[level - 1]?.find(({ isOpen }) => isOpen)}
              level={level}
            />
          ))
        )}
        {pair.map((id, side) => (
          <g key={id}>
            <text class="tree-side" x={CENTRE + signOf(side) * 62} y={ROOT_Y}>{id}</text>
            <Owner {...props} id={id} side={side} y={ownersY} />
          </g>
        ))}
        <Legend isCompared={trees.comparison !== undefined} />
        <Crossing {...props} y={ownersY} />
        <Saving trees={trees} y={ownersY + 37} />
      </g>
    </Drawing>
  );
}

/** Draws the legend on both sides of the root, where the tree leaves room. */
function Legend({ isCompared }: { readonly isCompared: boolean }) {
  return (
    <>
      <text class="is-note" x="82" y={ROOT_Y}>root hashes</text>
      {isCompared && (
        <g class="tree-node tree-closed is-equal" transform={`translate(${WIDTH - 92} ${ROOT_Y})`}>
          <path d="M0 -6l11 12h-22Z" />
          <text class="is-start" x="16">never opened</text>
        </g>
      )}
    </>
  );
}

function withOpenLast(row: readonly Placed[]): Placed[] {
  return [...row.filter(({ isOpen }) => !isOpen), ...row.filter(({ isOpen }) => isOpen)];
}

function signOf(side: number): number {
  return side === 0 ? -1 : 1;
}

/**
 * Lays out the rows of the tree. Each is centred below its parent, as far as the drawing's edges
 * allow.
 */
function placed(rows: readonly Row[]): Placed[][] {
  let parentX = CENTRE;
  return rows.map(({ branches, place }, level) => {
    const full = (level === rows.length - 1 ? KEY_WIDTH : BOX.width) + BOX.gap;
    // In a row of 8 or 16 branches, the collapsed ones shrink, so only the expanded one has room
    // for its hashes.
    const closed = Math.min(full, (WIDTH - full) / Math.max(1, branches.length - 1));
    const total = full + closed * (branches.length - 1);
    const left = Math.max(0, Math.min(WIDTH - total, parentX - total / 2));
    const y = level === 0 ? ROOT_Y : ROOT_Y + FIRST_STEP + (level - 1) * STEP;
    const row = branches.map((branch, i): Placed => {
      const room = i === place ? full : closed;
      const x = left + i * closed + (i > place ? full - closed : 0) + room / 2;
      return { ...branch, x, y, width: room - (room < full ? 3 : BOX.gap), isOpen: i === place };
    });
    parentX = row[place]?.x ?? CENTRE;
    return row;
  });
}

interface NodeProps {
  readonly branch: Placed;
  readonly parent: Placed | undefined;
  readonly level: number;
}

function TreeNode({ branch, parent, level }: NodeProps) {
  const { id, x, y, width, hashes, isEqual, isOpen, verdict, keyCount } = branch;
  const isKey = typeof id === "string";
  const relation = isEqual ? "=" : "≠";
  const sign = verdict === "ahead" ? "?" : relation;
  const short = hashes.map((hash) => hash.slice(0, 4));
  const hasHashes = width >= BOX.width && verdict !== "ahead";
  const branchLabel = hasHashes ? short.join(` ${sign} `) : sign;
  const label = isKey ? shorten(id, 7) : branchLabel;
  const differs = verdict === "idle" && !isEqual;
  return (
    <g class={`tree-node is-${verdict} ${differs ? "is-different" : ""}`}>
      {parent && <path class="tree-edge" d={edgeOf(parent, branch, level)} />}
      {!isOpen && !isKey && keyCount > 0 && <Closed branch={branch} level={level} />}
      <rect
        x={x - width / 2}
        y={y - BOX.height / 2}
        width={width}
        height={BOX.height}
        rx={isKey ? BOX.height / 2 : 3}
      />
      <text class={isKey ? "" : "tree-hash"} x={x} y={y}>{label}</text>
      {verdict === "repaired" && isOpen && !isKey && level > 0 && (
        <text class="tree-was" x={x + 6} y={y + 19}>was ≠</text>
      )}
    </g>
  );
}

/**
 * Returns the path of an edge, which runs down past the parent's collapsed siblings before it turns
 * to the child.
 */
function edgeOf(parent: Placed, child: Placed, level: number): string {
  const top = parent.y + BOX.height / 2;
  const bottom = child.y - BOX.height / 2;
  const fork = level === 1 ? top : top + TRIANGLE_HEIGHT;
  return `M${parent.x} ${top}V${fork}L${child.x} ${bottom}`;
}

/**
 * Draws a collapsed branch as a triangle. Deeper triangles are narrower, because they hold fewer
 * keys.
 */
function Closed({ branch: { x, y, width, keyCount }, level }: Omit<NodeProps, "parent">) {
  const isWide = width >= BOX.width;
  const half = isWide ? 56 - 8 * level : width / 2;
  const top = y + BOX.height / 2;
  const count = isWide ? plural(keyCount, "key") : keyCount < 100 && keyCount;
  return (
    <g class="tree-closed">
      <path d={`M${x} ${top}l${half} ${TRIANGLE_HEIGHT - 3}h${-2 * half}Z`} />
      <text x={x} y={top + TRIANGLE_HEIGHT - 10}>{count}</text>
    </g>
  );
}

function copyOn(id: string, { frame, trees }: TreeProps): CopyFrame | undefined {
  return frame.keys.find(({ key }) => key === trees.key)?.copies.find(({ node }) => node === id);
}

/** Draws an owner, and beside it the versions of the key that it holds. */
function Owner(props: TreeProps & { id: string; side: number; y: number }) {
  const { id, side, y, frame } = props;
  const sign = signOf(side);
  const state = frame.nodes.find((node) => node.id === id)?.state;
  const copy = copyOn(id, props);
  const x = CENTRE + sign * OWNER_X;
  const besideX = x - sign * 34;
  return (
    <g class={`tree-owner ${state === "up" ? "" : "is-away"}`}>
      <circle cx={x} cy={y} r="16" />
      <text x={x} y={y}>{shorten(id, 4)}</text>
      {state !== "up" && <text class="tree-trouble" x={x} y={y + 23}>{state}</text>}
      {copy !== undefined && copy.values.length > 0
        ? <Chips {...props} versions={copy} x={besideX} anchor={side} />
        : (
          <text class="is-note" x={besideX - sign * 14} y={y}>
            {copy?.siblings === null ? "damaged" : "nothing"}
          </text>
        )}
    </g>
  );
}

interface ChipsProps extends TreeProps {
  readonly versions: Pick<CopyFrame, "values" | "writes">;
  readonly x: number;
  readonly y: number;
  /**
   * Which part of the row of chips is at `x`: 0 for the first chip, 1 for the last, and 0.5 for the
   * middle.
   */
  readonly anchor: number;
}

function Chips({ run, trees, versions: { values, writes }, x, y, anchor }: ChipsProps) {
  const scenes = Scenes.of(run, trees.key);
  // A value that was stored before the run has no write, so its chip has no number.
  const chips = writes.map((write, i) =>
    write === 0 && values[i] !== null ? { mark: -1, parents: [] } : scenes.chipOf(write)
  ).slice(-CHIP.max);
  const xOf = (i: number): number => x + (i - anchor * (chips.length - 1)) * (CHIP.size + 2);
  return (
    <>
      {chips.map((chip, i) => <ChipShape key={i} chip={chip} x={xOf(i)} y={y} size={CHIP.size} />)}
    </>
  );
}

/**
 * Draws the key as it travels from one owner to the other. After it has arrived, it stays on its
 * arrow.
 */
function Crossing(props: TreeProps & { readonly y: number }) {
  const { frame, trees: { key, pair, crossings }, y } = props;
  const last = crossings.findLast((each) => each.key === key);
  if (last === undefined) {
    return areApart(frame, pair)
      ? <text class="tree-trouble" x={CENTRE} y={y}>split apart</text>
      : null;
  }
  const sign = signOf(pair.indexOf(last.to));
  const reach = OWNER_X - 104;
  const from = { x: CENTRE - sign * reach, y };
  const to = { x: CENTRE + sign * reach, y };
  const share = (frame.at - last.sentAt) / (last.endedAt - last.sentAt);
  const x = share < 1 ? CENTRE + sign * (reach - 20) * (2 * share - 1) : CENTRE;
  const isLost = last.lost !== null && frame.at >= last.endedAt;
  return (
    <>
      <Arrow d={`M${from.x} ${y}H${to.x - sign * 6}`} from={from} to={to} />
      <Chips {...props} versions={last} x={x} anchor={0.5} />
      <text class={isLost ? "tree-trouble" : "is-note"} x={x} y={y - 20}>
        {isLost ? "lost" : shorten(key, 12)}
      </text>
    </>
  );
}

/** Returns two labels: what the comparison has sent, and how many keys the range has. */
function tallyOf(trees: Trees): readonly [sent: string, all: string] {
  const keys = plural(trees.root.keyCount, "key");
  if (trees.comparison === undefined) return ["", `${keys} in this range`];
  const sent = keysSentIn(trees);
  const records = sent === 0 ? "" : `, ${plural(sent, "key")}`;
  return [`Sent: ${plural(trees.hashCount, "hash", "hashes")}${records}`, `to compare ${keys}`];
}

/**
 * Draws two bars: the hashes that were sent, and the one hash for each key that would be needed
 * without a tree.
 */
function Saving({ trees, y }: { readonly trees: Trees; readonly y: number }) {
  const counts = [trees.hashCount, trees.root.keyCount];
  const unit = (WIDTH - BAR.x) / Math.max(1, ...counts);
  const [sent, all] = tallyOf(trees);
  return (
    <g class="tree-saving">
      <text>
        <tspan class="is-strong" x={BAR.x - 8} y={y}>{sent}</tspan>{" "}
        <tspan x={BAR.x - 8} y={y + 20}>{all}</tspan>
      </text>
      {counts.map((count, i) => (
        <rect
          key={i}
          class={i === 0 ? "is-sent" : ""}
          x={BAR.x}
          y={y + 20 * i - BAR.height / 2}
          width={count * unit}
          height={BAR.height}
        />
      ))}
    </g>
  );
}
