import { deepEqual, doesNotMatch, equal, match } from "node:assert/strict";
import { findingsOf, isHealthy } from "./findings.ts";
import { disksAtRisk } from "./removals.ts";
import { type ClusterView, lossOf, type MemberReport, shortfallWithout } from "./health.ts";

const WELL: MemberReport = {
  ready: true,
  dataId: "disk",
  memberStatus: "member",
  recovery: { status: "settled", cause: null, ranges: 0, waitingFor: [] },
  refusesCopies: false,
  peers: {},
};
const QUORUMS = { r: 2, w: 2, pr: 0, pw: 0 };
const ASKER = { config: { ...QUORUMS, n: 3, sloppy: true, antiEntropyIntervalMs: 1_000 } };
const NO_LOSS = { starts: [], share: 0, waitingFor: [] };

/** Changes to the members' reports, by id. Null means that the member does not answer. */
type Changes = Record<string, Partial<MemberReport> | null | "removed">;

function viewWith(changes: Changes = {}): ClusterView {
  const members = new Map<string, MemberReport | null>();
  for (const id of ["n1", "n2", "n3", "n4"]) {
    const change = changes[id];
    if (change === "removed") continue;
    const recovery = { ...WELL.recovery, ...change?.recovery };
    members.set(id, change === null ? null : { ...WELL, ...change, recovery });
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
  // A node that has not heard from its cluster proves as little about a range as a node that
  // does not answer.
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
  const warning = (...warningCodes: string[]) => ({ warningCodes });
  const cases: [Changes, string[]][] = [
    [{}, []],
    [{ n1: { refusesCopies: false, peers: { n2: { up: true } } } }, []],
    [B_IS_LOST, ["ranges-lost n2,n3,n4"]],
    [{ n2: null, n1: cutFrom("n2") }, ["down n2"]],
    [{ n2: { ready: false } }, ["not-ready n2"]],
    [{ n2: { recovery: { status: "unconfirmed" } } }, ["recovering n2"]],
    [{ n2: { recovery: { status: "recovering" } } }, ["recovering n2"]],
    [{ n2: lacking("b") }, ["recovering n2"]],
    [{ ...B_IS_LOST, n2: lacking("ab") }, ["ranges-lost n2,n3,n4", "recovering n2"]],
    [{ n2: { memberStatus: "leaving" } }, []],
    [{ n2: { memberStatus: null } }, ["not-ready n2"]],
    [{ n2: { refusesCopies: true } }, ["copies-refused n2"]],
    [{ n2: { claimed: true, ...warning("other-cluster") } }, ["claimed n2"]],
    [{ n2: { ready: false, kvAccess: "withheld" } }, ["withheld n2"]],
    [{ n1: cutFrom("n2") }, ["cut-off n1"]],
    [{ n1: cutFrom("n2"), n2: lacking("a", "recovering") }, ["cut-off n1", "recovering n2"]],
    [{ n1: warning("single-copy", "toString") }, []],
    [{ n1: warning("peer-unreachable") }, ["cut-off n1"]],
    [{ n1: warning("peer-unreachable"), n2: null }, ["down n2"]],
    [{ n1: { ready: false, ...warning("peer-unreachable") }, n2: cutFrom("n1") }, ["refused n1"]],
    ...["keys-at-limit", "unreachable", "transfer-stalled", "other-cluster", "storage-failing"]
      .map((code) => [{ n1: warning(code) }, [`${code} n1`]]),
    [{ n1: warning("store-gone"), n3: null, n4: null }, ["store-gone n1", "down n3,n4"]],
    [{ n1: cutFrom("n4"), n4: "removed" }, ["copying n4"]],
    [{ n1: { recovery: { status: "settled", ranges: 1 } } }, ["recovering n1"]],
    [{ n1: { recovery: { status: "settled", doubtful: ["b"] } } }, ["ranges-in-doubt "]],
    [{ ...B_IS_LOST, n1: { recovery: { status: "settled", doubtful: ["a", "b"] } } }, [
      "ranges-lost n2,n3,n4",
      "ranges-in-doubt ",
    ]],
  ];
  for (const [changes, expected] of cases) {
    const grave = findingsOf(viewWith(changes), ASKER).filter(({ grave }) => grave);
    equal(isHealthy(viewWith(changes), ASKER), expected.length === 0);
    deepEqual(
      grave.map(({ code, nodes }) => `${code} ${nodes}`),
      expected,
      JSON.stringify(changes),
    );
  }
});

