import assert from "node:assert/strict";
import type { CausalContext, Siblings } from "../versions/versions.ts";
import { FormerActors } from "./former_actors.ts";
import { Outbox } from "../outbox.ts";
import { KNOBS } from "../types/knobs.ts";

const siblings: Siblings = [
  { value: "", contentType: "", dot: ["a", 3], clock: [["b", 7]], stampUs: 0 },
];
const seen = (counter: number): CausalContext => ({ clock: [["a", counter]], stampUs: 0 });

function taken(context: CausalContext | null, actor: string | undefined = "a"): string | undefined {
  const former = new FormerActors(KNOBS.formerActorsMax, new Outbox());
  former.note("k", siblings, actor);
  return former.take("k", context);
}

Deno.test("former actors: one may go on only for a client that has seen all that it wrote", () => {
  assert.deepEqual([2, 3, 4].map((counter) => taken(seen(counter))), [undefined, "a", "a"]);
  assert.equal(taken(null), undefined);
  const others = { clock: [["c", 9]], stampUs: 0 } as const;
  assert.equal(taken(others, "c"), undefined, "it wrote nothing that is known");
  const former = new FormerActors(KNOBS.formerActorsMax, new Outbox());
  former.note("k", [{ value: "", contentType: "", dot: ["a", 1], clock: [], stampUs: 0 }], "a");
  assert.equal(former.take("k", seen(1)), "a");
});

Deno.test("former actors: each goes on once, and the latest 10,000 are remembered", () => {
  const former = new FormerActors(KNOBS.formerActorsMax, new Outbox());
  for (let i = 0; i <= 10_000; i++) former.note(`key-${i}`, siblings, "a");
  assert.equal(former.take("key-0", seen(3)), undefined);
  assert.equal(former.take("key-1", seen(3)), "a");
  assert.equal(former.take("key-1", seen(3)), undefined);
  former.note("key-2", siblings, undefined);
  assert.equal(former.take("key-2", seen(3)), undefined, "the record had none when it went again");
});
