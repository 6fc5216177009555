/**
 * The WARS model (`wars/wars.ts`) on the paths of this store. A node that does not own the key forwards
 * the request to the first running owner, and the coordinator's own copy takes no message. After a
 * failure, sloppy quorums ask stand-ins in place of the lost owners. Each step waits in its node's queue.
 */
import { below, pick } from "../dynamo/types/random.ts";
import { legDelayMs, type Legs, type MessageLeg } from "../random/latency.ts";
import { SeededRandom } from "../random/seeded.ts";
import type { Quorum } from "../wars/wars.ts";
import { type Failure, isLost, type Question } from "./question.ts";
import { type Estimate, latencyOfSamples, shareOf, SURE } from "../stats/intervals.ts";

export const TRIALS = 20_000;
/** More than the rounding of a sum of delays. */
const TIE_MS = 1e-6;
/** An overloaded node has no steady queue. Its wait is taken to be that of this load. */
const UTILISATION_MAX = 0.99;
/** What a step waits at an idle node, and for each request ahead of it, in steps. Fitted to the simulator. */
const [OWN_STEP, STEP_AHEAD] = [0.5, 0.8];

/** A cluster in which each key has a running owner. */
export interface Situation {
  readonly nodes: number;
  readonly zones: number;
  readonly n: number;
  readonly sloppy: boolean;
  readonly failure: Failure;
  readonly routing?: Question["routing"];
  /** Without it, steps take no time. */
  readonly queue?: { readonly stepMs: number; readonly utilisation: number };
}

export interface Prediction<Figure = number> {
  readonly getMeanMs: Figure;
  readonly getP99Ms: Figure;
  readonly putMeanMs: Figure;
  readonly putP99Ms: Figure;
  /** The share of gets that see a put if they begin at its acknowledgement. */
  readonly fresh: Figure;
}

/** One replica's part in a request. Times count from the request's start at the client's node. */
interface Trip {
  readonly node: number;
  readonly arrivesMs: number;
  /** When the client's node would have its answer, if this replica's completed the quorum. */
  readonly endsMs: number;
}

/** Draws a put and a get of a key many times, and then predicts any quorum that enough nodes serve. */
export function predictor(
  legs: Legs,
  situation: Situation,
): (quorum: Quorum) => Prediction<Estimate> {
  const { n } = situation;
  const paths = new Paths(legs, situation);
  const gets = Array.from({ length: n }, (): number[] => []);
  const puts = Array.from({ length: n }, (): number[] => []);
  const fresh = new Uint32Array(n * n);
  for (let trial = 0; trial < TRIALS; trial++) {
    const replicas = paths.replicasOfKey();
    const [written, read] = [paths.trips(replicas, "W", "A"), paths.trips(replicas, "R", "S")];
    written.forEach(({ endsMs }, w) => puts[w]?.push(endsMs));
    // How long after the put's start a get must begin so that one of its first R replicas has the put.
    let neededMs = Infinity;
    // A read that arrives together with the write misses it, unless that replica has acknowledged it.
    let firstAck = n;
    read.forEach(({ node, arrivesMs, endsMs }, r) => {
      gets[r]?.push(endsMs);
      const ack = written.findIndex((trip) => trip.node === node);
      firstAck = Math.min(firstAck, ack);
      neededMs = Math.min(neededMs, (written[ack] as Trip).arrivesMs - arrivesMs);
      written.forEach(({ endsMs }, w) => {
        if (w >= firstAck || endsMs > neededMs + TIE_MS) (fresh[r * n + w] as number)++;
      });
    });
  }
  const [ofGets, ofPuts] = [gets, puts].map((all) => all.map((ms) => latencyOfSamples(ms, SURE)));
  return ({ r, w }) => {
    const [getMeanMs, getP99Ms] = ofGets?.[r - 1] as [Estimate, Estimate];
    const [putMeanMs, putP99Ms] = ofPuts?.[w - 1] as [Estimate, Estimate];
    const seen = shareOf(fresh[(r - 1) * n + w - 1] as number, TRIALS, SURE);
    return { getMeanMs, getP99Ms, putMeanMs, putP99Ms, fresh: seen };
  };
}

