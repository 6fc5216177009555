/**
 * The settings of a load test, as plain data. The command line, the API and the report all use this
 * form, so that a run can be repeated from its report.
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
  /** The name of one of the {@link WORKLOADS}. */
  readonly workload: string;
  /** The rate of Poisson arrivals in an open loop, or null for a closed loop. */
  readonly ratePerSecond: number | null;
  /**
   * A load curve, in the syntax of `parseCurve`, that varies the rate of an open loop.
   * `ratePerSecond` is then the peak.
   */
  readonly curve?: string;
  /**
   * In a closed loop, the number of clients. In an open loop, the most operations that may be in
   * flight at once.
   */
  readonly clients: number;
  /**
   * The load ends after `seconds` or after `operations`, whichever comes first. Null means no such
   * limit.
   */
  readonly seconds: number | null;
  readonly operations: number | null;
  /**
   * The time at the start in which the load grows from nothing to its full size. It is not
   * measured.
   */
  readonly rampUpSeconds: number;
  readonly pattern: KeyPattern;
  readonly keys: number;
  readonly valueBytes: number;
  /** True if every key is written once beforehand, so that gets find a value. */
  readonly fill: boolean;
  /** The seed from which operations and keys are drawn. The same seed repeats the same choices. */
  readonly seed: string;
}

/** The number of concurrent clients that write every key before anything is measured. */
export const FILLERS = 32;

/** Returns the options of the load that is measured. */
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

/** Returns the options of the load that writes every key once, before the measurement. */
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

/**
 * Describes the settings in one line for a person: the workload, how operations arrive, the keys
 * and the size of values.
 */
export function describeSettings(settings: LoadSettings): string {
  const { ratePerSecond, clients, keys, pattern, valueBytes, rampUpSeconds } = settings;
  const { name, about } = workloadNamed(settings.workload);
  const arrivals = ratePerSecond === null
    ? `${plural(clients, "client")} in a closed loop`
    : `${ratePerSecond.toLocaleString("en")} operations a second in an open loop`;
  const curve = settings.curve === undefined ? "" : `, at the peak of ${curveName(settings.curve)}`;
  const rampUp = rampUpSeconds === 0 ? "" : ` after a ramp-up of ${rampUpSeconds} s`;
  const workload = YCSB.some((mix) => mix.name === name) ? `YCSB ${name}, ${about}` : about;
  const comma = curve !== "" && rampUp !== "" ? "," : "";
  return [
    workload,
    `${arrivals}${curve}${comma}${rampUp}`,
    `${plural(keys, "key")}, ${pattern}`,
    `values of ${plural(valueBytes, "byte")}`,
  ].join("; ");
}

/**
 * Returns a short name for a load curve: its spec if it is a named shape, or else its number of
 * points, because a list of points is too long for a sentence.
 */
export function curveName(curve: string): string {
  return /^\s*[a-z]/.test(curve)
    ? `the curve ${curve}`
    : `a curve of ${curve.split(",").length} points`;
}

/**
 * Returns the command that runs the same load test on the store at `url`. `more` holds further
 * arguments.
 */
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
