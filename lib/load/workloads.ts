/** The workloads that a load test offers: the mixes of YCSB, only puts, or only gets. */
import { type Mix, type NamedMix, type Operation, YCSB } from "../experiments/workload/mixes.ts";

export const WORKLOADS: readonly NamedMix[] = [
  ...YCSB,
  { name: "puts", about: "puts only", mix: only("put"), keys: "uniform" },
  { name: "gets", about: "gets only", mix: only("get"), keys: "uniform" },
];

export function only(operation: Operation): Mix {
  return [{ operation, share: 1 }];
}

/**
 * Returns the workload with this name, in upper or lower case. Throws a {@link RangeError} that
 * lists the valid names.
 */
export function workloadNamed(name: string): NamedMix {
  const found = WORKLOADS.find((each) => each.name.toLowerCase() === name.toLowerCase());
  if (found !== undefined) return found;
  const names = WORKLOADS.map((workload) => workload.name).join(", ");
  const why = name.toUpperCase() === "E" ? ", which scans, and hashed keys have no order" : "";
  throw new RangeError(`workload must be one of ${names}: it is '${name}'${why}`);
}
