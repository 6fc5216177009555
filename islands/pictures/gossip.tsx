/**
 * Draws the stage with its gossip messages, and what each node believes about one node, the
 * *subject*. The paper gossips membership (section 4.8.1), and detects failures by failed calls
 * (4.8.3). Heartbeats and phi come from Cassandra.
 */
import {
  at,
  CENTRE,
  type Layout,
  NODE_RADIUS_MAX,
  RING_RADIUS,
} from "../../components/stage/layout.ts";
import { CurvedArrow } from "../../components/stage/network.tsx";
import type { NodeActs } from "../../components/stage/node_acts.ts";
import type { SceneNode } from "../../components/stage/scene.ts";
import { Stage } from "../../components/stage/stage.tsx";
import { type Frame, NO_BELIEF } from "../../lib/simulation/time_machine/frame.ts";
import type { RunView } from "../time_machine/protocol.ts";
import { Scenes } from "../time_machine/scene.ts";
import type { Instant } from "./parts.tsx";

const ANSWERS = { up: "yes", down: "no", unknown: "?" } as const;

interface Belief {
  readonly id: string;
  /**
   * This node's belief about the subject: "unknown" if it does not count the subject as a member.
   * Null for the subject.
   */
  readonly verdict: keyof typeof ANSWERS | null;
  /**
   * The newest heartbeat of the subject that this node has heard. `isLatest` is true if no node
   * knows a newer one.
   */
  readonly heartbeat: number;
  readonly isLatest: boolean;
  /** This node's suspicion of the subject. NaN if it has none, as when gossip is off. */
  readonly phi: number;
}

/** Returns what each running node believes about the node `subject`. */
export function beliefsOf({ nodes }: Frame, subject: string): Belief[] {
  const of = nodes.findIndex(({ id }) => id === subject);
  const heard = nodes.map(({ beliefs }) => beliefs.heartbeat[of] ?? 0);
  // The subject's own heartbeat is the latest, even if it is not the highest: a restart resets the
  // count.
  const latest = heard[of] || Math.max(1, ...heard);
  return nodes.filter(({ state }) => state === "up").map((
    { id, beliefs: { up, phi, heartbeat } },
  ) => ({
    id,
    verdict: id === subject ? null : verdictOf(up[of]),
    heartbeat: heartbeat[of] ?? 0,
    isLatest: heartbeat[of] === latest,
    phi: phi[of] ?? NaN,
  }));
}

/** True if this node's join is the scenario's latest fault or change up to `at` (virtual µs). */
export function isNewcomer({ scenario }: RunView, at: number, id: string): boolean {
  const latest = scenario.faults.filter(({ atMs }) => atMs * 1_000 <= at)
    .toSorted((a, b) => a.atMs - b.atMs).at(-1);
  return latest?.kind === "join" && latest.node === id;
}

/** Returns the caption that explains the picture, and says which system's design it shows. */
function legendOf({ scenario: { config } }: RunView, isJoin: boolean): string {
  if (config.gossipIntervalMs === 0) return "Gossip is off in this run. Only failed calls count.";
  return isJoin
    ? "Arrow: who told whom. A join is sent at once; gossip, as in Amazon’s paper, reaches the rest."
    : "Beat: its last heartbeat heard. Red arc: suspicion, phi. " +
      "Both follow Cassandra; Amazon went by failed calls alone.";
}

interface GossipProps extends Omit<Instant, "item"> {
  readonly subject: string;
  readonly onSubject: (id: string) => void;
  readonly acts: NodeActs | undefined;
}

