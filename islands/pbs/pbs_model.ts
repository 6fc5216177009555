/**
 * The question and the answer of the PBS page. The question is a set of form fields, which the URL
 * holds, so that a link shows the same answer. The server computes a first answer from a few
 * trials, and the browser refines it.
 */
import { OWN_COORDINATOR } from "../../lib/wars/advice.ts";
import {
  missedLimits,
  type QuorumFigures,
  rankQuorums,
  suggestedQuorum,
  type Target,
} from "../../lib/wars/quorum_choice.ts";
import {
  allQuorums,
  type Quorum,
  WARS_COORDINATORS,
  type WarsCoordinator,
  type WarsTally,
} from "../../lib/wars/wars.ts";
import { durationMs } from "../../lib/random/duration.ts";
import { type Legs, parseLegs, PROFILES, SpecError } from "../../lib/random/latency.ts";
import {
  changedValues,
  defaultsOf,
  type FieldDeclaration,
  type FieldValues,
} from "../../contract/forms/fields.ts";
import { formatCount, formatMs } from "../../lib/text/format.ts";

/** The number of trials for the first answer, which takes about a tenth of a second. */
export const FIRST_TRIALS = 100_000;
/** The number of trials for the refined answer. */
export const REFINED_TRIALS = 2_000_000;
export const SEED = 1;
const N_MAX = 10;
const MS_MAX = 60_000;
const PERCENT_MIN = 0.001;
const PROFILE_NAMES = PROFILES.map(({ name }) => name).join(", ");

const ms = { kind: "number", isWhole: false, least: 0, most: MS_MAX } as const;

export const TARGET_FIELDS: readonly FieldDeclaration[] = [
  {
    name: "consistent",
    label: "Consistent reads",
    why: "Share of reads that must see the last write, such as 99.9%. A bare number is in % too",
    input: { kind: "text" },
    default: "99.9%",
  },
  {
    name: "after",
    label: "Read after",
    unit: "ms",
    why: "Time from the answer to the write until the read",
    input: ms,
    default: "10",
  },
  {
    name: "read",
    label: "Slowest reads",
    unit: "ms",
    why: "99.9% of reads may take at most this long. Empty: no limit",
    input: ms,
    default: "2",
  },
  {
    name: "write",
    label: "Slowest writes",
    unit: "ms",
    why: "99.9% of writes may take at most this long. Empty: no limit",
    input: ms,
    default: "50",
  },
];

export const MODEL_FIELDS: readonly FieldDeclaration[] = [
  {
    name: "latency",
    label: "Latency",
    unit: "ms",
    why: `One way between nodes. A measured system (${PROFILE_NAMES}), ` +
      "a distribution such as exp(0.2), or one for each leg: W=exp(0.1);A,R,S=exp(1)",
    input: { kind: "text" },
    default: "LNKD-DISK",
  },
  {
    name: "n",
    label: "N",
    why: "Copies of each key",
    input: { kind: "number", isWhole: true, least: 1, most: N_MAX },
    default: "3",
  },
  {
    name: "coordinator",
    label: "Coordinator",
    why:
      "“replica”: one of the key’s owners, as in this store. “proxy”: another node, as published",
    input: { kind: "choice", options: WARS_COORDINATORS },
    default: OWN_COORDINATOR,
  },
];

const PBS_FIELDS: readonly FieldDeclaration[] = [...TARGET_FIELDS, ...MODEL_FIELDS];
/**
 * The fields with the defaults that apply if a URL omits them. Shared links rely on these, so they
 * must not change.
 */
const ADDRESS_FIELDS = PBS_FIELDS.map((field) =>
  field.name === "read" ? { ...field, default: "10" } : field
);

export interface PbsQuestion {
  readonly n: number;
  readonly legs: Legs;
  /** The latency spec as the user entered it. `legs` is its parsed form. */
  readonly latency: string;
  readonly coordinator: WarsCoordinator;
  readonly target: Target;
}

/** The page's state, which its URL holds: the form's values, and the selected quorum. */
export interface PbsState {
  readonly values: FieldValues;
  /** The R and W that the user has selected. If null, the suggested ones are shown. */
  readonly chosen: Quorum | null;
}

/**
 * Returns the state for a URL. Without any of this page's parameters, it has the form's defaults. A
 * URL that ends in a bare "?" is a shared link, and gets the defaults of links.
 */
