import { deepEqual, equal } from "node:assert/strict";
import {
  type ClusterView,
  lossOf,
  type MemberReport,
  shortfallWithout,
  whyUnhealthy,
} from "./health.ts";

const WELL: MemberReport = { ready: true, recovery: { status: "settled" }, peers: {} };
const QUORUMS = { r: 2, w: 2, pr: 0, pw: 0 };
const NO_LOSS = { starts: [], share: 0, waitingFor: [] };

/** A member that is changed to null does not answer. */
type Changes = Record<string, Partial<MemberReport> | null | "removed">;

function viewWith(changes: Changes = {}): ClusterView {
  const members = new Map<string, MemberReport | null>();
  for (const id of ["n1", "n2", "n3", "n4"]) {
    const change = changes[id];
    if (change !== "removed") members.set(id, change === null ? null : { ...WELL, ...change });
  }
  const ranges = [
    { start: "a", share: 0.75, primaries: ["n1", "n2", "n3"] },
    { start: "b", share: 0.25, primaries: ["n2", "n3", "n4"] },
  ];
  return { ranges, members };
}

function lacking(starts: string, status = "settled"): Partial<MemberReport> {
  return { recovery: { status, neverComplete: [...starts] } };
}

const B_IS_LOST = { n2: lacking("b"), n3: lacking("b"), n4: lacking("b") };

Deno.test("health: a range is lost only if none of its owners was ever complete", () => {
  const waitingFor = ["n2", "n3", "n4"];
  deepEqual(lossOf(viewWith(B_IS_LOST)), { starts: ["b"], share: 0.25, waitingFor });
  deepEqual(lossOf(viewWith({ ...B_IS_LOST, n3: {} })), NO_LOSS);
  deepEqual(lossOf(viewWith({ ...B_IS_LOST, n3: lacking("a") })), NO_LOSS);
  const all = { n1: lacking("a"), n2: lacking("ab"), n3: lacking("ab"), n4: lacking("b") };
  deepEqual(lossOf(viewWith(all)), {
    starts: ["a", "b"],
    share: 1,
    waitingFor: ["n1", ...waitingFor],
  });
});

Deno.test("health: a silent owner may be complete, unless a settled one has heard otherwise", () => {
  const filling = lacking("b", "recovering");
  const startsOf = (changes: Changes) => lossOf(viewWith(changes)).starts;
  deepEqual(startsOf({ n2: null, n3: null, n4: null }), []);
  deepEqual(startsOf({ n2: filling, n3: filling, n4: null }), []);
  deepEqual(startsOf({ n2: filling, n3: filling, n4: filling }), ["b"]);
  deepEqual(startsOf({ n2: filling, n3: lacking("b"), n4: null }), ["b"]);
  // A node that has not heard of its cluster says as little as a silent one.
  deepEqual(startsOf({ ...B_IS_LOST, n4: { memberStatus: null } }), ["b"]);
  deepEqual(startsOf({ n2: filling, n3: filling, n4: { memberStatus: null } }), []);
});

Deno.test("health: a removed owner has no data, and nobody waits for it", () => {
  const gone = { n3: "removed", n4: "removed" } as const;
  deepEqual(lossOf(viewWith(gone)), NO_LOSS);
  deepEqual(lossOf(viewWith({ ...gone, n2: null })), NO_LOSS);
  deepEqual(lossOf(viewWith({ ...gone, n2: lacking("b", "recovering") })).waitingFor, ["n2"]);
  deepEqual(lossOf(viewWith({ ...gone, n2: "removed" })), {
    starts: ["b"],
    share: 0.25,
    waitingFor: [],
  });
});