Deno.test("health: a finding begins with its cost, which is told once", () => {
  const told = (changes: Changes, config = {}) =>
    findingsOf(viewWith(changes), { config: { ...ASKER.config, ...config } })
      .map(({ share, text }) => `${share} ${text}`);
  deepEqual(told({ n1: null }), ["0 n1 is down. Gets and puts work."]);
  deepEqual(told({ n2: null, n3: null, n4: null }), [
    "1 100.0% of the keys cannot be read or written, because n2, n3 and n4 are down.",
  ]);
  deepEqual(told({ n1: null, n2: null }), [
    "0 n1 and n2 are down. Gets and puts work. For 75.0% of the keys, fewer than R=2 owners " +
    "answer, so a get may miss the latest write.",
  ]);
  deepEqual(told({ n1: null, n2: { refusesCopies: true } }, { sloppy: false }), [
    "0.75 75.0% of the keys cannot be written, because n1 is down. Gets of stored keys work.",
    "0 n2 refuses new keys. A full member fails puts and gets only for keys that it does not have.",
  ]);
  doesNotMatch(told({ n1: null, n2: { warningCodes: ["keys-at-limit"] } }).join(), /puts work/i);
  const alone = {
    ranges: [{ start: "a", share: 1, primaries: ["n1"] }],
    members: new Map([["n1", WELL]]),
  };
  const [{ code, share, grave }] = findingsOf(alone, ASKER);
  deepEqual([code, share, grave], ["too-few-members", 1, true]);
});

Deno.test("health: no request is said to work that a member's fault can fail", () => {
  const findings = findingsOf(viewWith({ n2: { claimed: true }, n4: null }), ASKER);
  doesNotMatch(findings.map(({ text }) => text).join(), /puts work/i);
  equal(findings[0].share, 1);
});

Deno.test("health: where requests work, the members through which they can fail are named", () => {
  const told = (changes: Changes) => findingsOf(viewWith(changes), ASKER)[0].text;
  const caveat = /Gets and puts work\. But requests that clients send to n3 can fail\./;
  match(told({ n3: { ready: false, warningCodes: ["peer-unreachable"] } }), caveat);
  match(told({ n1: null, n3: { config: { ...ASKER.config, pw: 3 } } }), caveat);
  doesNotMatch(told({ n1: null, n3: { config: { ...ASKER.config, w: 1 } } }), /can fail/);
});

Deno.test("health: a store that fails or is gone costs puts only if too few others are left", () => {
  for (const code of ["storage-failing", "store-gone"]) {
    const failed = { warningCodes: [code] };
    const [one] = findingsOf(viewWith({ n2: failed }), ASKER);
    match(one.text, /Gets and puts work/);
    deepEqual([one.share, one.grave], [0, true]);
    const [three] = findingsOf(viewWith({ n1: failed, n2: failed, n3: failed }), ASKER);
    match(three.text, /cannot be written/);
  }
});

Deno.test("health: a member that may have the last copy is not offered for removal", () => {
  match(findingsOf(viewWith({ n4: null }), ASKER)[0].next, /admin remove n4/);
  deepEqual(disksAtRisk(viewWith({ n4: null }), "n4"), undefined);
  for (const n3 of [{ ready: false }, lacking("b", "recovering")]) {
    const view = viewWith({ n4: null, n3, n1: { peers: { n3: { up: n3.ready !== false } } } });
    const findings = findingsOf(view, ASKER);
    doesNotMatch(findings.map(({ next }) => next).join(), /admin remove|Fix the network/);
  }
});

Deno.test("health: a removal needs force if W members would be down, refilling or missing", () => {
  const others = {
    removed: { n3: "removed" },
    down: { n3: null },
    refilling: { n3: { recovery: { cause: "replaced" } } },
    unchecked: { n1: { recovery: { unchecked: ["n3"] } } },
    missing: { n1: { recovery: { missing: [{ id: "n3", dataId: "d1" }] } } },
  };
  for (const [name, reports] of Object.entries(others)) {
    const view = viewWith({ n4: null, ...reports });
    deepEqual([1, 2, 3].map((w) => disksAtRisk(view, "n4", w)), [
      ["n3", "n4"],
      ["n3", "n4"],
      undefined,
    ], name);
  }
  equal(disksAtRisk(viewWith({ n4: null }), "n4", 1), undefined, "one disk alone never counts");
});

