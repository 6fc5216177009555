/**
 * Defines a *law*, a property that the figures of an experiment must have, and how it is checked. A
 * law needs no expected values, so it can check any question.
 */
import type { Scenario } from "../../lib/simulation/scenario/scenario.ts";
import { type Ask, type QuestionAnswer, scenarioOf } from "./answer.ts";
import type { Question } from "./drawn_question.ts";

/** A number from an answer, and the range in which a law requires it to lie. */
export interface Claim {
  readonly what: string;
  readonly measured: number;
  readonly min: number;
  readonly max: number;
}

export interface Law {
  readonly name: string;
  /** The questions for which the law holds, in words. */
  readonly domain: string;
  /** True if the law holds only for the mean over many seeds. Other laws hold for each seed. */
  readonly isStatistical?: true;
  /**
   * True if the question is in the law's domain, as far as can be told without running it. If
   * absent, every question is.
   */
  appliesTo?(scenario: Scenario, question: Question): boolean;
  /**
   * Returns the law's claims about the answer, or none if the run turned out to be outside the
   * domain.
   */
  claims(answer: QuestionAnswer, ask: Ask): Claim[] | Promise<Claim[]>;
}

interface Verdict {
  readonly isInDomain: boolean;
  readonly broken: readonly Claim[];
}

/**
 * The relative tolerance of a claim: rows have four digits, and a percentile is accurate to 0.1%.
 */
const ROUNDING = 0.002;

export function between(what: string, measured: number, min: number, max: number): Claim {
  return { what, measured, min: min * (1 - ROUNDING), max: max * (1 + ROUNDING) };
}

export function near(what: string, measured: number, expected: number, slack = 0): Claim {
  return between(what, measured, expected - slack, expected + slack);
}

export function atLeast(what: string, measured: number, min: number): Claim {
  return between(what, measured, min, Infinity);
}

export function atMost(what: string, measured: number, max: number): Claim {
  return between(what, measured, -Infinity, max);
}

export function exactly(what: string, measured: number, expected: number): Claim {
  return { what, measured, min: expected, max: expected };
}

export function holds(what: string, isTrue: boolean): Claim {
  return exactly(what, Number(isTrue), 1);
}

/**
 * The stages of checking a statistical claim. The claim is broken if, at every stage, its mean over
 * `seeds` seeds lies outside its range by `errors` standard errors. If the errors are normally
 * distributed, a true claim fails the last stage less than once in ten million times. The earlier
 * stages only save time, by accepting a claim early.
 */
const STAGES = [
  { seeds: 1, errors: 0 },
  { seeds: 3, errors: 1 },
  { seeds: 6, errors: 2 },
  { seeds: 14, errors: 3.5 },
  { seeds: 40, errors: 6.5 },
];

export async function judge(law: Law, question: Question, ask: Ask): Promise<Verdict> {
  if (law.appliesTo?.(scenarioOf(question), question) === false) {
    return { isInDomain: false, broken: [] };
  }
  const claims: Claim[] = [];
  let suspects: Claim[] | undefined;
  let seed = 1;
  for (const { seeds, errors } of law.isStatistical ? STAGES : STAGES.slice(0, 1)) {
    for (; seed <= seeds; seed++) {
      claims.push(...(await law.claims(await ask(question, seed), ask)).filter(hasNumbers));
    }
    suspects = (suspects ?? claims)
      .map(({ what }) => claims.filter((each) => each.what === what))
      .filter((alike) => alike.length > seeds / 2 && isOutside(alike, errors))
      .map(meanClaim);
    if (suspects.length === 0) break;
  }
  return { isInDomain: claims.length > 0, broken: suspects ?? [] };
}

/**
 * True if the claim has no NaN. Other claims are skipped, because a separate law checks for empty
 * figures.
 */
function hasNumbers({ measured, min, max }: Claim): boolean {
  return ![measured, min, max].some(Number.isNaN);
}

function isOutside(claims: readonly Claim[], errors: number): boolean {
  const isPositive = (excesses: readonly number[]): boolean =>
    meanOf(excesses) > errors * sdOf(excesses) / Math.sqrt(Math.max(1, excesses.length - 1));
  return isPositive(claims.map(({ measured, max }) => measured - max)) ||
    isPositive(claims.map(({ measured, min }) => min - measured));
}

function meanClaim(claims: readonly Claim[]): Claim {
  return {
    what: (claims[0] as Claim).what,
    measured: meanOf(claims.map(({ measured }) => measured)),
    min: meanOf(claims.map(({ min }) => min)),
    max: meanOf(claims.map(({ max }) => max)),
  };
}

export function sumOf(values: readonly number[]): number {
  return values.reduce((sum, each) => sum + each, 0);
}

export function meanOf(values: readonly number[]): number {
  return sumOf(values) / values.length;
}

export function sdOf(values: readonly number[]): number {
  const mean = meanOf(values);
  return Math.sqrt(meanOf(values.map((each) => (each - mean) ** 2)));
}

/** Returns the smallest value that at least `share` of the values do not exceed. */
export function percentileOf(values: readonly number[], share: number): number {
  return values.toSorted((a, b) => a - b)[Math.ceil(share * values.length) - 1] ?? NaN;
}
