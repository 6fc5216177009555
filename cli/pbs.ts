/**
 * `deno task pbs`: predicts the latency of reads and writes and the staleness of reads, for any
 * latencies and quorums, by the WARS model of "Probabilistically Bounded Staleness" (VLDB 2012).
 */
import "./refuse_old_runtime.ts";
import { Option } from "commander";
import { type Legs, parseLegs, PROFILES, SpecError } from "../lib/random/latency.ts";
import { describeSamples, type SamplesSummary } from "../lib/readers/latencies/samples.ts";
import type { SampleOptions } from "../lib/tables/measurements.ts";
import { tableLines } from "../lib/text/table.ts";
import { caveats, OWN_COORDINATOR, PATHS } from "../lib/wars/advice.ts";
import { runWarsOnWorkers, TRIALS_MAX } from "../lib/wars/pool.ts";
import {
  missedLimits,
  type QuorumFigures,
  rankQuorums,
  suggestedQuorum,
  type Target,
} from "../lib/wars/quorum_choice.ts";
import { type WarsReport, warsReport } from "../lib/wars/report.ts";
import {
  allQuorums,
  type Quorum,
  WARS_COORDINATORS,
  WARS_N_MAX,
  type WarsCoordinator,
  type WarsModel,
  type WarsTally,
} from "../lib/wars/wars.ts";
import { childUrl } from "../nodes/system/installation.ts";
import { userCommand } from "./dynamo/user_command.ts";
import {
  decimal,
  EXIT_REFUSED,
  fail,
  integer,
  items,
  print,
  readArguments,
  timed,
  writeAll,
} from "./options.ts";
import { showProgress } from "./progress.ts";
import { addSampleFlags, readSamplesFile, refuseSampleFlags } from "./samples_file.ts";

interface Flags extends SampleOptions {
  readonly profile?: string;
  readonly latency?: string;
  readonly samples?: string;
  readonly n: number;
  readonly r: number;
  readonly w: number;
  readonly trials: number;
  readonly seed: string;
  readonly coordinator?: WarsCoordinator;
  readonly t?: number[];
  readonly consistent?: number;
  readonly afterMs?: number;
  readonly readMs?: number;
  readonly writeMs?: number;
  readonly workers: number;
  readonly json?: boolean;
}

const PROFILE_NAMES = PROFILES.map((profile) => profile.name);

function readFlags(): Flags {
  const command = userCommand("pbs", "Latency and staleness of quorums, by the WARS model.");
  const parseMs = timed(decimal(0, 1e9));
  const time = (flags: string, description: string) =>
    new Option(flags, description).argParser(parseMs);
  command
    .option("--profile <name>", `latencies of a production system: ${PROFILE_NAMES.join(", ")}`)
    .option("--latency <spec>", "any latencies: 'exp(1)', or 'W=…;A=…;R=…;S=…'")
    .option(
      "--samples <file>",
      "measured latencies: a table with columns W,A,R,S or one for all, or the output of ping, wrk, k6, hey, curl, fio and others",
    );
  addSampleFlags(command)
    .addOption(count("--n <count>", "replicas, N", WARS_N_MAX).default(3))
    .addOption(count("--r <count>", "replies a read waits for, R", WARS_N_MAX).default(1))
    .addOption(count("--w <count>", "acknowledgements a write waits for, W", WARS_N_MAX).default(1))
    .addOption(
      count("--trials <count>", "number of Monte Carlo trials", TRIALS_MAX).default(1_000_000),
    )
    .option("--seed <seed>", "repeats a run exactly", "1")
    .addOption(
      new Option(
        "--coordinator <who>",
        "replica: any replica, as in this store; same-replica: one replica for all requests; " +
          "proxy: no replica, as published (default: advice for replica, after the figures for proxy)",
      ).choices(WARS_COORDINATORS),
    )
    .addOption(
      new Option("--t <list>", "when to report P(consistent), ms after the write: 0,1,10")
        .argParser((text) => items(text).map(parseMs)),
    )
    .addOption(
      new Option("--consistent <share>", "rank all quorums: the share of consistent reads …")
        .argParser(decimal(0, 1)),
    )
    .addOption(time("--after-ms <ms>", "… this long after the write (default: 0) …"))
    .addOption(time("--read-ms <ms>", "… with p99.9 reads of at most …"))
    .addOption(time("--write-ms <ms>", "… and p99.9 writes of at most"))
    .addOption(
      count("--workers <count>", "cores to use", 1_024).default(navigator.hardwareConcurrency),
    )
    .option("--json", "one JSON object on stdout");
  readArguments(command);
  return command.opts<Flags>();
}

