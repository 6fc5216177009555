/**
 * Computes how much of its capacity for requests and for keys each node uses, and how busy that
 * keeps the node.
 */
import type { Failure, Question } from "./question.ts";

/**
 * The largest share of a node's capacity that may be used after the failure. Up to this share, the
 * cluster can recover from an overload.
 */
export const LOAD_MAX = 0.7;
/**
 * The largest share of its rate that the busiest node may use after a lost node is removed. It is
 * higher than `LOAD_MAX`, because that state lasts only until the node is replaced.
 */
export const REMOVED_LOAD_MAX = 0.9;
/** The N of the cluster on which users measure a node's rate. */
export const COPIES_MEASURED = 3;
/** The steps a second that an idle node takes: for its timers, and for gossip if it has a peer. */
const IDLE_STEPS_PER_SECOND = { timers: 2, gossip: 5 };
/**
 * The measured number of steps that the timers of one request cost. A saturated node needs fewer,
 * because it handles many timers in one step.
 */
const TIMER_STEPS = { saturated: 0.2, usual: 1.2 };

interface Size {
  readonly nodes: number;
  readonly n: number;
}

interface Load {
  readonly requests: number;
  readonly keys: number;
}

export function lostNodes(nodes: number, failure: Failure, zones: number): number {
  return { none: 0, node: 1, zone: nodes / zones }[failure];
}

/**
 * Returns the shares of a node's request rate and of its key capacity that are in use, if the nodes
 * that survive the failure share the load evenly.
 */
export function loadOf({ nodes, n }: Size, failure: Failure, question: Question): Load {
  const { zones, rate, nodeRate, keys, nodeKeys } = question;
  const left = nodes - lostNodes(nodes, failure, zones);
  // More copies than were measured cost proportionally more. Fewer are cheaper, but by how much is
  // not known, so they get no discount.
  const cost = Math.max(1, n / COPIES_MEASURED);
  return { requests: rate * cost / nodeRate / left, keys: keys * Math.min(1, n / left) / nodeKeys };
}

/**
 * Returns the load, as `loadOf` does, of the other nodes in the zone of a removed node. Each zone
 * keeps its copies of every key, so those nodes take over all the removed node's work. Returns null
 * if that is no more than an even share, or if the zone has no other node.
 */
export function loadAfterRemoval(size: Size, question: Question): Load | null {
  const { nodes, n } = size;
  const { zones } = question;
  const mates = nodes / zones - 1;
  const left = nodes - 1;
  const share = Math.min(1, Math.floor(n / zones) / mates + n % zones / left);
  const skew = share / Math.min(1, n / left);
  if (mates === 0 || !(skew > 1 + 1e-9)) return null;
  const { requests, keys } = loadOf(size, "node", question);
  return { requests: skew * requests, keys: skew * keys };
}

/**
 * Returns true if the nodes stay within their load limits after this failure, and after each milder
 * one.
 */
export function hasHeadroom(size: Size, failure: Failure, question: Question): boolean {
  const { requests, keys } = loadOf(size, failure, question);
  const removed = failure === "none" ? null : loadAfterRemoval(size, question);
  return Math.max(requests, keys, removed?.keys ?? 0) <= LOAD_MAX + 1e-9 &&
    (removed?.requests ?? 0) <= REMOVED_LOAD_MAX + 1e-9;
}

/**
 * Returns the steps that all nodes together take for one request. Each of the `copies` replicas
 * accepts the request and loads the record, and for a put it also stores it. The coordinator also
 * handles the other replicas' answers. `puts` is the share of puts.
 */
function stepsOf(copies: number, puts: number): number {
  return copies * (3 + puts) - 1;
}

/**
 * Returns the rate of requests that saturates a cluster whose nodes each take `stepsPerSecond`, if
 * they share the load evenly.
 */
export function requestsPerSecondOf(
  stepsPerSecond: number,
  { nodes, n }: Size,
  { puts, routing }: Pick<Question, "puts" | "routing">,
): number {
  const copies = Math.min(n, nodes);
  const forwarded = routing === "any" ? 1 - copies / nodes : 0;
  return nodes * stepsPerSecond / (stepsOf(copies, puts) + 2 * forwarded + TIMER_STEPS.saturated);
}

function idleStepsOf(nodes: number): number {
  return IDLE_STEPS_PER_SECOND.timers + (nodes > 1 ? IDLE_STEPS_PER_SECOND.gossip : 0);
}

/**
 * Returns the steps a second that a simulated node needs, so that in a cluster of three with N=3 it
 * sustains the user's `nodeRate`.
 */
export function stepsPerSecondOf({ nodeRate, puts }: Question): number {
  return nodeRate * (stepsOf(COPIES_MEASURED, puts) + TIMER_STEPS.saturated) +
    idleStepsOf(COPIES_MEASURED);
}

/**
 * Returns the share of its time that a running node is busy. With sloppy quorums, stand-ins do the
 * work of the lost owners.
 */
export function utilisationOf(
  { nodes, n, sloppy }: Size & { readonly sloppy: boolean },
  failure: Failure,
  question: Question,
): number {
  const { zones, rate, puts, routing } = question;
  const left = nodes - lostNodes(nodes, failure, zones);
  const copies = sloppy ? Math.min(n, left) : n * left / nodes;
  // A client that routes to owners asks any other node if its owner is lost, so some of its
  // requests are forwarded too.
  const forwarded = (1 - n / nodes) * (routing === "any" ? 1 : 1 - left / nodes);
  const steps = stepsOf(copies, puts) + 2 * forwarded + TIMER_STEPS.usual;
  return (rate * steps / left + idleStepsOf(left)) / stepsPerSecondOf(question);
}
