import { deepEqual, doesNotMatch, match, ok } from "node:assert/strict";
import { SeededRandom } from "../random/seeded.ts";
import { judge } from "./findings.ts";
import { type MemberReport, shortfallWithout } from "./health.ts";
import { WARNING_CODES } from "./warnings.ts";

const IDS = ["n1", "n2", "n3", "n4", "n5"];
const WELL: MemberReport = {
  ready: true,
  dataId: "disk",
  memberStatus: "member",
  recovery: { status: "settled", cause: null, ranges: 0, waitingFor: [] },
  refusesCopies: false,
  peers: {},
};
const CONFIG = { n: 3, r: 2, w: 2, pr: 0, pw: 0, sloppy: true, antiEntropyIntervalMs: 1_000 };
const RANGES = IDS.map((start, i) => (
  { start, share: 0.2, primaries: [0, 1, 2].map((step) => IDS[(i + step) % IDS.length]) }
));

/** Changes to the members' reports, by id. Null means that the member does not answer. */
type Changes = Record<string, Partial<MemberReport> | null | "removed">;

function wellBut(change: Partial<MemberReport> = {}): MemberReport {
  return { ...WELL, ...change, recovery: { ...WELL.recovery, ...change.recovery } };
}

function judged(changes: Changes, asked = {}) {
  const members = IDS.filter((id) => changes[id] !== "removed")
    .map((id) => [id, changes[id] === null ? null : wellBut(changes[id])]);
  const view = { ranges: RANGES, members: new Map(members) };
  const asker = { config: CONFIG, ...asked };
  return { view, asker, ...judge(view, asker) };
}

const warns = (...warningCodes: string[]) => ({ warningCodes });
const COPIES = { recovery: { status: "settled", ranges: 3 } };
const REFUSED = { ready: false, recovery: { status: "unconfirmed" }, ...warns("peer-unreachable") };
const STATES: Changes[string][] = [
  null,
  "removed",
  COPIES,
  REFUSED,
  { ready: false },
  { claimed: true },
  { refusesCopies: true },
  { kvAccess: "withheld" },
  { ringVersion: "2" },
  { hints: { n2: 1 } },
  { peers: { n1: { up: false } } },
  { recovery: { status: "recovering" } },
  { recovery: { status: "unconfirmed", restoring: "monday" } },
  { recovery: { status: "settled", neverComplete: ["n1"] } },
  { recovery: { status: "settled", doubtful: ["n2"], missing: [{ id: "n2", dataId: "old" }] } },
  ...WARNING_CODES.map((code) => warns(code)),
];

Deno.test("stopping: in any state, the verdict agrees with the words of the findings", () => {
  const random = SeededRandom.from("stopping");
  const pick = (all) => all[Math.floor(random.float() * all.length)];
  const seen = { safe: 0, forbidden: 0, advised: 0, cured: 0, cautioned: 0 };
  for (let trial = 0; trial < 3_000; trial++) {
    const changes = Object.fromEntries(
      IDS.filter(() => random.float() < 0.35).map((id) => [id, pick(STATES)]),
    );
    const config = { ...CONFIG, r: pick([1, 2]), w: pick([1, 2]) };
    const asked = { config, transfersLeft: pick([0, 0, 0, 4]) };
    const { view, findings, onStopping } = judged(changes, asked);
    const steps = findings.map(({ next }) => next).join("\n");
    for (const id of view.members.keys()) {
      const { reasons, cures } = onStopping(id);
      const state = `${id} in ${JSON.stringify([changes, asked])}`;
      const forbids = `stop no node|before any restart|Wait until|--watch|not safe to stop ${id}`;
      if (new RegExp(forbids).test(steps)) {
        seen.forbidden++;
        ok(reasons.length > 0, state);
      }
      if (reasons.length === 0) {
        seen.safe++;
        deepEqual(shortfallWithout(id, view, config), null, state);
      }
      // If a step restarts a member that is not safe to stop, either `status` warns of that or
      // `safe-to-stop` says to go ahead.
      for (const { code, nodes, next } of findings) {
        if (!nodes.includes(id) || !next.startsWith("Restart")) continue;
        if (reasons.length === 0) seen.advised++;
        else if (cures.length > 0) seen.cured++;
        else {
          seen.cautioned++;
          match(next, /It is not safe to stop/, `${code}: ${state}`);
        }
      }
    }
  }
  for (const [kind, count] of Object.entries(seen)) ok(count > 50, `${kind}: ${count}`);
});

Deno.test("stopping: no member may stop while owners copy after a leave", () => {
  const { findings, onStopping } = judged({ n1: COPIES });
  match(findings[0].next, /stop no node/);
  for (const id of IDS) match(onStopping(id).reasons.join(), /^n1 is recovering/);
});

Deno.test("stopping: a restart that others wait for does not wait for them", () => {
  const waiting = { transfersLeft: 4 };
  for (const n1 of [{ ...REFUSED, hints: { n2: 1 } }, { refusesCopies: true }]) {
    const { findings, onStopping } = judged({ n1 }, waiting);
    match(findings[0].next, /^Restart n1/);
    deepEqual(onStopping("n1"), { reasons: [], cures: [] });
  }
  const stuck = judged({ n1: null, n2: { peers: { n1: { up: false } } } }, waiting);
  deepEqual(stuck.onStopping("n1").reasons, []);
  // The other members still reach this member, so it takes part in the transfers.
  match(judged({ n1: null }, waiting).onStopping("n1").reasons.join(), /4 transfers left/);
});

Deno.test("stopping: a restart that costs quorums is never safe, but may be the cure", () => {
  const { findings, onStopping } = judged({ n1: REFUSED, n2: REFUSED });
  doesNotMatch(findings[0].next, /not safe/);
  match(onStopping("n1").reasons.join(), /fewer than the 2 owners/);
  deepEqual(onStopping("n1").cures, ["refused"]);
  deepEqual(judged({ n1: REFUSED, n4: warns("store-gone") }).onStopping("n1").cures, []);
});

Deno.test("stopping: the restart that drops a used name of a restore waits until it is safe", () => {
  const stepWith = (asked) => judged({ n1: warns("restore-name-used") }, asked).findings[0].next;
  doesNotMatch(stepWith({}), /not safe/);
  match(stepWith({ transfersLeft: 4 }), /It is not safe to stop n1 at present/);
});

Deno.test("stopping: the highest quorums of the members that stay count", () => {
  const { onStopping } = judged({ n3: { config: { ...CONFIG, w: 3 } } });
  match(onStopping("n2").reasons.join(), /fewer than the 3 owners that R=2 and W=3 need/);
  deepEqual(onStopping("n3").reasons, []);
});
