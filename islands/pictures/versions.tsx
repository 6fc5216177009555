/** The versions of a key as a graph, like Figure 3 of the paper (section 4.4). */
import { svgButton } from "../../components/stage/svg_button.ts";
import { counterOf, mergeClocks } from "../../lib/dynamo/versions/clock.ts";
import { sameDot, type Version, versioning } from "../../lib/dynamo/versions/versions.ts";
import { listed, shorten } from "../../lib/text/format.ts";
import { clockTexts } from "../cluster/keys/sibling_clocks.ts";
import { Arrow, CENTRE, Drawing, type Instant, span } from "./parts.tsx";

const VERSIONS_MAX = 8;
const BOX_HEIGHT = 60;
const ROW_HEIGHT = 88;

/** The nodes that hold a write at present, each with the version as it has it. */
export function holdersOf({ run, frame, item }: Instant, write: number) {
  const sent = run.replication.versions.find((each) => each.write === write)?.version;
  const isSame = ({ value, dot }: Version) =>
    value === sent?.value && (value !== null || sameDot(dot, sent.dot));
  return (frame.keys.find(({ key }) => key === item)?.copies ?? []).flatMap(({ node, siblings }) =>
    (siblings ?? []).filter(isSame).map((version) => ({ node, version }))
  );
}

/** Whether a dotted version's dot follows its clock without a gap, so that one clock says it all. */
function isWhole({ clock, dot, dots = [] }: Version): boolean {
  return dots.length === 0 && counterOf(clock, dot[0]) >= dot[1] - 1;
}

/** The latest versions so far. `parents` leaves out what another parent had seen already. */
export function versionsOf(instant: Instant, most: number = VERSIONS_MAX) {
  const { run, frame, item } = instant;
  const all = run.replication.versions.filter(({ key, at }) => key === item && at <= frame.at);
  const writes = run.operations.filter(({ key, kind }) => key === item && kind !== "get");
  // A sibling that a node still holds is shown, however old it is.
  const isHeld = ({ write }: typeof all[number]) => holdersOf(instant, write).length > 0;
  const latest = [...all.filter((each) => !isHeld(each)), ...all.filter(isHeld)].slice(-most);
  const sent = all.filter((each) => latest.includes(each));
  const held = sent.map(({ write }) => holdersOf(instant, write));
  // With plain vector clocks, a version's clock changes when it gains a sibling.
  const versions = sent.map(({ version }, i) => held[i]?.[0]?.version ?? version);
  const texts = clockTexts(
    versions.map((version) => ({
      dot: version.dot,
      seen: isWhole(version) ? { clock: mergeClocks(version.clock, [version.dot]) } : version,
    })),
  );
  const { merge } = versioning(run.scenario.config.mode);
  const nameOf = (write: number) => `D${writes.findIndex(({ id }) => id === write) + 1}`;
  const pasts: Set<number>[] = [];
  const rows: number[] = [];
  return sent.map(({ write, coordinator, version, stampUs }, i) => {
    const operation = writes.find(({ id }) => id === write);
    const seen = [...sent.keys()].filter((j) =>
      j < i && operation?.parents.includes(sent[j]?.write ?? 0)
    );
    pasts.push(new Set(seen.flatMap((j) => [j, ...pasts[j] ?? []])));
    rows.push(Math.max(-1, ...seen.map((j) => rows[j] ?? 0)) + 1);
    const clock = `[${texts[i]?.clock.replace(/1–|^empty$/g, "")}]`;
    const nodes = held[i]?.map(({ node }) => node).toSorted() ?? [];
    const isLost = run.marks.some(({ kind, at, operations }) =>
      kind === "lost" && at <= frame.at && operations[0] === write
    );
    const isOpen = (operation?.endedAt ?? 0) > frame.at;
    const heir = all.find((other) =>
      !merge([version], [other.version]).some(({ dot }) => sameDot(dot, version.dot))
    );
    return {
      write,
      name: nameOf(write),
      heir: heir && nameOf(heir.write),
      version,
      value: version.value === null ? "(deleted)" : operation?.values[0] ?? "",
      coordinator,
      clock: {
        "lww": `time ${(stampUs / 1_000).toFixed(1)} ms`,
        "vector-clock": clock,
        "dvv": isWhole(version) ? clock : `${clock} + ${texts[i]?.write}`,
      }[run.scenario.config.mode],
      fate: nodes.length > 0
        ? `on ${nodes.join(", ")}`
        : isLost
        ? "lost"
        : isOpen || heir === undefined
        ? "on no node"
        : "replaced",
      parents: seen.filter((j) => !seen.some((other) => pasts[other]?.has(j))),
      row: rows[i] ?? 0,
    };
  });
}