export function stateAt({ href, searchParams }: URL): PbsState {
  const names = ["r", "w", ...PBS_FIELDS.map(({ name }) => name)];
  const hasQuery = /^[^#?]*\?(#|$)/.test(href) || names.some((name) => searchParams.has(name));
  return hasQuery ? pbsState(searchParams) : { values: defaultsOf(PBS_FIELDS), chosen: null };
}

export function pbsState(query: URLSearchParams): PbsState {
  const values = Object.fromEntries(
    ADDRESS_FIELDS.map(({ name, default: usual }) => [name, query.get(name)?.trim() ?? usual]),
  );
  if (Number(values["consistent"]) > 0) values["consistent"] += "%";
  const r = Number(query.get("r"));
  const w = Number(query.get("w"));
  const n = Number(values["n"]);
  const isChosen = [r, w].every((count) => Number.isInteger(count) && count >= 1 && count <= n);
  return { values, chosen: isChosen ? { r, w } : null };
}

/**
 * Returns the relative URL of a state. Fields that have the defaults of `ADDRESS_FIELDS` are left
 * out.
 */
export function pbsAddress({ values, chosen }: PbsState): string {
  const query = new URLSearchParams(changedValues(ADDRESS_FIELDS, values));
  if (query.has("consistent")) query.set("consistent", withoutPercent(values["consistent"]));
  if (chosen !== null) {
    query.set("r", `${chosen.r}`);
    query.set("w", `${chosen.w}`);
  }
  // The query is never left empty, because a "?" at the end of a link is easily lost.
  return query.size === 0 ? `?n=${values["n"]}` : `?${query}`;
}

function withoutPercent(text = ""): string {
  return text.trim().replace(/\s*%$/, "");
}

/** Parses the form's values into a question, or returns an error message for each invalid field. */
export function questionOf(
  values: FieldValues,
): { readonly question: PbsQuestion } | { readonly errors: FieldValues } {
  const errors: Record<string, string> = {};
  const numbers: Record<string, number | undefined> = {};
  for (const { name, input, unit } of PBS_FIELDS) {
    if (input.kind !== "number") continue;
    const text = values[name] ?? "";
    const isOptional = name === "read" || name === "write";
    if (text === "" && isOptional) continue;
    const parse = unit === "ms" ? durationMs : Number;
    const value = text === "" ? NaN : parse(text);
    const isWithin = value >= input.least && value <= input.most;
    if (isWithin && (!input.isWhole || Number.isInteger(value))) numbers[name] = value;
    else {
      const kind = input.isWhole ? "a whole number" : "a number";
      const range = `${formatCount(input.least)} to ${formatCount(input.most)}`;
      errors[name] = `must be ${kind} from ${range}: it is '${text}'`;
    }
  }
  const share = values["consistent"];
  const consistent = Number(withoutPercent(share));
  if (!(consistent >= PERCENT_MIN && consistent <= 100)) {
    errors["consistent"] = `must be a share from ${PERCENT_MIN}% to 100%: it is '${share}'`;
  }
  const latency = values["latency"] ?? "";
  const legs = legsOf(latency, errors);
  const coordinator = WARS_COORDINATORS.find((choice) => choice === values["coordinator"]);
  if (coordinator === undefined) {
    const choices = WARS_COORDINATORS.join(", ");
    errors["coordinator"] = `must be one of ${choices}: it is '${values["coordinator"]}'`;
  }
  if (Object.keys(errors).length > 0 || legs === null || coordinator === undefined) {
    return { errors };
  }
  const { after = 0, read, write, n = 1 } = numbers;
  const target: Target = {
    consistent: consistent / 100,
    afterMs: after,
    ...(read === undefined ? {} : { readMs: read }),
    ...(write === undefined ? {} : { writeMs: write }),
  };
  return { question: { n, legs, latency, coordinator, target } };
}

function legsOf(latency: string, errors: Record<string, string>): Legs | null {
  try {
    return parseLegs(latency);
  } catch (error) {
    if (!(error instanceof SpecError)) throw error;
    errors["latency"] = error.message;
    return null;
  }
}

/**
 * Returns the size of the cluster to simulate or start for this N: large enough that some nodes do
 * not own a key.
 */
export function nodesFor(n: number): number {
  return Math.max(5, n + 1);
}

// The answer --------------------------------------------------------------------------------------

interface CurvePoint {
  readonly x: number;
  readonly y: number;
}

export interface QuorumCurve extends Quorum {
  /**
   * The share of reads that see the write (`y`), by the milliseconds since the write was answered
   * (`x`).
   */
  readonly staleness: readonly CurvePoint[];
}

/** The selected quorum's staleness curve and latency curves. */
interface QuorumDetail extends QuorumCurve {
  /**
   * The latency of reads in milliseconds (`y`) at each quantile (`x`). `writes` has the same for
   * writes.
   */
  readonly reads: readonly CurvePoint[];
  readonly writes: readonly CurvePoint[];
}

/** The model's answer. It is plain data, because the server sends it with the page. */
export interface PbsAnswer {
  readonly trials: number;
  /** The figures of every R and W from 1 to N, sorted by R and then by W. */
  readonly quorums: readonly QuorumFigures[];
  readonly suggested: Quorum;
  readonly detail: QuorumDetail;
  /**
   * The staleness curves to plot: of the fastest quorums that can be stale, the suggested one, and
   * the selected one.
   */
  readonly curves: readonly QuorumCurve[];
}

/** The quantiles at which latencies are plotted, evenly spaced in their number of nines. */
const SHARES: readonly number[] = Array.from({ length: 61 }, (_, i) => 1 - 10 ** (-i / 20));
const CURVE_POINTS = 80;

export function answerOf(tally: WarsTally, target: Target, chosen: Quorum | null): PbsAnswer {
  const ranking = rankQuorums(tally, target);
  const { r, w } = suggestedQuorum(ranking, target);
  const shown = chosen ?? { r, w };
  const times = timesOf(tally, shown, target);
  const drawn = allQuorums(2).filter(({ r, w }) => r + w <= tally.n);
  for (const quorum of [{ r, w }, shown]) {
    if (!drawn.some(({ r, w }) => r === quorum.r && w === quorum.w)) drawn.push(quorum);
  }
  return {
    trials: tally.trials,
    quorums: ranking.toSorted((a, b) => a.r - b.r || a.w - b.w),
    suggested: { r, w },
    detail: {
      ...curveOf(tally, shown, times),
      reads: SHARES.map((p) => ({ x: p, y: tally.readMs(shown.r, p) })),
      writes: SHARES.map((p) => ({ x: p, y: tally.writeMs(shown.w, p) })),
    },
    curves: drawn.map((quorum) => curveOf(tally, quorum, times)),
  };
}

/**
 * Returns the times at which to sample the staleness curves. They cover the rise of this quorum's
 * curve or, if it is flat, that of R = W = 1. They are densest at the start, where curves are
 * steepest.
 */
function timesOf(tally: WarsTally, quorum: Quorum, { afterMs }: Target): number[] {
  const visibleMs = tally.tVisibilityMs(quorum, 0.999) || tally.tVisibilityMs({ r: 1, w: 1 }, 0.99);
  const endMs = Math.max(visibleMs, afterMs, 1) * 1.15;
  return Array.from({ length: CURVE_POINTS + 1 }, (_, i) => endMs * (i / CURVE_POINTS) ** 2);
}

function curveOf(tally: WarsTally, quorum: Quorum, times: readonly number[]): QuorumCurve {
  const consistent = tally.sketchOf(quorum)?.distribution() ?? (() => 1);
  return { ...quorum, staleness: times.map((t) => ({ x: t, y: consistent(t) })) };
}

/**
 * Returns half the width of the widest 95% confidence interval of a consistent share, in percentage
 * points.
 */
export function uncertaintyOf({ quorums, trials }: PbsAnswer): number {
  const spread = Math.max(...quorums.map(({ pConsistent: p }) => p * (1 - p)), 1 / trials);
  return 100 * 1.96 * Math.sqrt(spread / trials);
}

const LIMITS = {
  consistent: ({ pConsistent }: QuorumFigures, { afterMs }: Target) =>
    `only ${percent(pConsistent)} of reads are consistent after ${formatMs(afterMs)}`,
  read: ({ readMs }: QuorumFigures) => `1 read in 1,000 takes longer than ${formatMs(readMs)}`,
  write: ({ writeMs }: QuorumFigures) => `1 write in 1,000 takes longer than ${formatMs(writeMs)}`,
};

/** Says in a sentence or two which R and W meet the target, or come closest. */
export function verdictOf({ quorums, suggested }: PbsAnswer, target: Target): string {
  const name = `R = ${suggested.r}, W = ${suggested.w}`;
  const figures = quorums.find(({ r, w }) => r === suggested.r && w === suggested.w);
  if (figures === undefined) return "";
  const meeting = quorums.filter(({ meets }) => meets).length;
  if (meeting > 0) {
    const others = meeting === 1
      ? "It is the only choice that does."
      : `It is the fastest of ${meeting} that do.`;
    return `${name} meets the target. ${others}`;
  }
  const missed = missedLimits(figures, target).map((limit) => LIMITS[limit](figures, target));
  return `No R and W meet the target. ${name} comes closest: ${missed.join(", and ")}.`;
}

/** Formats a share such as "99.95%", with enough digits to tell 99.9% from 99.99%. */
export function percent(share: number): string {
  if (share >= 1) return "100%";
  let digits = 1;
  if (share > 0.99) digits = 2;
  if (share > 0.999) digits = 3;
  // A share below 1 is never rounded up to 100%, which would hide the chance of a stale read.
  const rounded = Math.min(100 * share, 100 - 10 ** -digits);
  return `${Number(rounded.toFixed(digits))}%`;
}