Deno.test("health: commands run as printed, and what members share is quoted once", () => {
  const lags = { warningCodes: ["lagging"], warnings: ["it lags"] };
  const urls = new Map([["n1", "http://a:1"]]);
  const asker = { ...ASKER, urls, flags: ["--secret-file", "my secret"] };
  const [{ text, next }] = findingsOf(viewWith({ n2: lags, n3: lags }), asker);
  equal(text, "n2 and n3: it lags.");
  const later = findingsOf(
    viewWith({ n2: { warningCodes: ["new"], warnings: ["it rains"] } }),
    asker,
  );
  deepEqual(later.map(({ code, text }) => [code, text]), [["unknown", "n2: it rains."]]);
  match(next, /^Run `deno task admin repair --url http:\/\/a:1 --secret-file 'my secret'`/);
});

Deno.test("health: a member may stop only if enough other owners count", () => {
  equal(shortfallWithout("n2", viewWith(), QUORUMS), null);
  const cases: [Changes[string], string][] = [
    [null, "is down"],
    ["removed", "was removed"],
    [{ ready: false }, "is not ready"],
    [{ recovery: { status: "unconfirmed" } }, "is recovering"],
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

const stepOf = (code: string, changes: Changes) =>
  findingsOf(viewWith(changes), ASKER).find((finding) => finding.code === code).next;
const warnsOf = (code: string, ...paths: string[]) => ({
  warningCodes: [code],
  warningFiles: paths.map((path) => ({ code, path })),
});

Deno.test("health: a step names the files that it means, quoted for the shell", () => {
  const n1 = { ...warnsOf("outdated-store", "/my disk/db.1", "/d/db.2"), storeFile: "/d/db" };
  const next = stepOf("outdated-store", { n1, n2: { warningCodes: ["outdated-store"] } });
  match(next, /--store '\/my disk\/db\.1' [^`]* \| [^`]* import --key KEY --in -` on n1/);
  match(next, /--store \/d\/db\.2 [^`]*` on n1/);
  match(next, /--store FILE [^`]*` \(FILE is the file that the warning of n2 names/);
  doesNotMatch(next, /--kv|--only-lost/);
  for (const code of ["store-set-aside", "certificate-expiring"]) {
    match(stepOf(code, { n1: warnsOf(code, "/a b") }), /`'\/a b'` on n1/);
    doesNotMatch(stepOf(code, { n1: { warningCodes: [code] } }), /undefined|\(\)/);
  }
  for (const code of ["store-gone", "storage-failing"]) {
    match(stepOf(code, { n1: { ...warnsOf(code), storeFile: "/d/db" } }), /`\/d\/db` on n1/);
  }
});

Deno.test("health: older data fills only what is lost, and a missing disk is merged whole", () => {
  const n2 = { ...lacking("ab"), storeFile: "/d/db" };
  const n3 = { ...lacking("b"), ...warnsOf("outdated-store", "/d/old") };
  const next = stepOf("ranges-lost", {
    n1: lacking("a"),
    n2,
    n3: { ...n3, ...lacking("ab") },
    n4: lacking("b"),
  });
  match(next, /`\/d\/db` on n2/);
  match(next, /--store FILE --partial --out - \| [^`]* import --in -`/);
  match(next, /--store \/d\/old [^`]*import --only-lost --in -`/);
  match(next, /last export.*import --only-lost --in FILE`/);
  doesNotMatch(next, /its --kv/);
});

Deno.test("health: a member that is full of tombstones is first advised to let them go", () => {
  const next = (deletedKeys: number | null, others = {}, config = {}, keysMax = 1_000) => {
    const full = { keys: 1_000, keysMax, deletedKeys, warningCodes: ["keys-at-limit"] };
    return findingsOf(viewWith({ n2: full, ...others }), { config: { ...ASKER.config, ...config } })
      .find(({ code }) => code === "keys-at-limit").next;
  };
  for (const few of [null, 0, 99]) match(next(few), /^Restart n2 with a higher --keys-max/);
  match(next(100, {}, {}, 900), /^Restart n2/, "the live keys alone fill it");
  match(next(100), /^To let the tombstones go sooner, .* shorter --tombstone-grace-ms\. If that/);
  const rarely = { tombstoneGraceMs: 5_000, reapIntervalMs: 600_000 };
  match(next(100, {}, rarely), /^To let the tombstones go sooner, .* shorter --reap-interval-ms\./);
  match(next(100, {}, { reapIntervalMs: 0 }), /^To let the tombstones go, .* --reap-interval-ms/);
  match(next(100, { n3: null }), /^First fix n3/);
  match(next(100, { n3: { warningCodes: ["reaping-overdue"] } }), /^First see reaping-overdue/);
});
