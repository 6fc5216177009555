import assert from "node:assert/strict";
import { parseCurve } from "../../random/load_curve.ts";
import { SeededRandom } from "../../random/seeded.ts";
import { among, latest, uniform } from "../../random/keys.ts";
import { poissonArrivals, Schedule } from "./load.ts";
import { type Operation, ycsb } from "./mixes.ts";
import type { Progress, RequestOutcome } from "./tally.ts";
import { type Clock, runLoad, type WallClockLoadOptions } from "./wall_clock_load.ts";

/** A clock whose sleeps take exactly the given time, in order, and no real time. */
class FakeClock implements Clock {
  private at = 0;
  private sleepers: { readonly due: number; readonly wake: () => void }[] = [];

  now(): number {
    return this.at;
  }

  sleep(ms: number): Promise<void> {
    return new Promise((wake) => {
      this.sleepers.push({ due: this.at + ms, wake });
      this.sleepers.sort((a, b) => a.due - b.due);
    });
  }

  /** Advances the fake time until `work` has settled. */
  async run<T>(work: Promise<T>): Promise<T> {
    const done = { yet: false };
    void work.finally(() => done.yet = true).catch(() => {});
    while (!done.yet) {
      // After a macrotask, everything that does not wait for time has happened.
      await new Promise((resolve) => setTimeout(resolve, 0));
      const next = this.sleepers.shift();
      if (next === undefined) continue;
      this.at = next.due;
      next.wake();
    }
    return work;
  }
}

function options(given: Partial<WallClockLoadOptions>): WallClockLoadOptions {
  return {
    mix: [{ operation: "get", share: 1 }],
    arrivals: { kind: "closed", concurrency: 4 },
    count: 40,
    keys: uniform(10),
    valueBytes: 8,
    send: () => Promise.resolve("ok"),
    random: SeededRandom.from(1),
    ...given,
  };
}

Deno.test("closed loop: k operations at once, latencies and rate of a store that takes 10 ms", async () => {
  const clock = new FakeClock();
  let inFlight = 0;
  let most = 0;
  const result = await clock.run(runLoad(options({
    clock,
    send: async () => {
      most = Math.max(most, ++inFlight);
      await clock.sleep(10);
      inFlight--;
      return "ok";
    },
  })));
  assert.equal(most, 4);
  const [gets] = result.operations;
  assert.equal(gets?.attempted, 40);
  assert.equal(gets?.meanMs, 10);
  assert.equal(gets?.sdMs, 0);
  assert.equal(gets?.p999Ms, 10);
  assert.equal(result.elapsedMs, 100);
  assert.equal(gets?.opsPerSecond, 400);
  assert.equal(result.isStopped, false);
});

Deno.test("closed loop: clients think between an answer and the next operation", async () => {
  const clock = new FakeClock();
  const result = await clock.run(runLoad(options({
    clock,
    arrivals: { kind: "closed", concurrency: 2, thinkMs: () => 30 },
    count: 6,
    send: async () => {
      await clock.sleep(10);
      return "ok";
    },
  })));
  assert.equal(result.operations[0]?.meanMs, 10, "thinking is no part of a latency");
  // Each client makes three operations, with two pauses in between.
  assert.equal(result.elapsedMs, 90);
});

Deno.test("outcomes are counted separately, and only successes have latencies", async () => {
  const outcomes: RequestOutcome[] = ["ok", "failed", "ok", "indeterminate", "ok", "ok"];
  let next = 0;
  const { operations: [puts] } = await runLoad(options({
    mix: [{ operation: "put", share: 1 }],
    count: 12,
    valueBytes: 100,
    send: (operation, _, value) => {
      assert.equal(operation, "put");
      assert.equal(value.length, 100);
      return Promise.resolve(outcomes[next++ % outcomes.length] as RequestOutcome);
    },
  }));
  assert.ok(puts !== undefined);
  const { attempted, ok, failed, indeterminate } = puts;
  assert.deepEqual(
    { attempted, ok, failed, indeterminate },
    { attempted: 12, ok: 8, failed: 2, indeterminate: 2 },
  );
  assert.equal(puts.histogram.reduce((sum, bucket) => sum + bucket.count, 0), 8);
});

