import assert from "node:assert/strict";
import {
  contextOf,
  EMPTY_CONTEXT,
  sameDot,
  VERSION_MODES,
  versioning,
} from "../../lib/dynamo/versions/versions.ts";
import { SeededRandom } from "../../lib/random/seeded.ts";
import { ClockNotation, replaces } from "./clocks.ts";

// The actor ids are chosen so that n2's later actor sorts first as text.
const [N2, N2_LATER, N10] = ["n2/wxs17sb2/1-67t8c.1", "n2/a/1-b.1", "n10/e/1-c.4"];

Deno.test("clocks: one notation has short names, gaps, and primes in the order of time", () => {
  const versions = [
    { dot: [N2, 1], clock: [] },
    { dot: [N2, 2], clock: [] },
    { dot: [N10, 1], clock: [[N2, 1]], dots: [[N2, 2]] },
    { dot: [N2_LATER, 1], clock: [[N10, 1], [N2, 2]], dots: [[N2, 4]] },
  ];
  const clocks = new ClockNotation("dvv", versions);
  assert.deepEqual(versions.map((each) => clocks.of(each)), [
    "[n2:1]",
    "[] + n2:2",
    "[n2:2, n10:1]",
    "[n2:2, n2′:1, n10:1] + n2:4",
  ]);
  const stamped = { ...versions[0], stampUs: 3_500 };
  const times = new ClockNotation("lww", [], 1_000);
  assert.deepEqual([times.of(stamped), times.of(versions[0])], ["time 2.5 ms", ""]);
});

Deno.test("clocks: in each mode, a version replaces exactly what a node would drop for it", () => {
  for (const mode of VERSION_MODES) {
    const random = SeededRandom.from(mode);
    const pick = (list) => list[Math.floor(random.float() * list.length)];
    const { write, merge } = versioning(mode);
    const [copies, contexts, made] = [new Map(), [EMPTY_CONTEXT], []];
    for (let nowUs = 1; nowUs <= 40; nowUs++) {
      const actor = pick([N2, N2_LATER, N10]);
      const order = { actor, context: pick(contexts), value: `${nowUs}`, contentType: "", nowUs };
      const { siblings, context } = write(copies.get(actor) ?? [], order);
      copies.set(actor, siblings);
      contexts.push(context, contextOf(siblings));
      // With plain vector clocks, a version that gains a sibling gets another clock.
      made.push(...siblings.filter((each) => !made.includes(each)));
    }
    const verdicts = new Set();
    for (const one of made) {
      for (const other of made.filter((each) => !sameDot(each.dot, one.dot))) {
        const isDropped = !merge([one], [other]).some(({ dot }) => sameDot(dot, other.dot));
        assert.equal(
          replaces(mode, one, other),
          isDropped,
          `${mode}: ${one.value}, ${other.value}`,
        );
        verdicts.add(isDropped);
      }
    }
    assert.equal(verdicts.size, 2, mode);
  }
});
