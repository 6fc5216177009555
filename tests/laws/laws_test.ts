/**
 * Tests that each law can fail: it must accept the true answer to a small question, and reject a
 * falsified one.
 */
import assert from "node:assert/strict";
import { SeededRandom } from "../../lib/random/seeded.ts";
import { answerOf, type Ask, cached, type QuestionAnswer } from "./answer.ts";
import type { Question } from "./drawn_question.ts";
import { judge, type Law, near } from "./law.ts";
import { LAWS } from "./laws.ts";

const CLOSED = {
  question: "Is the answer true?",
  nodes: 3,
  network: { latency: "all=2" },
  workload: { operations: 80, clients: 2, keys: 8, think: "1", acts: { get: 1, put: 1 } },
};
const OPEN = { ...CLOSED, workload: { ...CLOSED.workload, openLoop: true } };
const CALM = { ...CLOSED, workload: { operations: 40, rate: 50, acts: { get: 1, put: 1 } } };
const SATURATED = { ...CLOSED, capacity: { stepsPerSecond: 100, queueMax: 50 } };
const READ_BACK = {
  ...CLOSED,
  config: { r: 1, w: 1 },
  disk: { load: "0", store: "0" },
  workload: { operations: 60, rate: 50, acts: { put: 1 }, inserts: 1, readBack: 1 },
};
const PARTITIONED = {
  ...CLOSED,
  workload: { ...CLOSED.workload, preload: true },
  faults: [{ kind: "partition", atMs: 0, forMs: 3_600_000, groups: [["n1"], ["n2", "n3"]] }],
};
const WIPED = {
  ...CLOSED,
  config: { partitions: 4, antiEntropyIntervalMs: 1_000 },
  network: { latency: "all=1", bytesPerSecond: 10_000 },
  workload: {
    operations: 2,
    rate: 10,
    keys: 40,
    valueBytes: 2_000,
    preload: true,
    acts: { get: 1 },
  },
  faults: [{ kind: "wipe", node: "n1", atMs: 20, downMs: 1 }],
};

type Falsify = (answer: QuestionAnswer) => QuestionAnswer;

function changed(kind: string, name: string, change: (value: number) => number | null): Falsify {
  return (answer) => ({
    ...answer,
    rows: answer.rows.map((row) =>
      row.operation === kind ? { ...row, [name]: change(row[name] as number) } : row
    ),
  });
}

/**
 * A test case: a question, the suffix of the name of the claim that must break, and a function that
 * falsifies the answer.
 */
type Case = readonly [Question, string, Falsify];

function scaled(question: Question, kind: string, name: string, factor: number): Case {
  return [question, name, changed(kind, name, (value) => value * factor)];
}

const withoutWarnings: Falsify = (answer) => ({ ...answer, warnings: [] });

const CASES: Record<keyof typeof LAWS, readonly Case[]> = {
  ordered: [scaled(CLOSED, "get", "p99", 0.5)],
  kindsAddUp: [scaled(CLOSED, "put", "throughput", 1.02)],
  emptyHasReason: [
    [CLOSED, "p50", changed("get", "p50", () => null)],
    [PARTITIONED, "convergeMs", changed("all", "whyEmpty", () => null)],
  ],
  disruptionsAreReported: [
    [PARTITIONED, "faults[0]", withoutWarnings],
    [PARTITIONED, "preload", withoutWarnings],
  ],
  quorumsOverlap: [[CLOSED, "stale", changed("all", "stale", () => 0.1)]],
  recoveryComesFirst: [scaled(WIPED, "all", "recoverMs", 1.1)],
  servedRecount: [scaled(PARTITIONED, "put", "served", 1.01), scaled(CLOSED, "get", "p99", 0.99)],
  staleRecount: [scaled(READ_BACK, "get", "stale", 0.99), scaled(READ_BACK, "get", "stale", 1.01)],
  littlesLaw: [[CLOSED, "cycle", changed("all", "throughput", (value) => value * 1.05)]],
  offeredLoad: [scaled(OPEN, "all", "throughput", 1.1), scaled(OPEN, "all", "throughput", 0.7)],
  capacityLimit: [scaled(SATURATED, "all", "throughput", 3)],
  roundTrips: [scaled(CLOSED, "get", "p50", 0.95)],
  bytesOverLinks: [scaled(WIPED, "all", "bytes", 20)],
  refillTime: [scaled(WIPED, "all", "convergeMs", 0.1), scaled(WIPED, "all", "recoverMs", 0.1)],
  microsecond: [scaled(CLOSED, "all", "messages", 1.03)],
  doubling: [scaled(CLOSED, "put", "mean", 1.03)],
  agreesWithPbs: [scaled(READ_BACK, "get", "stale", 0.5)],
  agreesWithReferenceStore: [
    scaled(CALM, "get", "p50", 1.02),
    scaled(CALM, "all", "messages", 1.1),
  ],
};

const ask = cached(answerOf);

for (const [id, law] of Object.entries(LAWS)) {
  Deno.test(`laws: a falsified answer breaks the law that ${law.name}`, async () => {
    for (const [question, claim, falsify] of CASES[id as keyof typeof LAWS]) {
      assert.deepEqual(await judge(law, question, ask), { isInDomain: true, broken: [] });
      // Every seed gets the answer of seed 1, which keeps the test cheap.
      const askFalsely: Ask = async (asked) =>
        asked === question ? falsify(await ask(asked, 1)) : await ask(asked, 1);
      const { broken } = await judge(law, question, askFalsely);
      assert.ok(broken.some(({ what }) => what.endsWith(claim)), `${claim} must be found`);
    }
  });
}

Deno.test("laws: noise breaks no statistical law, but a bias of three standard deviations does", async () => {
  const random = SeededRandom.from(1);
  const answer = await ask(CLOSED, 1);
  const countBroken = async (bias: number, trials: number) => {
    const noise = () => (random.float() - 0.5) * Math.sqrt(12);
    const claims = () => [near("noise", bias + noise(), 0)];
    const law: Law = { name: "", domain: "", isStatistical: true, claims };
    let count = 0;
    for (let i = 0; i < trials; i++) {
      count += (await judge(law, CLOSED, () => Promise.resolve(answer))).broken.length;
    }
    return count;
  };
  assert.equal(await countBroken(0, 2_000), 0);
  assert.equal(await countBroken(3, 50), 50);
});

Deno.test("laws: the second opinion imports nothing", async () => {
  const text = await Deno.readTextFile(new URL("./quorum_store.ts", import.meta.url));
  assert.doesNotMatch(text, /\bimport\b/);
});
