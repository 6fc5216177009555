/**
 * What a load test does, as plain data: the same for the command line, the API and the report, so that
 * a run can be repeated from its report.
 */
import { parseCurve } from "../random/load_curve.ts";
import { SeededRandom } from "../random/seeded.ts";
import { commandLine, quoted } from "../text/command.ts";
import { plural } from "../text/format.ts";
import { inOrder, keyChooser, type KeyPattern } from "../random/keys.ts";
import { COUNT_MAX, type LoadOptions } from "../experiments/workload/load.ts";
import { YCSB } from "../experiments/workload/mixes.ts";
import { only, workloadNamed } from "./workloads.ts";

export interface LoadSettings {
  /** A name of {@link WORKLOADS}. */
  readonly workload: string;
  /** Open loop: Poisson arrivals at this rate. Null: a closed loop. */
  readonly ratePerSecond: number | null;
  /** Open loop: how the rate varies, for `parseCurve`. `ratePerSecond` is then the peak. */
  readonly curve?: string;
  /** Closed loop: the number of clients. Open loop: how many operations may be in flight at once. */
  readonly clients: number;
  /** The load ends after this time, after this many operations, or at whichever comes first. */
  readonly seconds: number | null;
  readonly operations: number | null;
  /** The load grows from nothing in this time, which comes first and is not measured. */
  readonly rampUpSeconds: number;
  readonly pattern: KeyPattern;
  readonly keys: number;
  readonly valueBytes: number;
  /** Whether every key is written once beforehand, so that gets find a value. */
  readonly fill: boolean;
  /** Repeats the choice of operations and keys. */
  readonly seed: string;
}

/** Clients that write every key before anything is measured. */
export const FILLERS = 32;

/** The load that is measured. */
export function measuredLoad(settings: LoadSettings): LoadOptions & { random: SeededRandom } {
  const { workload, ratePerSecond, clients, seconds, operations } = settings;
  const curve = settings.curve === undefined ? {} : { curve: parseCurve(settings.curve) };
  return {
    mix: workloadNamed(workload).mix,
    arrivals: ratePerSecond === null
      ? { kind: "closed", concurrency: clients }
      : { kind: "open", ratePerSecond, inFlightMax: clients, ...curve },
    count: operations ?? COUNT_MAX,
    ...(seconds === null ? {} : { durationMs: seconds * 1_000 }),
    rampUpMs: settings.rampUpSeconds * 1_000,
    keys: keyChooser(settings.pattern, settings.keys, { awaitsInserts: true }),
    valueBytes: settings.valueBytes,
    random: SeededRandom.from(settings.seed),
  };
}

/** The load that writes every key once. */
export function fillingLoad({ keys, valueBytes, seed }: LoadSettings) {
  return {
    mix: only("put"),
    arrivals: { kind: "closed", concurrency: Math.min(FILLERS, keys) } as const,
    count: keys,
    keys: inOrder(),
    valueBytes,
    random: SeededRandom.from(`${seed}/fill`),
  };
}

/** "B: read mostly, 1,000 keys (zipfian), values of 100 bytes" and how it arrives, for a person. */
export function describeSettings(settings: LoadSettings): string {
  const { ratePerSecond, clients, keys, pattern, valueBytes, rampUpSeconds } = settings;
  const { name, about } = workloadNamed(settings.workload);
  const arrivals = ratePerSecond === null
    ? `${plural(clients, "client")} in a closed loop`
    : `${ratePerSecond.toLocaleString("en")} operations a second in an open loop`;
  const curve = settings.curve === undefined ? "" : `, at the peak of ${curveName(settings.curve)}`;
  const rampUp = rampUpSeconds === 0 ? "" : ` after a ramp-up of ${rampUpSeconds} s`;
  const workload = YCSB.some((mix) => mix.name === name) ? `YCSB ${name}, ${about}` : about;
  return `${workload}; ${arrivals}${curve}${curve && rampUp && ","}${rampUp}; ${
    plural(keys, "key")
  }, ${pattern}; ` +
    `values of ${plural(valueBytes, "byte")}`;
}

/** A list of points is too long for a sentence. */
export function curveName(curve: string): string {
  return /^\s*[a-z]/.test(curve)
    ? `the curve ${curve}`
    : `a curve of ${curve.split(",").length} points`;
}

/** The command that runs the same load on the store at that URL. */
export function commandFor(url: string, settings: LoadSettings, more: readonly string[]): string {
  const { ratePerSecond, seconds, operations, rampUpSeconds, pattern, fill } = settings;
  const own = workloadNamed(settings.workload).keys;
  const flags: (readonly [string, string | number | null])[] = [
    ["workload", settings.workload],
    ["rate", ratePerSecond],
    ["curve", settings.curve ?? null],
    ["clients", settings.clients],
    ["seconds", seconds],
    ["operations", operations],
    ["ramp-up", rampUpSeconds === 0 ? null : rampUpSeconds],
    ["pattern", pattern === own ? null : pattern],
    ["keys", settings.keys],
    ["value-bytes", settings.valueBytes],
    ["seed", settings.seed],
  ];
  const words = flags.flatMap(([name, value]) => value === null ? [] : [`--${name}`, `${value}`]);
  const args = [url, ...words, ...(fill ? [] : ["--no-fill"]), ...more];
  return commandLine(`load ${args.map(quoted).join(" ")}`);
}