Deno.test("health: each fault alone makes a cluster unhealthy", () => {
  const cutFrom = (id: string) => ({ peers: { [id]: { up: false } } });
  const cases: [Changes, string[]][] = [
    [{}, []],
    [{ n1: { refusesCopies: false, peers: { n2: { up: true } } } }, []],
    [B_IS_LOST, ["1 range is lost"]],
    [{ n1: "removed", n2: "removed", n3: "removed", n4: lacking("b") }, ["2 ranges are lost"]],
    [{ n2: null, n1: cutFrom("n2") }, ["n2 is down"]],
    [{ n2: { ready: false } }, ["n2 is not ready"]],
    [{ n2: { recovery: { status: "unconfirmed" } } }, ["n2 is unconfirmed"]],
    [{ n2: { recovery: { status: "recovering" } } }, ["n2 is recovering"]],
    [{ n2: lacking("b") }, ["n2 is recovering"]],
    [{ ...B_IS_LOST, n2: lacking("ab") }, ["1 range is lost", "n2 is recovering"]],
    [{ n2: { memberStatus: "leaving" } }, []],
    [{ n2: { memberStatus: null } }, ["n2 does not serve as a member"]],
    [{ n2: { refusesCopies: true } }, ["n2 refuses new keys"]],
    [{ n1: cutFrom("n2") }, ["some members do not reach each other"]],
    [{ n1: { warningCodes: ["single-copy", "toString"] } }, []],
    [{ n1: { warningCodes: ["peer-unreachable"] } }, ["some members do not reach each other"]],
    [{ n1: { warningCodes: ["peer-unreachable"] }, n2: null }, ["n2 is down"]],
    [{ n1: { warningCodes: ["keys-at-limit"] } }, ["n1 has reached its limit of keys"]],
    [{ n1: { warningCodes: ["unreachable"] } }, ["n1 is not reached by its peers"]],
    [{ n1: { warningCodes: ["transfer-stalled"] } }, ["n1 has transfers that cannot end"]],
    [{ n1: { warningCodes: ["other-cluster"] } }, ["n1 is in contact with a second cluster"]],
    [{ n1: cutFrom("n4"), n4: "removed" }, ["1 range is being copied after a removal"]],
    [{ n1: { recovery: { status: "settled", ranges: 1 } } }, ["n1 is recovering"]],
    [{ n1: { recovery: { status: "settled", doubtful: ["b"] } } }, ["1 range is in doubt"]],
    [{ ...B_IS_LOST, n1: { recovery: { status: "settled", doubtful: ["a", "b"] } } }, [
      "1 range is lost",
      "1 range is in doubt",
    ]],
  ];
  for (const [changes, reasons] of cases) {
    deepEqual(whyUnhealthy(viewWith(changes)), reasons, JSON.stringify(changes));
  }
});

Deno.test("health: a member may stop only if enough other owners count", () => {
  equal(shortfallWithout("n2", viewWith(), QUORUMS), null);
  const cases: [Changes[string], string][] = [
    [null, "is down"],
    ["removed", "was removed"],
    [{ ready: false }, "is not ready"],
    [{ recovery: { status: "unconfirmed" } }, "is unconfirmed"],
    [{ refusesCopies: true }, "refuses new keys"],
    [lacking("b"), "lacks the data of some ranges"],
  ];
  for (const [n4, cause] of cases) {
    const view = viewWith({ n4 });
    const expected = { needed: 2, share: 0.25, causes: [`n4 ${cause}`] };
    deepEqual(shortfallWithout("n2", view, QUORUMS), expected);
    equal(shortfallWithout("n1", view, QUORUMS), null, "n1 shares no range with n4");
    equal(shortfallWithout("n4", view, QUORUMS), null, "its own fault is no reason");
  }
  equal(shortfallWithout("n1", viewWith({ n2: lacking("b") }), QUORUMS), null);
});

Deno.test("health: the largest of the quorums decides how many owners must stay", () => {
  for (const name of Object.keys(QUORUMS)) {
    const shortfall = shortfallWithout("n1", viewWith(), { ...QUORUMS, [name]: 3 });
    deepEqual(shortfall, { needed: 3, share: 0.75, causes: [] }, name);
  }
});
