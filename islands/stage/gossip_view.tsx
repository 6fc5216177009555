/**
 * The "Gossip" view: what all nodes believe about one node, and a panel of the peers that each
 * believes are down.
 */
import { listed } from "../../lib/text/format.ts";
import { beliefsOf, Gossip, isNewcomer } from "../pictures/gossip.tsx";
import { faultCaptions } from "../time_machine/story.ts";
import { Caption, type ViewProps } from "./view_parts.tsx";

/**
 * Returns the node that the view asks about: the selected one, or else the one that the latest
 * fault has hit, or else the third node.
 */
function subjectOf({ stage, run, frame }: ViewProps): string {
  const hit = run.scenario.faults.filter(({ atMs }) => atMs * 1_000 <= frame.at)
    .toSorted((a, b) => a.atMs - b.atMs)
    .map((fault) => {
      if ("node" in fault) return fault.node;
      return "groups" in fault ? fault.groups[1]?.[0] : null;
    });
  const present = frame.nodes.filter(({ state }) => state !== "spare" && state !== "gone")
    .map(({ id }) => id);
  return [...present.slice(0, 3), ...hit, stage.machine.node.value].findLast((id) =>
    present.includes(id ?? "")
  ) ?? "";
}

/**
 * A caption names at most this many nodes, and otherwise gives their number. The panel names them
 * all.
 */
const NAMED_MAX = 6;

const some = (ids: readonly string[]) =>
  ids.length > NAMED_MAX ? `${ids.length} nodes` : listed(ids);
const believe = (ids: readonly string[], named = listed) =>
  `${named(ids)} believe${ids.length > 1 ? "" : "s"}`;

function describeBeliefs({ run, frame }: ViewProps, subject: string): string {
  const [up = [], down = [], unknown = []] = ["up", "down", "unknown"].map((wanted) =>
    beliefsOf(frame, subject).filter(({ verdict }) => verdict === wanted).map(({ id }) => id)
  );
  const strangers = unknown.length === 0 ? "" : `${subject} is unknown to ${some(unknown)}.`;
  if (isNewcomer(run, frame.at, subject)) {
    return strangers || `Every running node knows of ${subject}.`;
  }
  const opinions = down.length === 0
    ? `No node believes that ${subject} is down.`
    : `${believe(down, some)} that ${subject} is down` +
      (up.length === 0 ? "." : `; ${some(up)} ${up.length > 1 ? "do" : "does"} not.`);
  return `${opinions} ${strangers}`.trim();
}

export function GossipPicture(props: ViewProps) {
  const { stage, run, frame } = props;
  const subject = subjectOf(props);
  const firstFaultAt = 1_000 * Math.min(...run.scenario.faults.map(({ atMs }) => atMs));
  const fault = faultCaptions(run, stage.happenings)
    .findLast(({ at }) => firstFaultAt <= at && at <= frame.at);
  return (
    <>
      <Gossip {...props} subject={subject} onSubject={(id) => stage.machine.node.value = id} />
      <Caption>{`${fault?.text ?? ""} ${describeBeliefs(props, subject)}`}</Caption>
    </>
  );
}

export function GossipPanel({ frame: { nodes } }: ViewProps) {
  const running = nodes.filter(({ state }) => state === "up");
  const stories = Map.groupBy(running, ({ beliefs }) => {
    const down = nodes.filter((_, i) => beliefs.up[i] === 0).map(({ id }) => id);
    return `${listed(down) || "no node"} ${down.length > 1 ? "are" : "is"} down`;
  });
  return (
    <>
      {[...stories].map(([story, believers]) => (
        <p key={story} class="view-story">
          {believe(believers.map(({ id }) => id))} <b>{story}</b>
        </p>
      ))}
    </>
  );
}
