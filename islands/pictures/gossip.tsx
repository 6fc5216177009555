/** The stage with its gossip, and what each node believes of one of them (section 4.8). */
import { useMemo } from "preact/hooks";
import {
  at,
  CENTRE,
  type Layout,
  NODE_RADIUS_MAX,
  RING_RADIUS,
} from "../../components/stage/layout.ts";
import type { NodeActs } from "../../components/stage/node_acts.ts";
import type { SceneNode } from "../../components/stage/scene.ts";
import { Stage } from "../../components/stage/stage.tsx";
import { type Frame, NO_BELIEF } from "../../lib/simulation/time_machine/frame.ts";
import { Scenes } from "../time_machine/scene.ts";
import type { Instant } from "./parts.tsx";

const ANSWERS = { up: "yes", down: "no", unknown: "?" } as const;

interface Belief {
  readonly id: string;
  /** Null for the subject itself. It is unknown to a node that does not count it as a member. */
  readonly verdict: keyof typeof ANSWERS | null;
  /** The subject's newest heartbeat that it has heard, and whether no node knows a newer one. */
  readonly heartbeat: number;
  readonly isLatest: boolean;
  /** NaN without gossip. */
  readonly phi: number;
}

/** What each running node believes of the subject. */
export function beliefsOf({ nodes }: Frame, subject: string): Belief[] {
  const of = nodes.findIndex(({ id }) => id === subject);
  const heard = nodes.map(({ beliefs }) => beliefs.heartbeat[of] ?? 0);
  // A node counts anew after a restart, so its own heartbeat need not be the highest.
  const latest = heard[of] || Math.max(1, ...heard);
  return nodes.filter(({ state }) => state === "up").map((
    { id, beliefs: { up, phi, heartbeat } },
  ) => ({
    id,
    verdict: id === subject
      ? null
      : up[of] === NO_BELIEF
      ? "unknown"
      : up[of] === 1
      ? "up"
      : "down",
    heartbeat: heartbeat[of] ?? 0,
    isLatest: heartbeat[of] === latest,
    phi: phi[of] ?? NaN,
  }));
}

interface GossipProps extends Omit<Instant, "item"> {
  /** The key by which the nodes are seated. */
  readonly item: string | null;
  readonly subject: string;
  readonly onSubject: (id: string) => void;
  readonly acts: NodeActs | undefined;
}

export function Gossip({ run, frame, item, subject, onSubject, acts }: GossipProps) {
  const scene = useMemo(() => new Scenes(run, item), [run, item]).sceneOf(frame, frame.at);
  const beliefs = beliefsOf(frame, subject);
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
      ...heartbeat > 0 && { word: `beat ${heartbeat}` },
    };
  });
  const flights = scene.flights.filter(({ kind }) => kind === "gossip");
  const layer = (layout: Layout) => (
    <>
      <text class="belief-question" x={CENTRE} y={CENTRE}>Is {subject} up?</text>
      {beliefs.map((belief) => (
        <Opinion key={belief.id} {...belief} layout={layout} limit={phiThreshold} />
      ))}
    </>
  );
  return (
    <div class="picture-gossip">
      <Stage
        scene={{ ...scene, key: null, clients: [], quorums: [], nodes, flights }}
        acts={acts}
        onSelect={onSubject}
        hasMenu={(id) => (acts?.offered(id).length ?? 0) > 0}
        layer={layer}
      />
      <p class="small">
        Beat: the last heartbeat heard of{" "}
        {subject}; the newest is shaded. Red arc: the suspicion, phi, which grows without news.
      </p>
    </div>
  );
}

/** A node's answer outside the ring, its suspicion around its disc, and the evidence inside the ring. */
function Opinion(props: Belief & { readonly layout: Layout; readonly limit: number }) {
  const { id, verdict, isLatest, phi, layout, limit } = props;
  const scale = layout.scaleOf(id);
  const place = (outwards: number) => {
    const { x, y } = at(layout.turnOf(id), RING_RADIUS + outwards * scale);
    return `translate(${x} ${y}) scale(${scale})`;
  };
  // A node also gives up on a peer when its own calls fail, however low its suspicion is.
  const [cause, more] = phi >= limit
    ? ["silent", `phi > ${limit}`]
    : verdict === "down"
    ? ["call", "failed"]
    : ["phi", phi.toFixed(1)];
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
