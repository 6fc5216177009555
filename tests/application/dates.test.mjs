// Tests the ways to read the date in a simulated run, and the mocks with which a test replaces it.
import "dynamo-simulator/globals";
import assert from "node:assert/strict";
import nodeCrypto from "node:crypto";
import { uptime } from "node:os";
import { mock, test } from "node:test";
import fakeTimers from "@sinonjs/fake-timers";
import { fuzz, simulate } from "dynamo-simulator/simulation";
import mockdate from "mockdate";
import timekeeper from "timekeeper";

const STRICT = { nodes: 1, strict: true };
const START_MS = Date.UTC(2025, 0, 1);
const MOCKED_MS = Date.UTC(2031, 5, 1);
const valueOf = async (run) => (await simulate(STRICT, run)).value;
/** Returns the years that a run shows, and checks that the run warns of a mock that it overrides. */
async function overriddenYears() {
  const { value, warnings } = await simulate({ nodes: 1 }, years);
  assert.match(warnings.join("|"), /^Seed 1 has ignored a mock of the date[^|]*$/);
  return value;
}
const years = () => [new Date(), new Date(Date.now())].map((date) => date.getUTCFullYear());

test("every way to read the date shows the time of the calling process", async () => {
  const days = new Intl.DateTimeFormat("sv", { timeZone: "UTC" });
  const { format } = days;
  const read = () => [
    Temporal.Now.instant().toString(),
    Temporal.Now.zonedDateTimeISO("Asia/Tokyo").toString(),
    Temporal.Now.plainDateTimeISO("UTC").toString(),
    Temporal.Now.plainDateISO("America/Lima").toString(),
    Temporal.Now.plainTimeISO("UTC").toString(),
    Temporal.Now.zonedDateTimeISO().timeZoneId === Temporal.Now.timeZoneId(),
    format(),
    days.formatToParts().map(({ value }) => value).join(""),
    days.format(0),
    performance.timeOrigin + performance.now() - START_MS,
  ];
  const seen = await valueOf(async (cluster) => {
    const shop = cluster.process("shop", () => {});
    cluster.skewClock("shop", -2_000);
    await cluster.sleep(1_000.25);
    assert.throws(() => Temporal.Now.plainDateISO("Nowhere"), RangeError);
    return await shop.run(read);
  });
  assert.deepEqual(seen, [
    "2024-12-31T23:59:59.00025Z",
    "2025-01-01T08:59:59.00025+09:00[Asia/Tokyo]",
    "2024-12-31T23:59:59.00025",
    "2024-12-31",
    "23:59:59.00025",
    true,
    "2024-12-31",
    "2024-12-31",
    "1970-01-01",
    -999.75,
  ]);
  assert.ok(Temporal.Now.plainDateISO().year > 2025 && format() > "2026");
  assert.equal(days.format, format);
});

test("marks, measures and the machine's uptime follow virtual time", async () => {
  const seen = await valueOf(async (cluster) => {
    const [{ startTime }, up] = [performance.mark("start"), uptime()];
    performance.mark("given", { startTime: startTime + 1 });
    await cluster.sleep(5_000);
    const measures = [["start"], [{ start: "given" }], ["start", "given"], [], [{ end: 7 }]];
    return [
      ...measures.map((args) => performance.measure("measure", ...args).duration),
      performance.measure("measure", { start: 1, duration: 2 }).duration,
      uptime() - up,
    ];
  });
  assert.deepEqual(seen, [5_000, 4_999, 1, 6_000, 7, 2, 5]);
});

if (nodeCrypto.randomUUIDv7 !== undefined) {
  test("a UUID of version 7 has the run's date, and follows from the seed", async () => {
    const draw = () => nodeCrypto.randomUUIDv7();
    const id = await valueOf(draw);
    assert.match(id, /^01941f29-7c00-7[\da-f]{3}-[89ab][\da-f]{3}-[\da-f]{12}$/);
    assert.equal(await valueOf(draw), id);
  });
}

