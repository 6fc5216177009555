/**
 * Builds the stage's scene for a real cluster. The page cannot look inside the nodes, so it draws
 * only the copies that one request has found or stored.
 */
import type { ReplicaTiming, RequestTiming } from "../../components/plots/request_timing.ts";
import type { KeyOnRing, RingNode } from "../../components/ring/ring_geometry.ts";
import { type HeldHints, hintLabel, isDown } from "../../components/ring/ring_words.ts";
import { includedIn } from "../../components/stage/clocks.ts";
import { quorumAt } from "../../components/stage/quorum.ts";
import { type Copy, type Scene, UNKNOWN_CHIP } from "../../components/stage/scene.ts";
import type { Seats } from "../../components/stage/seats.ts";
import type { FaultOrder } from "../../contract/api.ts";
import { shortFault } from "../../contract/cluster/fault_words.ts";
import { isSplit, sidesOf } from "../../contract/cluster/splits.ts";
import { stateWord } from "../../contract/cluster/state_word.ts";
import type { Dot } from "../../lib/dynamo/versions/clock.ts";
import { hasSeen, sameDot } from "../../lib/dynamo/versions/versions.ts";
import type { DrawnVersion } from "../pictures/version_graph.tsx";

const UNKNOWN = { ...UNKNOWN_CHIP, text: "not read here", clock: "" };

export interface ShownRequest {
  readonly timing: RequestTiming;
  readonly atMs: number;
  /**
   * The versions of the request's key that the page knows. For a write, `written` is the one that
   * it created.
   */
  readonly versions: readonly DrawnVersion[];
  readonly written: DrawnVersion | undefined;
}

interface LiveState {
  readonly nodes: readonly RingNode[];
  readonly seats: Seats;
  readonly place: KeyOnRing | null;
  readonly hints: HeldHints;
  readonly faults: readonly FaultOrder[];
  readonly request: ShownRequest | null;
}

/** Returns the scene without messages in flight, which the caller adds for each frame. */
export function liveScene({ nodes, seats, place, hints, faults, request }: LiveState): Scene {
  const list = place?.preferenceList ?? [];
  const replicaTimings = request?.timing.replicaTimings ?? [];
  return {
    key: place?.key ?? null,
    walk: list.map(({ id }) => id),
    keyTurn: null,
    seats,
    nodes: nodes.map((node) => {
      const { id, state } = node;
      const replica = replicaTimings.find((each) => each.node === id);
      const isOwner = list.some((each) => each.id === id && each.primary);
      const otherRole = replica === undefined ? null : "stand-in";
      const label = hintLabel(hints, id);
      const injected = faults.filter((each) => each.node === id && !isSplit(each)).map(shortFault);
      return {
        id,
        state: state === "elsewhere" ? state : stateWord(state),
        isRunning: !isDown(node),
        role: isOwner ? "owner" : otherRole,
        copy: request !== null && replica !== undefined ? copyOf(replica, request) : null,
        hintsFor: hints.filter(({ holder }) => holder === id).map(({ target }) => target),
        faults: injected,
        notes: [...label === null ? [] : [`keeps ${label}`], ...injected],
        isMarked: false,
      };
    }),
    clients: ["clients"],
    sides: sidesOf(faults, nodes.map(({ id }) => id)),
    quorums: request === null || request.atMs < 0 ? [] : [quorumOf(request)],
    flights: [],
  };
}

function quorumOf(request: ShownRequest) {
  const { method, coordinator, needed, outcome, servedMs, replicaTimings } = request.timing;
  const answered = replicaTimings.filter((replica) => replica.outcome === "answered");
  const arrivals = answered.map((replica) => ({
    node: replica.node,
    isOwner: replica.primary,
    at: replica.toMs ?? Infinity,
    isLate: (replica.toMs ?? Infinity) > servedMs,
    chips: chipsOf(replica, request),
  }));
  const kind = method === "get" ? "R" : "W";
  const isServed = outcome === "ok" || outcome === "absent";
  const progress = { coordinator, client: 0, needed, isServed, endedAt: servedMs, arrivals };
  return quorumAt({ kind, ...progress }, request.atMs);
}

function copyOf(replica: ReplicaTiming, request: ShownRequest): Copy | null {
  const { timing: { replicaTimings }, atMs, versions } = request;
  const hasAnswered = ({ outcome, toMs }: ReplicaTiming) =>
    outcome === "answered" && (toMs ?? Infinity) <= atMs;
  const own = replica.dots ?? [];
  if (!hasAnswered(replica) || (!replica.primary && replica.dots?.length === 0)) return null;
  const includes = (dots: readonly Dot[], dot: Dot) =>
    dots.some((each) => sameDot(each, dot)) ||
    versions.some(({ version }) =>
      dots.some((one) => sameDot(one, version.dot)) && hasSeen(includedIn(version), dot)
    );
  const isAhead = ({ dots = [] }: ReplicaTiming) =>
    own.every((dot) => includes(dots, dot)) && dots.some((dot) => !includes(own, dot));
  return {
    versions: chipsOf(replica, request),
    isStale: replica.primary && replicaTimings.filter(hasAnswered).some(isAhead),
    isUnreadable: false,
    hintFor: [],
  };
}

function chipsOf({ dots }: ReplicaTiming, request: ShownRequest): Copy["versions"] {
  const { versions, written } = request;
  const known = dots?.map((dot) => versions.find(({ version }) => sameDot(version.dot, dot)));
  return (known ?? [written]).map((each) => each ? { ...each.chip, clock: each.clock } : UNKNOWN);
}