interface Replicas {
  /** The running owners, in the order of the preference list. */
  readonly owners: readonly number[];
  /** The share of all owners that they are. */
  readonly left: number;
  /** With the stand-ins. */
  readonly all: readonly number[];
}

class Paths {
  private readonly random = SeededRandom.from("choose");
  private readonly running: readonly number[];

  constructor(private readonly legs: Legs, private readonly situation: Situation) {
    const { nodes, failure, zones } = situation;
    this.running = Array.from({ length: nodes }, (_, node) => node)
      .filter((node) => !isLost(node, failure, zones));
  }

  /** The ring is a random order of the nodes. Owners fill the zones in rounds; stand-ins ignore zones. */
  replicasOfKey(): Replicas {
    const { random, running, situation: { nodes, n, sloppy, failure, zones } } = this;
    const walk: number[] = [];
    const firstThat = (fits: (node: number) => boolean): number => {
      while (!walk.some(fits)) walk.push(below(random, nodes));
      return walk.find(fits) as number;
    };
    const placed: number[] = [];
    while (placed.length < n) {
      const round = placed.slice(placed.length - placed.length % zones).map((node) => node % zones);
      placed.push(firstThat((node) => !placed.includes(node) && !round.includes(node % zones)));
    }
    const owners = placed.filter((node) => !isLost(node, failure, zones));
    const all = [...owners];
    while (sloppy && all.length < Math.min(n, running.length)) {
      all.push(firstThat((node) => !all.includes(node) && !isLost(node, failure, zones)));
    }
    return { owners, left: owners.length / n, all };
  }

  /** The trips of one request, in the order of their answers. */
  trips({ owners, left, all }: Replicas, there: "W" | "R", back: MessageLeg): Trip[] {
    const { random, running, situation: { routing } } = this;
    const asked = pick(random, routing === "owners" && random.float() < left ? owners : running);
    const coordinator = owners.includes(asked) ? asked : owners[0] as number;
    const forwardMs = this.delayMs("other", asked, coordinator);
    const returnMs = this.delayMs("other", coordinator, asked);
    const [atAsked, atCoordinator] = [asked === coordinator ? 0 : this.waitMs(), this.waitMs()];
    // A replica takes the request, loads, and for a put stores. A put is sent once it is loaded.
    const [steps, stepsToSend] = there === "W" ? [3, 2] : [2, 1];
    const sentMs = atAsked + forwardMs + stepsToSend * atCoordinator;
    return all.map((node) => {
      const waitMs = node === coordinator ? 0 : this.waitMs();
      const arrivesMs = sentMs + this.delayMs(there, coordinator, node) + waitMs;
      const doneMs = arrivesMs + (steps - 1) * waitMs + this.delayMs(back, node, coordinator);
      return { node, arrivesMs, endsMs: doneMs + atCoordinator + returnMs + atAsked };
    }).sort((a, b) => a.endsMs - b.endsMs);
  }

  /**
   * The wait of each of a request's steps at one node. They follow each other closely, and so meet the
   * same queue. Its length is geometric, as with any server that takes its jobs in turns.
   */
  private waitMs(): number {
    const { stepMs = 0, utilisation = 0 } = this.situation.queue ?? {};
    if (stepMs === 0) return 0;
    const busy = Math.min(UTILISATION_MAX, utilisation);
    const waiting = Math.floor(Math.log(1 - this.random.float()) / Math.log(busy));
    return stepMs * (OWN_STEP + STEP_AHEAD * waiting);
  }

  private delayMs(leg: MessageLeg, from: number, to: number): number {
    const { zones } = this.situation;
    const isNear = zones > 1 && from % zones === to % zones;
    return from === to ? 0 : legDelayMs(this.legs, leg, this.random, isNear);
  }
}
