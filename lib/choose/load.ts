/** How much of its rate and of its keys a node uses, and how busy that makes its queue. */
import type { Failure, Question } from "./question.ts";

/** The load after the failure, as a share of what the nodes sustain. Up to it, an overload ends. */
export const LOAD_MAX = 0.7;
/** The rate of the busiest node once a lost one is removed, which lasts only until it is replaced. */
export const REMOVED_LOAD_MAX = 0.9;
/** The copies of the cluster on which a node's rate is measured. */
export const COPIES_MEASURED = 3;
/** A node's timers, and its gossip with a peer. */
const IDLE_STEPS_PER_SECOND = { timers: 2, gossip: 5 };
/** The timers of a request, as measured. A saturated node handles many of them in one step. */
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

/** The shares of their rate and of their keys that the nodes use if those that are left share evenly. */
export function loadOf({ nodes, n }: Size, failure: Failure, question: Question): Load {
  const { zones, rate, nodeRate, keys, nodeKeys } = question;
  const left = nodes - lostNodes(nodes, failure, zones);
  // Fewer copies than were measured are cheaper, but by how much is not known.
  const cost = Math.max(1, n / COPIES_MEASURED);
  return { requests: rate * cost / nodeRate / left, keys: keys * Math.min(1, n / left) / nodeKeys };
}

/**
 * The same for the other nodes of a removed node's zone. Each zone keeps its copies of every key, so they
 * take all of its work. Null if that is no more than an even share.
 */
export function loadAfterRemoval(size: Size, question: Question): Load | null {
  const { nodes, n } = size;
  const { zones } = question;
  const [mates, left] = [nodes / zones - 1, nodes - 1];
  const share = Math.min(1, Math.floor(n / zones) / mates + n % zones / left);
  const skew = share / Math.min(1, n / left);
  if (mates === 0 || !(skew > 1 + 1e-9)) return null;
  const { requests, keys } = loadOf(size, "node", question);
  return { requests: skew * requests, keys: skew * keys };
}

/** Whether the nodes keep their headroom after this failure, and after each milder one. */
export function hasHeadroom(size: Size, failure: Failure, question: Question): boolean {
  const { requests, keys } = loadOf(size, failure, question);
  const removed = failure === "none" ? null : loadAfterRemoval(size, question);
  return Math.max(requests, keys, removed?.keys ?? 0) <= LOAD_MAX + 1e-9 &&
    (removed?.requests ?? 0) <= REMOVED_LOAD_MAX + 1e-9;
}

/**
 * The steps of all nodes for one request with so many copies. Each takes the request and loads; for a put
 * it stores too. The coordinator also takes the others' answers.
 */
function stepsOf(copies: number, puts: number): number {
  return copies * (3 + puts) - 1;
}

/** The requests a second that saturate nodes of this capacity, if they share the load evenly. */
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

/** The capacity with which three simulated nodes with N=3 each sustain the node's rate. */
export function stepsPerSecondOf({ nodeRate, puts }: Question): number {
  return nodeRate * (stepsOf(COPIES_MEASURED, puts) + TIMER_STEPS.saturated) +
    idleStepsOf(COPIES_MEASURED);
}

/** The share of its time that a running node spends on steps. Stand-ins do the work of lost owners. */
export function utilisationOf(
  { nodes, n, sloppy }: Size & { readonly sloppy: boolean },
  failure: Failure,
  question: Question,
): number {
  const { zones, rate, puts, routing } = question;
  const left = nodes - lostNodes(nodes, failure, zones);
  const copies = sloppy ? Math.min(n, left) : n * left / nodes;
  // A client whose owner is lost asks any other node.
  const forwarded = (1 - n / nodes) * (routing === "any" ? 1 : 1 - left / nodes);
  const steps = stepsOf(copies, puts) + 2 * forwarded + TIMER_STEPS.usual;
  return (rate * steps / left + idleStepsOf(left)) / stepsPerSecondOf(question);
}
