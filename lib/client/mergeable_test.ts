import { deepEqual, equal, ok, throws } from "node:assert/strict";
import * as fc from "fast-check";
import { COUNTER, totalOf, withAmount } from "./counter.ts";
import { decode, encode, type Mergeable } from "./mergeable.ts";
import {
  elementsOf,
  OBSERVED_REMOVE_SET as SET,
  type SetState,
  withElements,
  withoutElements,
} from "./observed_remove_set.ts";

const WRITERS = ["a", "__proto__", "constructor"];
const ELEMENTS = ["milk", "__proto__", "", "\ud800"];

/** Random histories: in each step, a writer merges any earlier state and then changes its own. */
const HISTORY = fc.array(
  fc.record({
    writer: fc.constantFrom(...WRITERS),
    seen: fc.nat(),
    element: fc.constantFrom(...ELEMENTS),
    amount: fc.integer({ min: -5, max: 5 }),
  }),
  { maxLength: 40, size: "max" },
);
type Step = typeof HISTORY extends fc.Arbitrary<(infer One)[]> ? One : never;

/** Plays a history, and returns the empty state followed by the state after each step. */
function statesOf<S>(
  kind: Pick<Mergeable<S>, "empty" | "merge">,
  history: readonly Step[],
  apply: (state: S, step: Step) => S,
): S[] {
  const states = [kind.empty];
  const own = new Map<string, S>();
  for (const step of history) {
    const seen = states[step.seen % states.length] as S;
    const state = apply(kind.merge(own.get(step.writer) ?? kind.empty, seen), step);
    own.set(step.writer, state);
    states.push(state);
  }
  return states;
}

const setsOf = (history: readonly Step[]) =>
  statesOf(
    SET,
    history,
    (state, { writer, element, amount }) =>
      amount > 0 ? withElements(state, writer, [element]) : withoutElements(state, [element]),
  );
const countersOf = (history: readonly Step[]) =>
  statesOf(COUNTER, history, (state, { writer, amount }) => withAmount(state, writer, amount));

function testLaws<S>(kind: Mergeable<S>, statesFrom: (history: readonly Step[]) => S[]): void {
  Deno.test(`${kind.type}: merging is commutative, associative and idempotent`, async () => {
    const { merge, empty } = kind;
    const same = (a: S, b: S) => equal(encode(kind, a), encode(kind, b));
    await fc.assert(
      fc.property(HISTORY, fc.tuple(fc.nat(), fc.nat(), fc.nat()), (history, picks) => {
        const states = statesFrom(history);
        const [a, b, c] = picks.map((pick) => states[pick % states.length]) as [S, S, S];
        same(merge(a, b), merge(b, a));
        same(merge(merge(a, b), c), merge(a, merge(b, c)));
        same(merge(a, a), a);
        same(merge(a, empty), a);
        deepEqual(decode(kind, encode(kind, a)), a);
      }),
    );
  });
}
testLaws(SET, setsOf);
testLaws(COUNTER, countersOf);

Deno.test("set: an element is there if no removal has seen one of its additions", async () => {
  // The reference model is a naive set, which keeps every addition and every removal.
  type Model = { added: Set<Step>; removed: Set<Step> };
  const model = {
    empty: { added: new Set(), removed: new Set() } as Model,
    merge: (a: Model, b: Model) => ({
      added: a.added.union(b.added),
      removed: a.removed.union(b.removed),
    }),
  };
  const live = ({ added, removed }: Model) =>
    [...new Set([...added.difference(removed)].map(({ element }) => element))].sort();
  await fc.assert(fc.property(HISTORY, (history) => {
    const models = statesOf(model, history, (state, step) => {
      const seen = [...state.added].filter(({ element }) => element === step.element);
      if (step.amount > 0) state.added.add(step);
      else for (const addition of seen) state.removed.add(addition);
      return state;
    });
    const sets = setsOf(history);
    deepEqual(sets.map(elementsOf), models.map(live));
    deepEqual(elementsOf(sets.reduce(SET.merge)), live(models.reduce(model.merge)));
  }));
});

Deno.test("counter: each amount counts once, however often its state is merged", async () => {
  await fc.assert(fc.property(HISTORY, (history) => {
    const sum = history.reduce((all, { amount }) => all + amount, 0);
    equal(totalOf(countersOf(history).reduce(COUNTER.merge)), sum);
  }));
});

Deno.test("the stored size follows writers and live elements, not operations", () => {
  let [set, counter]: [SetState, typeof COUNTER.empty] = [SET.empty, COUNTER.empty];
  for (let i = 0; i < 3_000; i++) {
    const writer = WRITERS[i % WRITERS.length] as string;
    set = withElements(set, writer, ["milk", `item ${i}`]);
    set = SET.merge(set, withoutElements(set, [`item ${i}`]));
    counter = withAmount(counter, writer, i % 2 === 0 ? 1 : -1);
  }
  deepEqual(elementsOf(set), ["milk"]);
  ok(encode(SET, set).length < 150 && encode(COUNTER, counter).length < 150);
});

Deno.test("a value that is no state is refused with the reason", () => {
  const set = (clock: unknown, elements: unknown) =>
    JSON.stringify({ type: SET.type, clock, elements });
  throws(() => decode(SET, "milk"), /is no observed-remove-set: it is not JSON/);
  for (const text of ["null", "7", "[]", encode(COUNTER, COUNTER.empty)]) {
    throws(() => decode(SET, text), /it lacks "type"/);
  }
  const malformed = [
    set({}, []),
    set([["a", 1.5]], []),
    set([["a", 1], ["a", 2]], []),
    set([["a", 1]], [["milk", []]]),
    set([["a", 1]], [["milk", [["a", 2]]]]),
    set([["a", 1]], [[7, [["a", 1]]]]),
  ];
  for (const text of malformed) throws(() => decode(SET, text), /fields are malformed/, text);
  throws(() => decode(COUNTER, '{"type":"counter","up":[["a",-1]],"down":[]}'), /malformed/);
});
