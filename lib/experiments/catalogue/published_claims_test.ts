/**
 * Tests that the experiments which reproduce the original simulator and PBS fail their checks on
 * rows that contradict the published claims.
 */
import assert from "node:assert/strict";
import type { Row } from "../experiment.ts";
import { runPoint } from "../runner.ts";
import { prepare } from "./catalogue.ts";

function checksOf(name: string, given: Record<string, string>, rows: readonly Row[]) {
  return prepare(name, undefined, given).checks(rows, {});
}

function failed(name: string, given: Record<string, string>, rows: readonly Row[]): string[] {
  return checksOf(name, given, rows).filter(({ passed }) => !passed).map(({ name }) => name);
}

Deno.test("response-times: only configurations with the same N are compared", () => {
  const get = (quorums: string, mean: number) => (
    { quorums, operation: "get", mean, failed: 0, indeterminate: 0 }
  );
  const verdicts = (...rows: Row[]) =>
    failed("response-times", { quorums: rows.map(({ quorums }) => quorums).join() }, rows);
  assert.deepEqual(verdicts(get("2/2/1", 17), get("8/3/1", 5)), []);
  assert.match(verdicts(get("8/2/1", 17), get("8/3/1", 5)).join(), /N=8: gets/);
});

Deno.test("hot-keys: an even load fails, unless the set is not hot", () => {
  const rows = ["uniform", "hot-set"].map((keys) => (
    { keys, quorums: "3/1/3", operation: "get", p99: 5, busiest: 1 }
  ));
  assert.equal(failed("hot-keys", { quorums: "3/1/3" }, rows).length, 2);
  assert.deepEqual(checksOf("hot-keys", { quorums: "3/1/3", hotShare: "0" }, rows), []);
});

Deno.test("hot-keys: more hot keys than keys are refused before the run", () => {
  assert.throws(
    () => prepare("hot-keys", undefined, { keys: "10", hotKeys: "20" }),
    /'hotKeys' must be at most keys, 10: it is 20/,
  );
});

Deno.test("failure-rate: rounding is no growth, and rare failures need not show", () => {
  const rows = (rate: number) => [
    { rate: 0, p99: 20, acknowledged: 1 },
    { rate, p99: 20.02, acknowledged: 1 },
  ];
  assert.deepEqual(failed("failure-rate", { rates: "0,50" }, rows(50)), [
    "the 99th percentile grows from 0 to 50 failures a second",
    "the share of acknowledged puts falls from 0 to 50 failures a second",
  ]);
  assert.equal(checksOf("failure-rate", { rates: "0,2" }, rows(2)).length, 1);
});

Deno.test("failing-nodes: a get may fail only once its key can lack R owners", () => {
  const verdicts = (count: number) =>
    failed("failing-nodes", {}, [{ failed: count, operation: "get", served: 0.99 }]);
  assert.equal(verdicts(3).length, 1);
  assert.deepEqual(verdicts(4), []);
});

Deno.test("latest-proportion: a stale read fails when R + W > N", () => {
  const row = { quorums: "4/4/1", t: 0, latestReplies: 0.5, latestReads: 0.99, reads: 100 };
  assert.deepEqual(failed("latest-proportion", { quorums: "4/4/1" }, [row]), [
    "4/4/1: share of reads that return the latest value",
  ]);
});

Deno.test("pbs-exponential: slower writes must not make reads fresher", () => {
  const rows = [{ wRate: 2, pAtZero: 0.5, t999: 1 }, { wRate: 1, pAtZero: 0.6, t999: 2 }];
  assert.equal(failed("pbs-exponential", { n: "5" }, rows).length, 1);
});

Deno.test("pbs-replication: a rise fails, even in steps as small as the noise", () => {
  const rows = [2, 3, 4, 5].map((N) => ({ profile: "YMMR", N, pAtZero: 0.5 + 0.002 * N }));
  assert.equal(failed("pbs-replication", { profiles: "YMMR" }, rows).length, 1);
});

Deno.test("three-ways: latencies that begin alike get a plot each", async () => {
  const prepared = prepare("three-ways", "model", {
    latencies: "W=exp(0.125);A,R,S=1|W=exp(0.126);A,R,S=1",
    quorums: "3/1/1",
    modelTrials: "1000",
  });
  const { signal } = new AbortController();
  const points = await Promise.all([0, 1].map((index) => runPoint(prepared, index, "1", signal)));
  const [one, other] = points.map(({ series }) => series?.["pConsistent"]?.[0]?.configuration);
  assert.notEqual(one, other);
});
