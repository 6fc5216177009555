import assert from "node:assert/strict";
import { hasSeen, sameDot, type Siblings } from "../../lib/dynamo/versions/versions.ts";
import { failureOf, firstFailure } from "./failure.ts";
import { LADDER, starterOf } from "./ladder.ts";
import type { Solution, Step } from "./step.ts";

type Counts = Record<string, number>;
type Addition = { item: string; by: string; count: number };
type Cart = { items: Addition[]; seen: Counts };

const isAhead = (a: Counts, b: Counts) => Object.entries(a).some(([id, n]) => n > (b[id] ?? 0));
function compare(a: Counts, b: Counts): string {
  if (isAhead(a, b)) return isAhead(b, a) ? "concurrent" : "after";
  return isAhead(b, a) ? "before" : "equal";
}

function merge(a: Siblings, b: Siblings): Siblings {
  const all = [...a, ...b.filter(({ dot }) => !a.some((other) => sameDot(other.dot, dot)))];
  return all.filter(({ dot }) => !all.some((other) => hasSeen(other, dot)));
}

function decide(n: number, needed: number, answered: number, failed: number): string {
  return answered >= needed ? "succeed" : n - failed < needed ? "fail" : "wait";
}

const holds = ({ items }: Cart, { by, count }: Addition) =>
  items.some((other) => other.by === by && other.count === count);
function mergeCarts(a: Cart, b: Cart): Cart {
  const isNewTo = ({ seen }: Cart, { by, count }: Addition) => count > (seen[by] ?? 0);
  const seen = { ...a.seen };
  for (const [by, count] of Object.entries(b.seen)) seen[by] = Math.max(seen[by] ?? 0, count);
  const kept = a.items.filter((each) => holds(b, each) || isNewTo(b, each));
  return { items: [...kept, ...b.items.filter((each) => isNewTo(a, each))], seen };
}

const SEEDS = 6;

function exerciseOf(name: string, solution: unknown) {
  const step = LADDER.find((each) => each.name === name) as Step;
  return { file: `${name}.ts`, step, solution: solution as Solution };
}

/**
 * Returns the message that the student gets for the first cluster that fails, without shrinking
 * that run.
 */
function verdict(name: string, solution: unknown): string {
  const exercise = exerciseOf(name, solution);
  for (let seed = 1; seed <= SEEDS; seed++) {
    const failure = failureOf(exercise.step.scenario(seed), exercise);
    if (failure !== null) return failure.text;
  }
  return "passed";
}

Deno.test("ladder: each starter loads without imports and fails, and a right solution passes", async () => {
  const cases: Record<string, [unknown, RegExp]> = {
    clocks: [compare, /fails no-lost-write.*Your compare.*each clock has seen a write/s],
    merge: [merge, /fails exact-siblings.*Your merge kept a version/s],
    quorum: [decide, /fails quorum-reads.*Your decide.*said "succeed"/s],
    cart: [mergeCarts, /Your mergeCarts\(a, b\) brought back/],
  };
  for (const step of LADDER) {
    const { name, exported } = step;
    const [right, told] = cases[name] as [unknown, RegExp];
    const module = await import(
      `data:application/typescript,${encodeURIComponent(starterOf(step))}`
    );
    assert.match(verdict(name, module[exported]), told);
    assert.equal(verdict(name, right), "passed");
  }
});

Deno.test("ladder: typical mistakes are named", () => {
  const shared = (a: Counts, b: Counts) =>
    Object.fromEntries(Object.entries(a).filter(([id]) => id in b));
  const cases: [string, unknown, RegExp][] = [
    ["clocks", (a: Counts, b: Counts) => compare(shared(a, b), shared(b, a)), /said "\w+", but/],
    ["clocks", (a: Counts, b: Counts) => compare(b, a), /said "(before|after)", but/],
    ["clocks", () => "concurrent", /fails exact-siblings.*said "concurrent"/s],
    ["merge", (a: Siblings) => a, /The run fails/],
    ["quorum", (n: number, _: number, ok: number, bad: number) => decide(n, n, ok, bad), /said/],
    ["quorum", (n: number, q: number, ok: number) => decide(n, q, ok, 0), /too few replicas/],
    [
      "quorum",
      (n: number, _: number, ok: number, bad: number) => decide(n, (n >> 1) + 1, ok, bad),
      /said/,
    ],
    [
      "quorum",
      (_: number, q: number, ok: number, bad: number) => decide(q, q, ok, bad),
      /said "fail", but the quorum is not reached yet, and still can be/,
    ],
    ["cart", (_: Cart, b: Cart) => b, /lost “|brought back “|wrong count/],
    [
      "cart",
      (a: Cart, b: Cart) => ({ ...mergeCarts(a, b), items: a.items.filter((x) => holds(b, x)) }),
      /lost “\w+” .* which nobody had removed/,
    ],
    [
      "cart",
      (a: Cart, b: Cart) => ({ ...mergeCarts(a, b), seen: { ...a.seen, ...b.seen } }),
      /wrong count for c\d/,
    ],
  ];
  for (const [name, wrong, told] of cases) assert.match(verdict(name, wrong), told, `${wrong}`);
});

Deno.test("ladder: a function that throws or returns nonsense is told so, with its inputs", () => {
  const throws = () => {
    throw new RangeError("oops");
  };
  for (const { name } of LADDER) {
    assert.match(verdict(name, throws), /^Your \w+\(.*\) threw RangeError: oops:\n {2}\w+ += /m);
    for (const nonsense of [undefined, true, "Before", [1], { items: [null], seen: {} }]) {
      assert.match(verdict(name, () => nonsense), /^Your .* (must return|returned no list)/m);
    }
  }
  const bare = (a: Siblings, b: Siblings) => merge(a, b).map(({ dot }) => ({ dot }));
  assert.match(verdict("merge", bare), /without its clock or value/);
});

Deno.test("ladder: a wrong result that harms no client fails too, in a shrunk run", () => {
  const out = Deno.makeTempDirSync();
  const neverAfter = (a: Counts, b: Counts) => compare(a, b).replace("after", "concurrent");
  const told = firstFailure(exerciseOf("clocks", neverAfter), 1, out) ?? "";
  assert.match(told, /smallest form.*said "concurrent", but a has seen all.*--replay .*shrunk/s);
  assert.doesNotMatch(told, /The run fails/);
  Deno.removeSync(out, { recursive: true });
});
