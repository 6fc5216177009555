/** Draws the versions of a key as a graph, like Figure 3 of the paper (section 4.4). */
import { ChipShape } from "../../components/stage/chips.tsx";
import type { Clocked } from "../../components/stage/clocks.ts";
import { type Chip, chipName } from "../../components/stage/scene.ts";
import { svgButton } from "../../components/stage/svg_button.ts";
import { listed, shorten } from "../../lib/text/format.ts";
import { Arrow, CENTRE, Drawing, span } from "./parts.tsx";

const BOX_HEIGHT = 60;
const ROW_HEIGHT = 88;
const CHIP_SIZE = 28;
/** The width that the chip takes up in a version's box. */
const CHIP_ROOM = CHIP_SIZE + 8;
const FATE_CLASSES: Partial<Record<string, string>> = { replaced: "is-past", lost: "is-bad" };

export interface DrawnVersion {
  /** A number that identifies this version among those of its key. */
  readonly write: number;
  readonly chip: Chip;
  readonly version: Clocked;
  readonly clock: string;
  readonly coordinator: string;
  /** The version's current status: "replaced", "lost", or other words, such as "on n1, n2". */
  readonly fate: string;
  /** The chip of the first version that replaces this one, if any does. */
  readonly replacedBy: Chip | undefined;
  /**
   * The list indexes of the versions that this version's writer had read, except those that another
   * parent had already seen. They are all lower than its own index.
   */
  readonly parents: readonly number[];
}

interface GraphProps {
  readonly item: string;
  readonly versions: readonly DrawnVersion[];
  /** The `write` numbers of the picked versions. If `onPick` is given, each version is a button. */
  readonly picked?: readonly number[];
  readonly onPick?: (write: number) => void;
}

/** Returns each version's row in the graph, which is one below the lowest row of its parents. */
function rowsOf(versions: readonly DrawnVersion[]): number[] {
  const rows: number[] = [];
  for (const { parents } of versions) {
    rows.push(Math.max(-1, ...parents.map((i) => rows[i] ?? 0)) + 1);
  }
  return rows;
}

/**
 * Lays out the versions' boxes. More than two siblings are stacked in two columns, with their
 * arrows in between.
 */
function boxesOf(versions: readonly DrawnVersion[]) {
  const numbers = rowsOf(versions);
  const rows = span(0, versions.length).map((row) => versions.filter((_, i) => numbers[i] === row));
  return versions.map((version, i) => {
    const row = rows[numbers[i] ?? 0] ?? [];
    const place = row.indexOf(version);
    const isStacked = row.length > 2;
    const above = rows.slice(0, numbers[i]).reduce(
      (sum, each) => sum + Math.ceil(each.length / 2),
      0,
    );
    const leftOrRight = place % 2 === 0 ? -1 : 1;
    const side = row.length === 1 ? 0 : leftOrRight;
    const gap = isStacked ? 16 : 4;
    const width = side === 0 ? 270 : CENTRE - gap - 4;
    const x = CENTRE + side * (gap + width / 2);
    const y = 2 + (above + (place >> 1)) * ROW_HEIGHT;
    return { ...version, x, y, width, corner: isStacked ? CENTRE + side * gap : null };
  });
}

export function VersionGraph({ item, versions, picked, onPick }: GraphProps) {
  const boxes = boxesOf(versions);
  const words = versions.map(({ chip, coordinator, clock, fate, parents }) => {
    const past = listed(parents.flatMap((i) => versions[i]?.chip ?? []).map(chipName)) || "nothing";
    const origin = `written through ${coordinator} after reading ${past}`;
    return `${chipName(chip)}, ${chip.text}, ${origin}, ${clock}: ${fate}.`;
  }).join(" ");
  const none = `No write of ${shorten(item, 20)} has been seen yet.`;
  return (
    <Drawing
      words={words || none}
      hasButtons={onPick !== undefined}
      height={Math.max(0, ...boxes.map(({ y }) => y)) + BOX_HEIGHT + 8}
    >
      {boxes.length === 0 && <text class="is-note" x={CENTRE} y="30">{none}</text>}
      {boxes.flatMap(({ write, parents, x, y, corner }) =>
        parents.flatMap((i) => boxes[i] ?? []).map((parent) => {
          const from = { x: parent.corner ?? parent.x, y: parent.y + BOX_HEIGHT };
          const to = {
            x: corner ?? (parent.corner === null ? x + (parent.x - x) / 3 : CENTRE),
            y: y - 2,
          };
          const d = `M${from.x} ${from.y}L${to.x} ${to.y}`;
          return <Arrow key={`${parent.write} ${write}`} d={d} from={from} to={to} />;
        })
      )}
      {boxes.map((box) => (
        <g
          key={box.write}
          class={`picture-box ${FATE_CLASSES[box.fate] ?? ""}`}
          aria-pressed={picked?.includes(box.write)}
          {...onPick && svgButton(() => onPick(box.write))}
        >
          <Box {...box} />
        </g>
      ))}
    </Drawing>
  );
}

function Box(box: ReturnType<typeof boxesOf>[number]) {
  const { chip, coordinator, clock, fate, replacedBy, x, y, width } = box;
  const left = x - width / 2;
  const middle = x + CHIP_ROOM / 2;
  const fitted = (text: string, letter: number) =>
    shorten(text, Math.floor((width - CHIP_ROOM) / letter));
  const end = fate === "replaced" && replacedBy !== undefined
    ? `replaced by ${replacedBy.mark || "✕"}`
    : fate;
  return (
    <>
      <rect x={left} y={y} width={width} height={BOX_HEIGHT} rx="6" />
      <ChipShape chip={chip} x={left + 7 + CHIP_SIZE / 2} y={y + BOX_HEIGHT / 2} size={CHIP_SIZE} />
      <text class="is-strong" x={middle} y={y + 13}>{fitted(chip.text, 7.2)}</text>
      <text
        class="clock"
        x={middle}
        y={y + 30}
        font-size={Math.min(14, 2 * (width - CHIP_ROOM) / clock.length)}
      >
        {clock}
      </text>
      <text class="is-note" x={middle} y={y + 47}>
        {fitted(`via ${coordinator} · ${end}`, 5.6)}
      </text>
    </>
  );
}
