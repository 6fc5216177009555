/** Draws what the clients of a question do: a mix, a trace, a YCSB file or a script. */
import { KEY_PATTERNS } from "../../lib/random/keys.ts";
import { readYcsb } from "../../lib/readers/ycsb.ts";
import { ACTS, ACTS_WITH_VALUE } from "../../lib/simulation/workload/workload_plan.ts";
import type { Dice, Json } from "./dice.ts";

interface Load {
  readonly workload: Json;
  /** The approximate duration of the load, so that faults can be timed to overlap it. */
  readonly lastsMs: number;
  readonly files?: Json;
}

/** A guess at the latency of an operation. */
const USUAL_MS = 5;

export function drawMix(dice: Dice, n: number): Load {
  const clients = dice.oneOf(1, 2, 4, 8);
  const operations = dice.oneOf(100, 200, 300);
  const pauseMs = dice.oneOf(0, 2, 10, 40);
  const lastsMs = Math.round(operations / clients * (pauseMs + USUAL_MS));
  const workload = {
    clients,
    operations,
    ...drawClientSettings(dice),
    ...dice.someOf(0.25, {
      kind: ["mix"],
      preload: [true],
      startMs: [20, 300],
      // Clients without think time get a short warm-up, because they could send thousands of
      // requests in a longer one.
      warmUpMs: [pauseMs === 0 ? 5 : lastsMs / 5],
      failover: [true],
      readBack: [0.3, 1],
      options: [[drawOptions(dice, n), drawOptions(dice, n)]],
    }),
    ...dice.someOf(0.1, { forMs: [Math.ceil(lastsMs / 2)] }),
    ...dice.someOf(0.5, { routing: ["any", "sticky", "primaries", "balancer"] }),
  };
  if (dice.chance(0.1)) {
    const trace = drawTrace(dice, operations, lastsMs);
    return { workload: { ...workload, trace, ...dice.someOf(0.5, { rate: [200] }) }, lastsMs };
  }
  const paced = { ...workload, ...drawPace(dice, clients, pauseMs) };
  if (dice.chance(0.12)) {
    const files = { workloadx: readYcsb(drawYcsb(dice)) };
    return { workload: { ...paced, ycsb: "workloadx" }, files, lastsMs };
  }
  const acts = dice.someOf(0.8, { acts: [drawActs(dice)] });
  return { workload: { ...paced, ...drawKeys(dice), ...acts }, lastsMs };
}

function drawClientSettings(dice: Dice): Json {
  return dice.someOf(0.25, { valueBytes: [8, 300], graceMs: [1, 200], sharedContexts: [true] });
}

function drawOptions(dice: Dice, n: number): Json {
  const quorum = [1, dice.integer(1, n)];
  return dice.someOf(0.3, {
    r: quorum,
    w: quorum,
    pr: quorum,
    pw: quorum,
    sloppy: [true, false],
    timeoutMs: [10, 300],
  });
}

function drawPace(dice: Dice, clients: number, pauseMs: number): Json {
  if (pauseMs === 0) return {};
  const think = dice.lightDelay(pauseMs);
  const rate = 1_000 * clients / pauseMs;
  const pace = dice.oneOf<Json>(
    { think },
    { think },
    { think, openLoop: true },
    { rate },
    { rate },
  );
  if (dice.chance(0.85)) return pace;
  const curve = dice.oneOf("flat", "day", "step", "spike", "0:10,30:80,60:10");
  return { ...pace, curve, curveMs: dice.oneOf(200, 2_000) };
}

function drawKeys(dice: Dice): Json {
  return {
    keys: dice.oneOf(3, 10, 40),
    ...dice.someOf(0.4, { pattern: KEY_PATTERNS }),
    ...dice.someOf(0.15, { skew: [0.5, 2], hotKeys: [1, 2], hotShare: [0.5], inserts: [0.1, 1] }),
    ...dice.chance(0.1) && { coreWorkload: true, ...dice.someOf(0.5, { insertRoom: [1, 4] }) },
  };
}

function drawActs(dice: Dice): Json {
  return {
    ...dice.someOf(0.3, Object.fromEntries(ACTS.map((act) => [act, [1, 3]]))),
    ...dice.someOf(0.8, { get: [2, 10] }),
    [dice.oneOf(...ACTS)]: 2,
  };
}

/**
 * Draws the start times of operations. They are whole milliseconds, so that some operations begin
 * together.
 */
function drawTimesUs(dice: Dice, count: number, lastsMs: number): number[] {
  return Array.from({ length: count }, () => 1_000 * dice.integer(0, lastsMs))
    .sort((a, b) => a - b);
}

function drawTrace(dice: Dice, count: number, lastsMs: number): Json {
  const rows = drawTimesUs(dice, count, lastsMs).map((atUs) =>
    `${atUs} ${dice.oneOf("get", "get", "put", "update", "delete")} k${dice.integer(0, 9)}`
  );
  return { rows: rows.join("\n") };
}

function drawYcsb(dice: Dice): string {
  const write = dice.oneOf("update", "insert", "readmodifywrite");
  const properties = {
    recordcount: 30,
    operationcount: 200,
    fieldlength: 4,
    readproportion: 0.5,
    updateproportion: 0,
    [`${write}proportion`]: 0.5,
    requestdistribution: dice.oneOf("uniform", "zipfian", "latest", "hotspot"),
  };
  return Object.entries(properties).map(([name, value]) => `${name}=${value}`).join("\n");
}

export function drawScript(dice: Dice, n: number, nodes: readonly string[]): Load {
  const lastsMs = dice.oneOf(40, 1_000);
  const timesUs = drawTimesUs(dice, 40, lastsMs);
  const operations = timesUs.map((atUs) => ({
    atUs,
    client: dice.integer(0, 2),
    node: dice.oneOf(...nodes),
    ...drawScriptedAct(dice),
    ...dice.someOf(0.15, { options: [drawOptions(dice, n)], waitMs: [3, 500], contextOf: timesUs }),
  }));
  return {
    workload: { kind: "script", clients: 3, ...drawClientSettings(dice), operations },
    lastsMs,
  };
}

function drawScriptedAct(dice: Dice): Json {
  if (dice.chance(0.05)) {
    const page = dice.someOf(0.5, { limit: [2], start: ["8".padEnd(32, "0")] });
    return { act: "list", key: "k", page };
  }
  const act = dice.oneOf("get", "get", ...ACTS);
  const value = dice.oneOf<Json>({}, { item: "milk" }, { value: "tea" }, { valueBase64: "AAEC" });
  return {
    act,
    key: `k${dice.integer(0, 2)}`,
    ...ACTS_WITH_VALUE.includes(act) && value,
    ...act === "get" && dice.someOf(0.2, { merge: ["latest", "union", "set"] }),
    ...act === "update" && dice.someOf(0.3, { removes: ["milk"], putsAnyway: [true] }),
  };
}
