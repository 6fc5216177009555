/**
 * Extends the WARS model (`wars/wars.ts`) to the path that a request takes in this store. A node
 * that does not own the key forwards the request to the first running owner, and the coordinator's
 * own copy needs no message. After a failure, sloppy quorums ask stand-ins in place of the lost
 * owners. Each step of a request waits in its node's queue.
 */
import { below, pick } from "../dynamo/types/random.ts";
import { legDelayMs, type Legs, type MessageLeg } from "../random/latency.ts";
import { SeededRandom } from "../random/seeded.ts";
import type { Quorum } from "../wars/wars.ts";
import { type Failure, isLost, type Question } from "./question.ts";
import { type Estimate, latencyOfSamples, shareOf, Z_999 } from "../stats/intervals.ts";

export const TRIALS = 20_000;
/**
 * Two times that differ by less than this count as a tie. It exceeds the floating-point error of a
 * sum of delays.
 */
const TIE_MS = 1e-6;
/**
 * The highest utilisation that is modelled. An overloaded node has no steady queue, so its wait is
 * taken to be that at this utilisation.
 */
const UTILISATION_MAX = 0.99;
/** A step's wait at an idle node, in units of one step's time. It is fitted to the simulator. */
const OWN_STEP = 0.5;
/** The further wait for each request ahead in the queue, in the same units, and fitted as well. */
const STEP_AHEAD = 0.8;

/** The cluster and the failure to predict for. Every key must still have a running owner. */
export interface Situation {
  readonly nodes: number;
  readonly zones: number;
  readonly n: number;
  readonly sloppy: boolean;
  readonly failure: Failure;
  readonly routing?: Question["routing"];
  /**
   * The time that a node needs for one step, and the share of time that it is busy. If absent,
   * steps take no time.
   */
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

/**
 * One replica's part in a request. Its times count from the moment when the request reaches the
 * node that the client asks.
 */
interface Trip {
  readonly node: number;
  readonly arrivesMs: number;
  /**
   * The time at which the client would get its answer if this replica's reply completed the quorum.
   */
  readonly endsMs: number;
}

/**
 * Simulates a put and a get of a key in many trials, and returns a function that predicts latency
 * and freshness from them. It accepts any R and W for which enough nodes are running.
 */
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
    const written = paths.trips(replicas, "W", "A");
    const read = paths.trips(replicas, "R", "S");
    written.forEach(({ endsMs }, w) => puts[w]?.push(endsMs));
    // `neededMs` is how long after the put's start a get must begin, so that one of its first R
    // replicas has the put.
    let neededMs = Infinity;
    // A read that reaches a replica together with the write misses it, unless that replica has
    // already acknowledged the write. `firstAck` is the earliest acknowledgement among the read's
    // first R replicas.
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
  const [ofGets, ofPuts] = [gets, puts].map((all) => all.map((ms) => latencyOfSamples(ms, Z_999)));
  return ({ r, w }) => {
    const [getMeanMs, getP99Ms] = ofGets?.[r - 1] as [Estimate, Estimate];
    const [putMeanMs, putP99Ms] = ofPuts?.[w - 1] as [Estimate, Estimate];
    const seen = shareOf(fresh[(r - 1) * n + w - 1] as number, TRIALS, Z_999);
    return { getMeanMs, getP99Ms, putMeanMs, putP99Ms, fresh: seen };
  };
}

interface Replicas {
  /** The key's owners that are running, in the order of the preference list. */
  readonly owners: readonly number[];
  /** The share of the key's N owners that are running. */
  readonly left: number;
  /** The nodes that a request goes to: the running owners, followed by any stand-ins. */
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

  /**
   * Draws the replicas of a random key. The ring is modelled as a random order of the nodes. Owners
   * are taken from each zone in turn, while stand-ins ignore zones.
   */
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

  /** Draws the trip to each replica of one request, sorted by the time of their answers. */
  trips({ owners, left, all }: Replicas, there: "W" | "R", back: MessageLeg): Trip[] {
    const { random, running, situation: { routing } } = this;
    const asked = pick(random, routing === "owners" && random.float() < left ? owners : running);
    const coordinator = owners.includes(asked) ? asked : owners[0] as number;
    const forwardMs = this.delayMs("other", asked, coordinator);
    const returnMs = this.delayMs("other", coordinator, asked);
    const atAsked = asked === coordinator ? 0 : this.waitMs();
    const atCoordinator = this.waitMs();
    // A replica takes one step to accept a request, one to load the record, and for a put one to
    // store it. The coordinator sends a put on after its load, and a get at once.
    const steps = there === "W" ? 3 : 2;
    const stepsToSend = steps - 1;
    const sentMs = atAsked + forwardMs + stepsToSend * atCoordinator;
    return all.map((node) => {
      const waitMs = node === coordinator ? 0 : this.waitMs();
      const arrivesMs = sentMs + this.delayMs(there, coordinator, node) + waitMs;
      const doneMs = arrivesMs + (steps - 1) * waitMs + this.delayMs(back, node, coordinator);
      return { node, arrivesMs, endsMs: doneMs + atCoordinator + returnMs + atAsked };
    }).sort((a, b) => a.endsMs - b.endsMs);
  }

  /**
   * Draws the time that each of a request's steps waits at one node. The steps follow each other
   * closely, and so find the same queue. The queue's length is geometric, as at any server that
   * takes its jobs in turns.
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
