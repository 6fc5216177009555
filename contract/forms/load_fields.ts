/** The fields of the form that starts a load test, and their conversion to an API request. */
import type { KeyChoice } from "../api.ts";

export interface LoadFields {
  /** The workload's name, one of {@link WORKLOAD_CHOICES}. */
  readonly workload: string;
  readonly loop: "closed" | "open";
  readonly concurrency: number;
  readonly ratePerSecond: number;
  readonly ends: "seconds" | "count";
  readonly seconds: number;
  readonly count: number;
  readonly rampUpSeconds: number;
  /** How keys are chosen. Empty means the workload's own distribution. */
  readonly keys: KeyChoice | "";
  readonly keyCount: number;
  readonly valueBytes: number;
  readonly to: string;
  /** The R and W of the load's requests. Empty means the cluster's default. */
  readonly r: string;
  readonly w: string;
  /** The limits to check, such as `p99<50ms`, separated by commas. */
  readonly thresholds: string;
  readonly name: string;
}

export const LOAD_DEFAULTS: LoadFields = {
  workload: "A",
  loop: "closed",
  concurrency: 10,
  ratePerSecond: 200,
  ends: "seconds",
  seconds: 30,
  count: 1_000,
  rampUpSeconds: 0,
  keys: "",
  keyCount: 500,
  valueBytes: 100,
  to: "any",
  r: "",
  w: "",
  thresholds: "",
  name: "",
};

/** Returns the body of `POST /api/clusters/{id}/load`. */
export function loadBody(fields: LoadFields): Readonly<Record<string, unknown>> {
  const { workload, loop, ends, name, keys, r, w, rampUpSeconds, keyCount, valueBytes, to } =
    fields;
  const thresholds = fields.thresholds.split(",").map((text) => text.trim()).filter(Boolean);
  return {
    workload,
    [ends]: fields[ends],
    ...(loop === "closed"
      ? { concurrency: fields.concurrency }
      : { ratePerSecond: fields.ratePerSecond }),
    rampUpSeconds,
    keyCount,
    valueBytes,
    to,
    ...(keys === "" ? {} : { keys }),
    ...(r === "" ? {} : { r: Number(r) }),
    ...(w === "" ? {} : { w: Number(w) }),
    ...(thresholds.length === 0 ? {} : { thresholds }),
    ...(name.trim() === "" ? {} : { name: name.trim() }),
  };
}