export type DrawnVersion = ReturnType<typeof versionsOf>[number];

interface GraphProps {
  readonly item: string;
  readonly versions: readonly DrawnVersion[];
  /** With these, each version is a button. */
  readonly picked?: readonly number[];
  readonly onPick?: (write: number) => void;
}

/** More than two siblings stand in two columns, and their arrows pass through the gap between those. */
function boxesOf(versions: readonly DrawnVersion[]) {
  const rows = span(0, versions.length).map((i) => versions.filter(({ row }) => row === i));
  return versions.map((version) => {
    const row = rows[version.row] ?? [];
    const [place, isStacked] = [row.indexOf(version), row.length > 2];
    const above = rows.slice(0, version.row).reduce(
      (sum, { length }) => sum + Math.ceil(length / 2),
      0,
    );
    const side = row.length === 1 ? 0 : place % 2 === 0 ? -1 : 1;
    const gap = isStacked ? 16 : 4;
    const width = side === 0 ? 242 : CENTRE - gap - 4;
    const x = CENTRE + side * (gap + width / 2);
    const y = 2 + (above + (place >> 1)) * ROW_HEIGHT;
    return { ...version, x, y, width, corner: isStacked ? CENTRE + side * gap : null };
  });
}

export function VersionGraph({ item, versions, picked, onPick }: GraphProps) {
  const boxes = boxesOf(versions);
  const words = versions.map(({ name, value, coordinator, clock, fate, parents }) => {
    const past = listed(parents.map((i) => versions[i]?.name ?? "")) || "nothing";
    return `${name}, ${value}, written through ${coordinator} after reading ${past}, ${clock}: ${fate}.`;
  }).join(" ");
  const none = `No version of ${item} has been written yet.`;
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
      {boxes.map(({ write, name, value, coordinator, clock, fate, heir, x, y, width }) => (
        <g
          key={name}
          class={`picture-box ${fate === "replaced" ? "is-past" : fate === "lost" ? "is-bad" : ""}`}
          aria-pressed={picked?.includes(write)}
          {...onPick && svgButton(() => onPick(write))}
        >
          <rect x={x - width / 2} y={y} width={width} height={BOX_HEIGHT} rx="6" />
          <text class="is-strong" x={x} y={y + 13}>
            {shorten(`${name} ${value}`, Math.floor(width / 7.2))}
          </text>
          <text x={x} y={y + 30}>{shorten(clock, Math.floor(width / 6.5))}</text>
          <text class="is-note" x={x} y={y + 47}>
            {shorten(
              `via ${coordinator} · ${fate === "replaced" ? `replaced by ${heir}` : fate}`,
              Math.floor(width / 5.6),
            )}
          </text>
        </g>
      ))}
    </Drawing>
  );
}

export function Versions(instant: Instant) {
  const versions = versionsOf(instant);
  const { run, frame, item } = instant;
  const last = run.operations.findLast(({ key, endedAt }) => key === item && endedAt <= frame.at);
  const returned = listed(
    versions.filter(({ write }) => last?.returned.includes(write)).map(({ name }) => name),
  );
  const merged = last?.merged === undefined
    ? ""
    : `, and its client made “${last.merged.value}” of them`;
  const legend = run.scenario.config.mode === "lww"
    ? "The time is that of the coordinator’s clock."
    : "In brackets: the version’s clock." +
      (versions.some(({ clock }) => clock.includes("+"))
        ? " A write after + stands alone, without those before it."
        : "");
  return (
    <>
      <VersionGraph item={item} versions={versions} />
      <p>
        {frame.groups.length > 0 &&
          `The network is split: ${frame.groups.map(listed).join(" | ")}.`}
      </p>
      <p>{returned && `A read has returned ${returned}${merged}.`}</p>
      <p class="small">Each arrow leads from a version to one whose writer had read it. {legend}</p>
    </>
  );
}
