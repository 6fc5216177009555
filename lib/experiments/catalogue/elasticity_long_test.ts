import assert from "node:assert/strict";
import type { Policy } from "../../autoscale/policy.ts";
import { RangeReceiver } from "../../dynamo/membership/range_receiver.ts";
import { parseCurve } from "../../random/load_curve.ts";
import { SeededRandom } from "../../random/seeded.ts";
import { alterReplica } from "../../simulation/mutants/patches.ts";
import { runDays } from "../engines/simulated_days.ts";
import type { Row } from "../experiment.ts";
import { runPoint } from "../runner.ts";
import { prepare } from "./catalogue.ts";
import { runPolicy } from "./elasticity_run.ts";

const SMALL = { dayMs: "60000", repeats: "1" };

/**
 * Returns a bug in which the receiver of a range treats every page of keys as empty, so that ranges
 * change owners without their data. With `dropsCopies`, the former owners also fail to hand their
 * copies over before they drop them.
 */
const transfersMoveNoData = (dropsCopies: boolean) =>
  alterReplica(({ parts: { rangeReceiver, orphanedReplicas } }) => {
    rangeReceiver.onReply = function (this: RangeReceiver, conversation, transfer, reply) {
      const given = reply.status === "keys" ? { ...reply, keys: [] } : reply;
      RangeReceiver.prototype.onReply.call(this, conversation, transfer, given);
    };
    if (!dropsCopies) return;
    orphanedReplicas["send"] = function (this: typeof orphanedReplicas, { listed, owner }) {
      this["confirm"](listed, owner);
    };
  });

function failed(rows: readonly Row[]): string[] {
  return prepare("elasticity", undefined, SMALL).checks(rows, {})
    .filter(({ passed }) => !passed).map(({ name }) => name);
}

Deno.test("elasticity: a store whose transfers move no data fails the checks", () => {
  const values = prepare("elasticity", undefined, SMALL).parameters as Parameters<
    typeof runPolicy
  >[1];
  const verdicts = [undefined, transfersMoveNoData(false), transfersMoveNoData(true)].map(
    (hook) => {
      const point = { load: "varying", policy: "reactive", run: 1 } as const;
      const context = { seed: 1, random: SeededRandom.from(1), onProgress() {} };
      return failed(runPolicy(point, values, context, hook).rows).filter((name) =>
        /lost|cold/.test(name)
      );
    },
  );
  assert.deepEqual(verdicts, [
    [],
    ["copies of cold keys missing"],
    ["acknowledged writes lost", "copies of cold keys missing"],
  ]);
});

Deno.test("elasticity: a hot key that is left slow, unnamed or flapping fails the checks", async () => {
  const prepared = prepare("elasticity", undefined, SMALL);
  const { rows } = await runPoint(prepared, 0, "1", new AbortController().signal);
  const hot = (policy: string, more: Row) => ({ ...rows[0], load: "hot key", policy, ...more });
  const verdict = (more: Row) =>
    failed([
      hot("static peak", { slow: 1 }),
      hot("reactive", { slow: 2, regrowths: 0, hotKey: "key-0", ...more }),
    ]).filter((name) => name.includes("hot key"));
  assert.deepEqual(verdict({}), []);
  for (const bad of [{ slow: 55 }, { regrowths: 1 }, { hotKey: null }] as Row[]) {
    assert.equal(verdict(bad).length, 1, JSON.stringify(bad));
  }
});

Deno.test("a simulated cluster names the dead node that stalls its join, and grows on", () => {
  const policy: Policy = {
    kind: "reactive",
    nodesMin: 3,
    nodesMax: 12,
    n: 3,
    capacityPerSecond: 20,
    targetShare: 0.5,
    loadWindowMs: 4_000,
    downWindowMs: 4_000,
    periodMs: 0,
    leadMs: 0,
  };
  const { moments, lost } = runDays({
    nodes: 3,
    policy,
    capacityPerSecond: 20,
    curve: parseCurve("0:25,40:25,41:50,60:50,61:5,200:5"),
    peakPerSecond: 50,
    hotPerSecond: 0,
    dayMs: 200_000,
    days: 1,
    keysPerPartition: 1,
    outage: { atMs: 1_000, downMs: 80_000 },
    seed: 1,
    random: SeededRandom.from(1),
    onProgress() {},
  });
  const stalled = moments.filter(({ decision }) => decision?.isStalled);
  const grown = stalled.find(({ decision, members }) => (decision?.wish ?? 0) > members);
  assert.match(grown?.decision?.reason ?? "", /grow from .* stalled, as n2 is down/);
  assert.ok(stalled.every(({ decision, members }) => (decision?.wish ?? 0) >= members));
  assert.deepEqual([moments.at(-1)?.members, lost], [3, 0]);
});

Deno.test("elasticity: the gains are checked unless a parameter makes scaling harder", () => {
  const rows = ["static peak", "reactive", "predictive"].map((policy) => ({
    load: "varying",
    policy,
    keys: 120,
    dayMs: 1,
    nodeHours: 1,
    slow: 1,
    fewest: 3,
    most: 3,
    lost: 0,
    missingCopies: 0,
  }));
  const reasons = (given: Record<string, string>) =>
    prepare("elasticity", undefined, given).notChecked(rows, {}).map(({ reason }) => reason);
  assert.deepEqual(reasons({ repeats: "1", dayMs: "480000", outageHours: "0" }), []);
  assert.equal(
    reasons({ peak: "50" }).filter((reason) => /differs in peak$/.test(reason)).length,
    3,
  );
  const short = prepare("elasticity", undefined, SMALL).checks(rows, {});
  const hotKey = short.find(({ name }) => name === "each autoscaler names the hot key");
  assert.match(hotKey?.accepted ?? "", /in a day of only 60 s/);
});