/** Each function mocks the date, and returns a function that removes the mock. */
const MOCKS = {
  timekeeper() {
    timekeeper.freeze(MOCKED_MS);
    return timekeeper.reset;
  },
  mockdate() {
    mockdate.set(MOCKED_MS);
    return mockdate.reset;
  },
  sinon: () => fakeTimers.install({ now: MOCKED_MS, toFake: ["Date"] }).uninstall,
  ...!("Deno" in globalThis) && {
    "node:test"() {
      mock.timers.enable({ apis: ["Date"], now: MOCKED_MS });
      return () => mock.timers.reset();
    },
  },
};

/** Runs some seeds, each of which checks the date before and after it calls `install`. */
const fuzzWith = (install) =>
  fuzz({ ...STRICT, seeds: 3, kinds: [] }, async (cluster) => {
    assert.deepEqual(years(), [2025, 2025]);
    install(cluster);
    await cluster.client().put("k", "v");
    assert.deepEqual(years(), [2031, 2031]);
  });

for (const [name, install] of Object.entries(MOCKS)) {
  test(`${name}: a mock from before the run is overridden, and one in the run holds`, async () => {
    const remove = install();
    assert.deepEqual(await overriddenYears().finally(remove), [2025, 2025]);
    await fuzzWith((cluster) => cluster.onEnd(install()));
  });
}

test("a mock that a seed leaves is overridden until the next seed installs it again", async () => {
  for (const install of [MOCKS.timekeeper, MOCKS.mockdate]) {
    await fuzzWith(install);
    assert.deepEqual(await overriddenYears(), [2025, 2025]);
    install()();
  }
});

test("a mock of Date.now holds, and a date that has travelled moves with virtual time", async () => {
  const seen = await valueOf(async (cluster) => {
    const { now } = Date;
    Date.now = () => 7;
    const stubbed = await cluster.sleep(1).then(() => Date.now());
    Date.now = now;
    timekeeper.travel(MOCKED_MS);
    cluster.onEnd(timekeeper.reset);
    await cluster.sleep(5_000);
    return [stubbed, Date.now() - MOCKED_MS];
  });
  assert.deepEqual(seen, [7, 5_000]);
});

test("a mock of Temporal alone holds, although it is from before the run", async (t) => {
  const { instant } = Temporal.Now;
  t.after(() => Temporal.Now.instant = instant);
  Temporal.Now.instant = () => Temporal.Instant.fromEpochMilliseconds(MOCKED_MS);
  const read = () => Temporal.Now.instant().epochMilliseconds;
  assert.equal(await valueOf(read), MOCKED_MS);
  const { uninstall } = fakeTimers.install({ toFake: ["Date"] });
  assert.equal(await valueOf(read).finally(uninstall), MOCKED_MS);
});

test("fake timers that were given no date are overridden without a warning", async () => {
  for (const now of [0, Date.now()]) {
    const { uninstall } = fakeTimers.install({ now, toFake: ["Date"] });
    assert.deepEqual(await valueOf(years).finally(uninstall), [2025, 2025]);
  }
});

test("a mock that is set to later today is warned of", async () => {
  const { uninstall } = fakeTimers.install({ now: Date.now() + 7_200_000, toFake: ["Date"] });
  await overriddenYears().finally(uninstall);
});

test("an overridden mock is warned of although the run removes it", async () => {
  const clock = fakeTimers.install({ toFake: ["Date"] });
  const { warnings } = await simulate({ nodes: 1 }, (cluster) => {
    clock.setSystemTime(MOCKED_MS);
    cluster.onEnd(clock.uninstall);
    return years();
  });
  assert.match(warnings.join(), /ignored a mock of the date/);
});

test("setting a mock that the run overrides is warned of", async () => {
  let clock;
  const set = (ms) => async (cluster) => {
    clock ??= fakeTimers.install({ toFake: ["Date", "Temporal"] });
    clock.setSystemTime(ms);
    await cluster.client().put("k", "v");
    return [Date.now(), Temporal.Now.instant().epochMilliseconds];
  };
  try {
    const seeds = await fuzz({ nodes: 1, seeds: 2, kinds: [] }, set(MOCKED_MS));
    assert.match(seeds.warnings.join(), /Seed \d has ignored a mock of the date/);
    const { value, warnings } = await simulate({ nodes: 1 }, set(0));
    assert.match(warnings.join(), /Seed 1 has ignored a mock of the date/);
    assert.ok(value.every((ms) => ms - START_MS < 1_000 && ms >= START_MS));
  } finally {
    clock.uninstall();
  }
});