Deno.test("open loop: a stall is charged to every operation it delayed", async () => {
  const clock = new FakeClock();
  let stalled = 0;
  const result = await clock.run(runLoad(options({
    clock,
    count: 100,
    arrivals: { kind: "open", ratePerSecond: 100, inFlightMax: 1 },
    send: async () => {
      await clock.sleep(stalled++ === 0 ? 1_000 : 1);
      return "ok";
    },
  })));
  const [gets] = result.operations;
  // The first operation takes a second. About a hundred more arrive meanwhile, and wait for half a
  // second on average.
  assert.ok((gets?.p50Ms ?? 0) > 300, `p50 ${gets?.p50Ms}`);
  assert.equal(gets?.ok, 100);
});

Deno.test("Poisson arrivals: the gaps have the mean and deviation of an exponential", () => {
  const gaps: number[] = [];
  let last = 0;
  for (const at of poissonArrivals(200, SeededRandom.from("arrivals"))) {
    gaps.push(at - last);
    last = at;
    if (gaps.length === 20_000) break;
  }
  const mean = last / gaps.length;
  const sd = Math.sqrt(gaps.reduce((sum, gap) => sum + (gap - mean) ** 2, 0) / gaps.length);
  assert.ok(Math.abs(mean - 5) < 0.15, `mean ${mean}`);
  assert.ok(Math.abs(sd - 5) < 0.3, `sd ${sd}`);
});

Deno.test("a mix has its shares, inserts name new keys, and a seed repeats the requests", async () => {
  const requests = async () => {
    const seen: [Operation, string][] = [];
    const result = await runLoad(options({
      ...ycsb("d"),
      keys: latest(100),
      count: 4_000,
      send: (operation, key) => {
        seen.push([operation, key]);
        return Promise.resolve("ok");
      },
    }));
    return { seen, result };
  };
  const { seen, result } = await requests();
  const inserts = seen.filter(([operation]) => operation === "insert");
  assert.ok(Math.abs(inserts.length - 200) < 60, `${inserts.length} inserts`);
  assert.deepEqual(inserts.map(([, key]) => key), inserts.map((_, i) => `key-${100 + i}`));
  assert.deepEqual(result.operations.map((each) => each.operation), ["get", "insert"]);
  assert.deepEqual((await requests()).seen, seen);
});

Deno.test("warm-up is sent but not measured", async () => {
  let sent = 0;
  const result = await runLoad(options({
    warmUp: 10,
    count: 5,
    send: () => {
      sent++;
      return Promise.resolve(sent > 10 ? "ok" : "failed");
    },
  }));
  assert.equal(sent, 15);
  assert.equal(result.operations[0]?.ok, 5);
  assert.equal(result.operations[0]?.failed, 0);
});

Deno.test("a signal stops a load and keeps its results; progress is reported", async () => {
  const stop = new AbortController();
  const told: Progress[] = [];
  let sent = 0;
  const result = await runLoad(options({
    count: 1_000,
    signal: stop.signal,
    onProgress: (progress) => told.push(progress),
    send: () => {
      if (++sent === 20) stop.abort();
      return Promise.resolve("ok");
    },
  }));
  assert.equal(result.isStopped, true);
  assert.ok((result.operations[0]?.ok ?? 0) >= 20 && (result.operations[0]?.ok ?? 0) < 30);
  assert.equal(told.at(-1)?.attempted, result.operations[0]?.ok);
  assert.equal(told.at(-1)?.count, 1_000);
});

Deno.test("durationMs ends a load", async () => {
  const clock = new FakeClock();
  const result = await clock.run(runLoad(options({
    clock,
    count: 1_000,
    durationMs: 95,
    send: async () => {
      await clock.sleep(10);
      return "ok";
    },
  })));
  assert.equal(result.operations[0]?.ok, 40);
  assert.equal(result.isStopped, true);
});

Deno.test("ramp-up: clients begin one after the other, and only the full load is measured", async () => {
  const clock = new FakeClock();
  const begun: number[] = [];
  let inFlight = 0;
  const result = await clock.run(runLoad(options({
    clock,
    count: 1_000,
    durationMs: 500,
    rampUpMs: 400,
    send: async () => {
      begun[inFlight++] ??= clock.now();
      await clock.sleep(10);
      inFlight--;
      return "ok";
    },
  })));
  assert.deepEqual(begun, [0, 100, 200, 300]);
  assert.equal(result.operations[0]?.ok, 200, "four clients, 50 operations each");
  assert.equal(result.elapsedMs, 500);
});

Deno.test("ramp-up: the rate of Poisson arrivals rises evenly", () => {
  const counts = [0, 0, 0, 0, 0];
  for (const at of poissonArrivals(2_000, SeededRandom.from("ramp"), 4_000)) {
    if (at >= 5_000) break;
    counts[Math.floor(at / 1_000)]!++;
  }
  const expected = [250, 750, 1_250, 1_750, 2_000];
  for (const [second, count] of counts.entries()) {
    const mean = expected[second] as number;
    assert.ok(Math.abs(count - mean) < 5 * Math.sqrt(mean), `second ${second}: ${count}`);
  }
});

