/** Arithmetic on latency specs. */
import { distributionOf } from "../../lib/random/distribution.ts";
import {
  type Legs,
  MESSAGE_LEGS,
  parseDistribution,
  type Shape,
} from "../../lib/random/latency.ts";

export function shapeOf(spec: string): Shape {
  return parseDistribution(spec).shape;
}

/** Returns the shortest delay that the distribution can produce. */
export function minMs(shape: Shape): number {
  switch (shape.kind) {
    case "constant":
      return shape.ms;
    case "uniform":
      return shape.low;
    case "pareto":
      return shape.xm;
    case "mix":
      return Math.min(...shape.terms.map((term) => minMs(term.shape)));
    default:
      return 0;
  }
}

export function doubled(spec: string): string {
  return distributionOf(doubledShape(shapeOf(spec))).spec;
}

export function doubledLegs(legs: Legs): string {
  return [
    ...legs.isForAll ? ["all=0"] : [],
    ...MESSAGE_LEGS.map((leg) => `${leg}=${doubled(legs[leg].spec)}`),
    `remote=${2 * legs.remoteMs}`,
    ...legs.far ? [`far=${doubledLegs(legs.far).replace("all=0;", "")}`] : [],
  ].join(";");
}

function doubledShape(shape: Shape): Shape {
  switch (shape.kind) {
    case "constant":
      return { ...shape, ms: 2 * shape.ms };
    case "uniform":
      return { ...shape, low: 2 * shape.low, high: 2 * shape.high };
    case "normal":
      return { ...shape, mean: 2 * shape.mean, sd: 2 * shape.sd };
    case "exp":
      return { ...shape, rate: shape.rate / 2 };
    case "pareto":
      return { ...shape, xm: 2 * shape.xm };
    case "mix": {
      const terms = shape.terms.map((term) => ({ ...term, shape: doubledShape(term.shape) }));
      return { ...shape, terms };
    }
    case "empirical":
      throw new Error("A spec cannot give measured latencies");
  }
}

/** Returns the spec of a think time whose mean is `ms` longer than that of `spec`. */
export function longer(spec: string, ms: number): string {
  const shape = shapeOf(spec);
  if (shape.kind === "constant") return `${shape.ms + ms}`;
  if (shape.kind === "uniform") return `uniform(${shape.low + ms},${shape.high + ms})`;
  if (shape.kind === "exp") return `exp(${1 / (1 / shape.rate + ms)})`;
  throw new Error(`A pause must be constant, uniform or exponential: it is ${spec}`);
}