export function Gossip({ run, frame, subject, onSubject, acts }: GossipProps) {
  const scene = Scenes.of(run, null).sceneOf(frame, frame.at);
  const beliefs = beliefsOf(frame, subject);
  const isJoin = isNewcomer(run, frame.at, subject);
  const { phiThreshold } = run.scenario.config;
  const nodes = scene.nodes.map(({ id, state, isRunning }): SceneNode => {
    const { verdict = null, heartbeat = 0 } = beliefs.find((each) => each.id === id) ?? {};
    return {
      id,
      state,
      isRunning,
      role: null,
      copy: null,
      hintsFor: [],
      notes: verdict === null ? [] : [`to it, ${subject} is ${verdict}`],
      isMarked: id === subject,
      ...heartbeat > 0 && !isJoin && { word: `beat ${heartbeat}` },
    };
  });
  const flights = scene.flights.filter(({ kind }) => kind === "gossip");
  const join = run.replication.changes.find((each) =>
    isJoin && each.isJoin && each.member === subject
  );
  const heard = join?.heard.filter(({ at }) => at <= frame.at) ?? [];
  const layer = (layout: Layout) => (
    <>
      {heard.map(({ from, node }) => (
        <CurvedArrow
          key={node}
          from={from}
          to={node}
          layout={layout}
          kind="news-way"
          words={`${from} has told ${node}.`}
        />
      ))}
      <text class="belief-question" x={CENTRE} y={CENTRE}>
        {isJoin ? `Has ${subject} joined?` : `Is ${subject} up?`}
      </text>
      {(isJoin ? beliefs.map(asMembershipBelief) : beliefs).map((belief) => (
        <Opinion key={belief.id} {...belief} layout={layout} limit={phiThreshold} />
      ))}
    </>
  );
  return (
    <div class="picture-gossip">
      <Stage
        scene={{ ...scene, clients: [], quorums: [], nodes, flights }}
        acts={acts}
        onSelect={onSubject}
        hasMenu={(id) => (acts?.offered(id).length ?? 0) > 0}
        layer={layer}
      />
      <p class="small">{legendOf(run, isJoin)}</p>
    </div>
  );
}

/**
 * Converts a belief about liveness to one about a join. A node with any belief about the subject
 * knows of its join.
 */
function asMembershipBelief({ id, verdict }: Belief): Belief {
  const isLatest = verdict !== "unknown";
  return { id, verdict: verdict === "down" ? "up" : verdict, heartbeat: 0, isLatest, phi: NaN };
}

/**
 * Draws a node's belief: its answer outside the ring, its phi as an arc around the node, and the
 * reason inside the ring.
 */
function Opinion(props: Belief & { readonly layout: Layout; readonly limit: number }) {
  const { id, verdict, isLatest, phi, layout, limit } = props;
  const scale = layout.scaleOf(id);
  const place = (outwards: number) => {
    const { x, y } = at(layout.turnOf(id), RING_RADIUS + outwards * scale);
    return `translate(${x} ${y}) scale(${scale})`;
  };
  const [cause, more] = causeLinesOf(props, limit);
  return (
    <g class={`belief is-${verdict ?? "none"}`} data-node={id}>
      {isLatest && <circle class="belief-latest" transform={place(0)} r={NODE_RADIUS_MAX} />}
      {verdict !== null && (
        <g class="belief-answer" transform={place(72)}>
          <circle r="23" />
          <text>{ANSWERS[verdict]}</text>
        </g>
      )}
      {!Number.isNaN(phi) && (
        <>
          <circle
            class="belief-phi"
            transform={`${place(0)} rotate(-90)`}
            r={NODE_RADIUS_MAX + 4}
            pathLength={limit}
            stroke-dasharray={`${Math.min(phi, limit)} ${limit}`}
          />
          <g class="belief-cause" transform={place(-77)}>
            <text y="-9">{cause}</text>
            <text y="9">{more}</text>
          </g>
        </>
      )}
    </g>
  );
}

function verdictOf(up: number | undefined): keyof typeof ANSWERS {
  if (up === NO_BELIEF) return "unknown";
  return up === 1 ? "up" : "down";
}

/** Returns the two lines of text that give the reason for a node's belief. */
function causeLinesOf({ verdict, phi }: Belief, limit: number): [string, string] {
  if (phi >= limit) return ["silent", `phi > ${limit}`];
  // A node also marks a peer as down when its calls to it fail, however low phi is.
  if (verdict === "down") return ["call", "failed"];
  return ["phi", phi.toFixed(1)];
}