function count(flags: string, description: string, max: number): Option {
  return new Option(flags, description).argParser(integer(1, max));
}

/**
 * Returns the latency distributions of the four WARS legs that the flags specify, with a name for
 * the output. Exits with 2 for invalid flags.
 */
function readLegs(
  flags: Flags,
): { readonly name: string; readonly legs: Legs; readonly summary?: SamplesSummary } {
  const { profile, latency, samples } = flags;
  const given = [profile, latency, samples].filter((source) => source !== undefined);
  if (given.length !== 1) {
    fail(
      `exactly one of --profile, --latency and --samples is needed: ${given.length} are given ` +
        `(profiles: ${PROFILE_NAMES.join(", ")})`,
      EXIT_REFUSED,
    );
  }
  if (samples !== undefined) {
    return { name: samples, ...readSamplesFile("--samples", samples, flags) };
  }
  refuseSampleFlags(flags, "--samples");
  const name = profile ?? latency ?? "";
  try {
    return { name, legs: parseLegs(name) };
  } catch (error) {
    if (error instanceof SpecError) fail(error.message, EXIT_REFUSED);
    throw error;
  }
}

function requireWithinN({ n, r, w }: Flags): void {
  for (const [flag, value] of [["--r", r], ["--w", w]] as const) {
    if (value > n) fail(`${flag} must be from 1 to N, ${n}: it is ${value}`, EXIT_REFUSED);
  }
}

function targetOf(flags: Flags): Target | null {
  const { consistent, afterMs, readMs, writeMs } = flags;
  if ([consistent, afterMs, readMs, writeMs].every((given) => given === undefined)) return null;
  if (consistent === 0) fail("--consistent must be above 0: it is 0", EXIT_REFUSED);
  return {
    consistent: consistent ?? 0.999,
    afterMs: afterMs ?? 0,
    ...(readMs === undefined ? {} : { readMs }),
    ...(writeMs === undefined ? {} : { writeMs }),
  };
}

async function run(model: WarsModel, flags: Flags): Promise<WarsTally> {
  const stop = new AbortController();
  const onInterrupt = () => stop.abort();
  Deno.addSignalListener("SIGINT", onInterrupt);
  try {
    return await runWarsOnWorkers(model, flags.trials, flags.seed, {
      workers: flags.workers,
      createWorker: () => new Worker(childUrl("cli/wars_worker.ts"), { type: "module" }),
      signal: stop.signal,
      onProgress: (done) => {
        if (flags.json === true) return;
        const share = Math.floor(100 * done / flags.trials);
        showProgress(done === flags.trials ? "" : `${share}% of the trials`);
      },
    });
  } finally {
    Deno.removeSignalListener("SIGINT", onInterrupt);
  }
}

const ms = (value: number) => `${value === 0 ? "0" : value.toPrecision(4)} ms`;
const percent = (share: number) => `${(100 * share).toFixed(3)}%`;

function describe(
  name: string,
  coordinator: WarsCoordinator,
  seed: string,
  report: WarsReport,
): string {
  const { n, r, w, trials } = report;
  const sees = report.pConsistent.map(({ t, p }) => [`${t} ms`, percent(p)]);
  const lines = [
    `== Figures for ${PATHS[coordinator]}`,
    `${name}: N=${n} R=${r} W=${w}, coordinator ${coordinator}, ${trials} trials, seed ${seed}`,
    "",
    ...tableLines([
      ["", "mean", "p50", "p99", "p99.9"],
      ["read", ...[report.readMean, report.readP50, report.readP99, report.readP999].map(ms)],
      ["write", ...[report.writeMean, report.writeP50, report.writeP99, report.writeP999].map(ms)],
    ]),
    "",
    `99.9% of reads see a write that was answered ${ms(report.tVisibility999)} before ` +
    `(PBS estimates ${ms(report.tVisibility999FirstCrossing)})`,
    "",
    ...tableLines([["read after the write", "sees it"], ...sees]),
    "",
    "P(reading one of the last k versions), at least (closed form):",
    `  ${report.kFreshness.map(({ k, p }) => `k=${k} ${percent(p)}`).join("   ")}`,
    `P(monotonic reads), with one write per read, at least: ${percent(report.monotonicReads)}`,
  ];
  return lines.join("\n");
}

