/**
 * Multiplies latencies by a factor. Runs on real processes use this so that the machine's own
 * delays are small in comparison.
 */
import { type Distribution, distributionOf, type Shape } from "../random/distribution.ts";
import { type Legs, legsFrom, parseLegs } from "../random/latency.ts";

/**
 * Returns the legs with every latency multiplied by `factor`, including the extra delay to remote
 * replicas. The legs must have no `far` part, which the experiments' parameters refuse.
 */
export function scaledLegs(legs: Legs, factor: number): Legs {
  if (!(factor > 0)) throw new RangeError(`factor must be above 0: it is ${factor}`);
  const scaled = ({ shape }: Distribution) => distributionOf(scale(shape, factor));
  const { W, A, R, S, other } = legs;
  const made = { W: scaled(W), A: scaled(A), R: scaled(R), S: scaled(S), other: scaled(other) };
  const plain = legsFrom(made, legs.remoteMs * factor);
  return legs.isForAll ? parseLegs(`all=${plain.spec}`) : plain;
}

function scale(shape: Shape, factor: number): Shape {
  switch (shape.kind) {
    case "constant":
      return { ...shape, ms: shape.ms * factor };
    case "uniform":
      return { ...shape, low: shape.low * factor, high: shape.high * factor };
    case "normal":
      return { ...shape, mean: shape.mean * factor, sd: shape.sd * factor };
    case "exp":
      return { ...shape, rate: shape.rate / factor };
    case "pareto":
      return { ...shape, xm: shape.xm * factor };
    case "mix":
      return {
        ...shape,
        terms: shape.terms.map((term) => ({ ...term, shape: scale(term.shape, factor) })),
      };
    case "empirical":
      return { ...shape, samples: shape.samples.map((ms) => ms * factor) };
  }
}
