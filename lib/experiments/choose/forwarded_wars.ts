/**
 * The WARS model (`wars/wars.ts`) on the paths of this store. A client asks any running node. One that
 * does not own the key forwards the request to the first running owner, and the coordinator's own copy
 * takes no message. After a failure, sloppy quorums ask stand-ins in place of the lost owners.
 */
import { below, pick } from "../../dynamo/types/random.ts";
import { legDelayMs, type Legs, type MessageLeg } from "../../random/latency.ts";
import { SeededRandom } from "../../random/seeded.ts";
import type { Quorum } from "../wars/wars.ts";
import { type Failure, isLost } from "./question.ts";
import { latencyOfSamples } from "./intervals.ts";

export const TRIALS = 20_000;
/** More than the rounding of a sum of delays. */
const TIE_MS = 1e-6;

/** A cluster in which each key has a running owner. */
export interface Situation {
  readonly nodes: number;
  readonly zones: number;
  readonly n: number;
  readonly sloppy: boolean;
  readonly failure: Failure;
}

export interface Prediction {
  readonly getMeanMs: number;
  readonly getP99Ms: number;
  readonly putMeanMs: number;
  readonly putP99Ms: number;
  /** The share of gets that see a put if they begin at its acknowledgement. */
  readonly fresh: number;
}

/** One replica's part in a request. Times count from the request's start at the client's node. */
interface Trip {
  readonly node: number;
  readonly arrivesMs: number;
  /** When the client's node would have its answer, if this replica's completed the quorum. */
  readonly endsMs: number;
}

/** Draws a put and a get of a key many times, and then predicts any quorum that enough nodes serve. */
export function predictor(legs: Legs, situation: Situation): (quorum: Quorum) => Prediction {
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
  const figuresOf = (ms: number[]) => latencyOfSamples(ms).map(({ measured }) => measured);
  const [ofGets, ofPuts] = [gets.map(figuresOf), puts.map(figuresOf)];
  return ({ r, w }) => {
    const [getMeanMs = NaN, getP99Ms = NaN] = ofGets[r - 1] ?? [];
    const [putMeanMs = NaN, putP99Ms = NaN] = ofPuts[w - 1] ?? [];
    return {
      getMeanMs,
      getP99Ms,
      putMeanMs,
      putP99Ms,
      fresh: (fresh[(r - 1) * n + w - 1] as number) / TRIALS,
    };
  };
}

interface Replicas {
  /** The running owners, in the order of the preference list. */
  readonly owners: readonly number[];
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
    return { owners, all };
  }

  /** The trips of one request, in the order of their answers. */
  trips({ owners, all }: Replicas, there: MessageLeg, back: MessageLeg): Trip[] {
    const asked = pick(this.random, this.running);
    const coordinator = owners.includes(asked) ? asked : owners[0] as number;
    const forwardMs = this.delayMs("other", asked, coordinator);
    const returnMs = this.delayMs("other", coordinator, asked);
    return all.map((node) => {
      const arrivesMs = forwardMs + this.delayMs(there, coordinator, node);
      const endsMs = arrivesMs + this.delayMs(back, node, coordinator) + returnMs;
      return { node, arrivesMs, endsMs };
    }).sort((a, b) => a.endsMs - b.endsMs);
  }

  private delayMs(leg: MessageLeg, from: number, to: number): number {
    const { zones } = this.situation;
    const isNear = zones > 1 && from % zones === to % zones;
    return from === to ? 0 : legDelayMs(this.legs, leg, this.random, isNear);
  }
}
