/** The view of vector clocks: the cart's versions as a graph, and two of them compared. */
import { hasSeen } from "../../lib/dynamo/versions/versions.ts";
import { listed, plural } from "../../lib/text/format.ts";
import { ClockPair } from "../pictures/clock_pair.tsx";
import { type DrawnVersion, VersionGraph, versionsOf } from "../pictures/versions.tsx";
import { clientName } from "../time_machine/client_names.ts";
import { Caption, type ViewProps } from "./view_parts.tsx";

/** More rows could not be read on a laptop. */
const VERSIONS_MAX = 6;

/** Those that the visitor has picked. Until then the latest two that conflict, or else the latest two. */
function pickedOf(versions: readonly DrawnVersion[], writes: readonly number[]): DrawnVersion[] {
  const picked = versions.filter(({ write }) => writes.includes(write));
  const conflicts = versions.flatMap((later, i) =>
    versions.slice(0, i).filter(({ version }) => !hasSeen(later.version, version.dot))
      .map((earlier) => [earlier, later])
  );
  return picked.length > 0 ? picked : conflicts.at(-1) ?? versions.slice(-2);
}

/** The newest version in words, if its write has succeeded and nothing has been done since. */
function describeWrite(
  { stage, run, frame }: ViewProps,
  versions: readonly DrawnVersion[],
): string | null {
  const newest = versions.at(-1);
  const write = run.operations.find(({ id }) => id === newest?.write);
  if (newest === undefined || write?.outcome !== "ok") return null;
  const lastAct = stage.plot.value.acts.findLast(({ atMs }) => atMs * 1_000 <= frame.at);
  if ((lastAct?.atMs ?? 0) * 1_000 > write.startedAt) return null;
  const seen = listed(newest.parents.flatMap((i) => versions[i]?.name ?? []));
  return `${clientName(run.scenario, write.client)} ${seen && `had read ${seen}, and `}writes ` +
    `${newest.name} through ${newest.coordinator}, which raises its own counter.`;
}

export function ClocksPicture(props: ViewProps) {
  const { stage: { picked }, run, frame, item, news } = props;
  const versions = versionsOf(props, VERSIONS_MAX);
  const made = run.replication.versions.filter(({ key, at }) => key === item && at <= frame.at);
  const hidden = made.length - versions.length;
  const pick = (write: number) => {
    const others = picked.value.filter((each) => each !== write);
    picked.value = picked.value.length === 1 ? [...others, write] : [write];
  };
  return (
    <>
      <VersionGraph
        item={item}
        versions={versions}
        picked={pickedOf(versions, picked.value).map(({ write }) => write)}
        onPick={pick}
      />
      <p class="small">
        Arrow: the next writer had read it. Clock [n1:2]: it includes n1’s first two writes.
        {versions.some(({ clock }) => clock.includes("+")) && " After +: that write alone."}
        {versions.some(({ clock }) => clock.includes("′")) && " With ′, a node counts anew."}
        {hidden > 0 && ` Not drawn: ${plural(hidden, "older version")}.`}
      </p>
      <Caption>{describeWrite(props, versions) ?? news}</Caption>
    </>
  );
}

export function ClocksPanel(props: ViewProps) {
  const versions = versionsOf(props, VERSIONS_MAX);
  const [one, other] = pickedOf(versions, props.stage.picked.value);
  if (one !== undefined && other !== undefined) {
    return <ClockPair versions={versions} pair={[one, other]} />;
  }
  return (
    <p>
      {versions.length < 2 ? "Add an item, and compare its version." : "Pick a second version."}
    </p>
  );
}