function describeRanking(
  target: Target,
  ranking: readonly QuorumFigures[],
): string {
  const limits = [
    target.readMs === undefined ? "" : `, reads within ${target.readMs} ms`,
    target.writeMs === undefined ? "" : `, writes within ${target.writeMs} ms`,
  ].join("");
  const rows = ranking.map(({ meets, r, w, readMs, writeMs, pConsistent }) => {
    return [meets ? "yes" : "no", `${r}`, `${w}`, ms(readMs), ms(writeMs), percent(pConsistent)];
  });
  return [
    `Target: ${percent(target.consistent)} consistent after ${target.afterMs} ms${limits} (p99.9)`,
    ...tableLines([["meets", "R", "W", "read", "write", "consistent"], ...rows]),
  ].join("\n");
}

const MISSED = { consistent: "consistency", read: "read latency", write: "write latency" };

/** Says whether the chosen quorum meets the target, and which one to try next if it does not. */
function describeSuggestion(
  chosen: Quorum,
  target: Target,
  ranking: readonly QuorumFigures[],
): string {
  const named = ({ r, w }: Quorum) => `R=${r} W=${w}`;
  const missed = (figures: QuorumFigures) =>
    missedLimits(figures, target).map((limit) => MISSED[limit]).join(" and ");
  const figures = ranking.find(({ r, w }) => r === chosen.r && w === chosen.w);
  if (figures === undefined || figures.meets) return `${named(chosen)} meets the target.`;
  const next = suggestedQuorum(ranking, target);
  const why = `${named(chosen)} misses the target: ${missed(figures)}.`;
  if (next.meets) return `${why} Try ${named(next)}, the fastest that meets it.`;
  return `${why} No quorum meets it; ${named(next)} comes closest and misses ${missed(next)}.`;
}

const flags = readFlags();
requireWithinN(flags);
const { name, legs, summary } = readLegs(flags);
const target = targetOf(flags);
if (summary !== undefined) {
  // With `--json` the summary of the samples goes to stderr, so that stdout holds only the result.
  writeAll(flags.json === true ? Deno.stderr : Deno.stdout, `${describeSamples(summary)}\n\n`);
}
const { n, r, w, seed } = flags;

async function predict(coordinator: WarsCoordinator) {
  const pairs = target === null ? [{ r, w }] : allQuorums(n);
  const tally = await run({ n, legs, coordinator, pairs }, flags);
  if (tally.trials === 0) fail("stopped before the first trials were done", 130);
  const report = warsReport(tally, { r, w }, seed, flags.t);
  return { coordinator, report, quorums: target === null ? null : rankQuorums(tally, target) };
}

// Without `--coordinator`, two predictions are shown: one for the paper's proxy coordinator, and
// one for this store's. The second is skipped if Ctrl-C has stopped the first.
const first = await predict(flags.coordinator ?? "proxy");
const advised = flags.coordinator === undefined && first.report.trials === flags.trials
  ? await predict(OWN_COORDINATOR)
  : first;
const { coordinator, report, quorums } = advised;
const meets = quorums?.find((each) => each.r === r && each.w === w)?.meets;
const next = quorums === null || target === null || meets
  ? { w }
  : suggestedQuorum(quorums, target);
const notes = caveats(coordinator, legs, n, Math.min(w, next.w));
if (flags.json === true) {
  print(JSON.stringify({
    profile: name,
    coordinator: first.coordinator,
    // A numeric seed is printed as a number.
    seed: /^\d{1,15}$/.test(seed) ? Number(seed) : seed,
    ...first.report,
    ...quorums === null ? {} : { target, quorums },
    ...quorums === null || first === advised ? {} : { proxyQuorums: first.quorums },
    advice: { coordinator, ...report, notes },
  }));
} else {
  if (first !== advised) print(`${describe(name, first.coordinator, seed, first.report)}\n`);
  print(describe(name, coordinator, seed, report));
  if (quorums !== null && target !== null) {
    print(`\n== Advice for ${PATHS[coordinator]}\n${describeRanking(target, quorums)}`);
  }
  if (notes.length > 0) print(`\n${notes.join("\n")}`);
  if (quorums !== null && target !== null) {
    print(`\n${describeSuggestion({ r, w }, target, quorums)}`);
  }
}
