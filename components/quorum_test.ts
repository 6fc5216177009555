import assert from "node:assert/strict";
import { explainQuorum } from "./quorum.ts";

Deno.test("every valid choice of N, R and W is explained, and no other", () => {
  assert.equal(explainQuorum(3, 2, 2)?.overlapping, true);
  assert.match(explainQuorum(3, 2, 2)?.rule ?? "", /R \+ W = 4 > N = 3/);
  assert.equal(explainQuorum(3, 1, 1)?.overlapping, false);
  assert.match(
    explainQuorum(3, 1, 3)?.failures ?? "",
    /2 can be down for reads and none for writes/,
  );
  // On three nodes a key has only three replicas, even if N is higher.
  assert.equal(explainQuorum(5, 2, 2, 3)?.overlapping, true);
  assert.match(explainQuorum(5, 2, 2, 3)?.rule ?? "", /= 4 > 3, the owners on 3 nodes/);
  assert.match(explainQuorum(5, 3, 2, 3)?.failures ?? "", /none can be down for reads and 1 for/);
  assert.match(explainQuorum(3, 2, 2, 3)?.failures ?? "", /before requests fail/);
  assert.match(explainQuorum(3, 2, 2, 5)?.failures ?? "", /before stand-ins/);
  for (const [n, r, w] of [[3, 4, 1], [3, 0, 1], [3, 1.5, 1], [NaN, 1, 1]] as const) {
    assert.equal(explainQuorum(n, r, w), null);
  }
});
