/**
 * Draws versions as *chips*: small squares whose colour and number identify a version wherever it
 * appears.
 */
import type { Point } from "../ring/ring_geometry.ts";
import { at, type Layout, RING_RADIUS, rowAround } from "./layout.ts";
import { type Chip, chipName, type Copy, type SceneNode } from "./scene.ts";

const CHIP_SIZE = 40;
const CHIPS_MAX = 3;
/**
 * The smallest scale of a chip. In a large cluster, neighbours' chips may touch rather than become
 * unreadable.
 */
const SCALE_MIN = 0.4;
const TAG = { height: 48, letter: 10.5 };

/**
 * Versions cycle through the CSS colours `--v1` to `--v5`. Blue, green and red are reserved for
 * other meanings.
 */
const COLOURS = 5;

export function chipClass({ mark }: Pick<Chip, "mark">): string {
  return mark <= 0 ? "is-tombstone" : `v${(mark - 1) % COLOURS + 1}`;
}

interface ChipProps extends Point {
  readonly chip: Pick<Chip, "mark" | "parents">;
  readonly size?: number;
}

/**
 * Draws a chip. A version that merges siblings has a stripe in their colours along its bottom edge.
 */
export function ChipShape({ chip, x, y, size = CHIP_SIZE }: ChipProps) {
  const { mark, parents } = chip;
  const joined = parents.length > 1 ? parents.slice(-CHIPS_MAX) : [];
  const width = CHIP_SIZE / joined.length;
  return (
    <g
      class={`chip ${chipClass(chip)}`}
      transform={`translate(${x} ${y}) scale(${size / CHIP_SIZE})`}
    >
      <rect x="-20" y="-20" width="40" height="40" rx="7" />
      {joined.map((parent, i) => (
        <rect
          key={parent}
          class={`chip-parent ${chipClass({ mark: parent })}`}
          x={i * width - 20}
          y="10"
          width={width}
          height="10"
        />
      ))}
      <text y={joined.length > 0 ? -5 : 0} class={mark > 99 ? "is-long" : ""}>
        {mark < 0 ? "?" : mark || "✕"}
      </text>
    </g>
  );
}

/** Draws a chip within a line of text. */
export function InlineChip({ chip }: Pick<ChipProps, "chip">) {
  return (
    <svg class="inline-chip" viewBox="-21 -21 42 42" role="img" aria-label={chipName(chip)}>
      <ChipShape chip={chip} x={0} y={0} />
    </svg>
  );
}

/** Shows one version that a node holds: its chip, its value and its clock. */
export function VersionLine({ clock, ...chip }: Copy["versions"][number]) {
  return (
    <p class="version-line">
      <InlineChip chip={chip} /> {chip.text} {clock !== "" && <code>{clock}</code>}
    </p>
  );
}

/**
 * A label beside a node's chips: a word, an optional second line, and the name of its colour (by
 * default, the word).
 */
type Tag = readonly [word: string, more?: string | undefined, tone?: string];

function tagsOf({ copy, hintsFor, repairedBy }: SceneNode): Tag[] {
  if (copy?.isUnreadable) return [["damaged"]];
  if (copy?.isStale) return [["stale"]];
  if (repairedBy !== undefined) return [["read", "repair"]];
  if (hintsFor.length === 0) return [];
  return [["hint", `for ${hintsFor.length > 1 ? `${hintsFor.length} nodes` : hintsFor[0]}`]];
}

function faultTagsOf({ faults = [] }: SceneNode): Tag[] {
  if (faults.length === 0) return [];
  const [word = "", more] = faults.length > 1
    ? ["faults", `× ${faults.length}`]
    : `${faults[0]}`.split(" ");
  return [[word, more, "fault"]];
}

interface CopyProps {
  readonly node: SceneNode;
  readonly layout: Layout;
}

/**
 * Draws a node's copy of the key outside the ring: a chip for each of its last `CHIPS_MAX`
 * siblings, and tags such as "stale" or "hint".
 */
export function CopyChips({ node, layout }: CopyProps) {
  const { id, copy } = node;
  const { versions = [], isStale = false } = copy ?? {};
  const chips = versions.slice(-CHIPS_MAX);
  const tags: Tag[] = [
    ...versions.length > chips.length ? [[`+${versions.length - chips.length}`] as const] : [],
    ...tagsOf(node),
    ...faultTagsOf(node),
  ];
  const turn = layout.turnOf(id);
  // The row follows the ring. Square chips need the most room where it runs diagonally, and words
  // where it runs horizontally.
  const slant = Math.abs((turn + 0.125) % 0.25 - 0.125) * 2 * Math.PI;
  const chipRoom = 1.08 * CHIP_SIZE / Math.cos(Math.min(Math.PI / 4, slant + 0.2));
  const level = Math.abs(Math.cos(2 * Math.PI * turn));
  const places = copy === null ? 0 : Math.max(1, chips.length);
  const lengths = [
    ...Array.from({ length: places }, () => chipRoom),
    ...tags.map(([word]) =>
      Math.hypot(level * (word.length + 1) * TAG.letter, TAG.height) + 30 * slant
    ),
  ];
  const radius = RING_RADIUS + layout.radiusOf(id) + 33;
  const room = 2 * Math.PI * radius * layout.roomOf(id);
  const scale = Math.max(
    SCALE_MIN,
    Math.min(1, room / lengths.reduce((sum, each) => sum + each, 1)),
  );
  const points = rowAround(turn, radius, lengths.map((length) => length * scale))
    .map((each) => at(each, radius));
  const [first] = points as [Point];
  const size = CHIP_SIZE * scale;
  return (
    <g class={`copy ${isStale ? "is-stale" : ""}`} data-node={id}>
      {chips.map((chip, i) => (
        <ChipShape
          key={i}
          chip={chip}
          size={size}
          {...points[i] as Point}
        />
      ))}
      {places > chips.length && (
        <rect
          class="chip-place"
          x={first.x - size / 2}
          y={first.y - size / 2}
          width={size}
          height={size}
          rx="7"
        />
      )}
      {tags.map(([tag, more, tone = tag], i) => (
        <text
          key={tag}
          class={`copy-tag is-${tone}`}
          font-size={22 * scale}
          {...points[places + i]}
        >
          {more === undefined ? tag : (
            <>
              <tspan dy="-0.45em">{tag}</tspan>
              <tspan x={points[places + i]?.x} dy="1em" font-size="0.8em">
                {more}
              </tspan>
            </>
          )}
        </text>
      ))}
    </g>
  );
}

/**
 * The legend of the chips: each version's value, its writer, and the versions that the writer had
 * read.
 */
export function ChipList({ chips }: { readonly chips: readonly Chip[] }) {
  return (
    <ul class="chip-list" aria-label="Versions">
      {chips.map((chip) => (
        <li key={chip.mark}>
          <InlineChip chip={chip} /> <b>{chip.text}</b>
          {chip.mark > 0 && (
            <small>
              {` by ${chip.writer}`}
              {chip.parents.length > 0 && ", who saw "}
              {chip.parents.map((mark) => <InlineChip key={mark} chip={{ mark, parents: [] }} />)}
            </small>
          )}
        </li>
      ))}
    </ul>
  );
}