Deno.test("a curve: arrivals follow it after the ramp-up, and so does the count of the unsent", async () => {
  const arrivals = { kind: "open", ratePerSecond: 4_000, curve: parseCurve("2,0,0,4") } as const;
  const schedule = new Schedule(arrivals, options({ durationMs: 3_000, rampUpMs: 1_000 }));
  const counts = [0, 0, 0, 0];
  for (const at of schedule.starts(SeededRandom.from("curve"))) {
    if (at >= 4_000) break;
    counts[Math.floor(at / 1_000)]!++;
  }
  for (const [second, mean] of [1_000, 1_000, 0, 2_000].entries()) {
    assert.ok(Math.abs(counts[second]! - mean) <= 5 * Math.sqrt(mean), `${counts}`);
  }
  const clock = new FakeClock();
  const { unsent } = await clock.run(runLoad(options({
    clock,
    count: 100_000,
    durationMs: 3_000,
    arrivals: { ...arrivals, inFlightMax: 1 },
    send: () => clock.sleep(5_000).then(() => "ok" as const),
  })));
  assert.ok(Math.abs(unsent - 3_000) < 20, `${unsent} unsent`);
});

Deno.test("open loop: operations that were due but never sent are counted", async () => {
  const clock = new FakeClock();
  const run = (given: Partial<WallClockLoadOptions>) =>
    clock.run(runLoad(options({
      clock,
      count: 100_000,
      durationMs: 1_000,
      arrivals: { kind: "open", ratePerSecond: 1_000, inFlightMax: 1 },
      send: async () => {
        await clock.sleep(10);
        return "ok";
      },
      ...given,
    })));
  const { operations: [gets], unsent } = await run({});
  assert.ok(Math.abs((gets?.attempted ?? 0) + unsent - 1_000) < 150, `${unsent} unsent`);
  assert.ok(unsent > 700, `${unsent} unsent`);
  assert.equal((await run({ count: 5 })).unsent, 0, "it ended because all were sent");
  const stalled = { send: () => clock.sleep(5_000).then(() => "ok" as const) };
  const late = await run(stalled);
  assert.ok(Math.abs(late.unsent - 1_000) < 20, `nothing is due after the end: ${late.unsent}`);
  assert.equal((await run({ ...stalled, count: 50 })).unsent, 49);
});

Deno.test("a send that rejects ends the load with its error, in both loops", async () => {
  for (
    const arrivals of [
      { kind: "closed", concurrency: 2 },
      { kind: "open", ratePerSecond: 1e6 },
    ] as const
  ) {
    await assert.rejects(
      runLoad(options({ arrivals, send: () => Promise.reject(new Error("no such room")) })),
      /no such room/,
    );
  }
});

Deno.test("options out of range are rejected with what is allowed", async () => {
  const refused = (given: Partial<WallClockLoadOptions>) => runLoad(options(given));
  await assert.rejects(
    refused({ arrivals: { kind: "closed", concurrency: 0 } }),
    /concurrency must be a whole number from 1 to 10000: it is 0/,
  );
  await assert.rejects(refused({ count: 1.5 }), /count must be a whole number .*: it is 1.5/);
  await assert.rejects(
    refused({ arrivals: { kind: "open", ratePerSecond: 0 } }),
    /ratePerSecond must be above 0: it is 0/,
  );
  await assert.rejects(refused({ mix: [] }), /at least one above 0/);
  await assert.rejects(
    refused({ mix: [{ operation: "insert", share: 1 }], keys: among(["a"]) }),
    /keys must be able to grow/,
  );
  assert.throws(() => ycsb("E"), /YCSB mix must be one of A, B, C, D, F: it is 'E'/);
});

Deno.test("open loop: the rate is taken over the whole duration, also where it is quiet", async () => {
  for (const curve of ["0:0,6:0,6:1,8:1", "0:1,2:1,2:0,8:0"]) {
    const clock = new FakeClock();
    const { elapsedMs } = await clock.run(runLoad(options({
      clock,
      count: 100_000,
      durationMs: 8_000,
      rampUpMs: 500,
      arrivals: { kind: "open", ratePerSecond: 10, curve: parseCurve(curve) },
    })));
    assert.equal(elapsedMs, 8_000, curve);
  }
});
