/** Tests `RingReader` against members that move keys, fail, join and leave at chosen moments. */
import { deepEqual, equal, rejects } from "node:assert/strict";
import { ClusterError } from "../../../cluster/client/cluster_error.ts";
import { NodeError } from "../../../lib/client/node_requests.ts";
import { type Position, toPosition } from "../../../lib/dynamo/ring/position.ts";
import { versioning } from "../../../lib/dynamo/versions/versions.ts";
import { at, DOWN, known, record, type Script, ScriptedMembers } from "./members_under_test.ts";
import { RingReader } from "./ring_reader.ts";

type First = ConstructorParameters<typeof RingReader>[1];

async function read(script: Script, first: First = [known("n1"), known("n2")], isPartial = false) {
  using members = new ScriptedMembers(script);
  const reader = new RingReader(members, first, versioning("dvv"), isPartial);
  const windows = await Array.fromAsync(reader.windows());
  const keys = windows.flatMap(({ records }) => records)
    .map(({ key, siblings }) => `${key}:${siblings.map(({ dot }) => dot[1])}`);
  const done = windows.map((window) => window.done);
  return { keys, done, missed: Object.fromEntries(reader.missed), members, reader };
}

/** Ends the page after a sixteenth of the ring. */
function sixteenth(from: Position): { end?: Position } {
  return from[0] === "f" ? {} : { end: at((parseInt(from[0] as string, 16) + 1).toString(16)) };
}

Deno.test("ring reader: pages are cut at the shortest, merged, and put in ring order", async () => {
  const { keys, done, missed, members } = await read(({ id, from }) =>
    id === "n1" ? { records: [record("2-b"), record("3"), record("4"), record("9", 2)] } : {
      records: [record("1"), record("2-a"), record("3", 2), record("4", 2), record("9")],
      ...from === at("0") && { end: at("4") },
    }
  );
  deepEqual([keys, missed], [["1:1", "2-a:1", "2-b:1", "3:2", "4:2", "9:2"], {}]);
  deepEqual([done[0], done.at(-1)], [0.25, 1]);
  // After a full page, the next window is three quarters as wide as that page, and then grows by an
  // eighth each time.
  const ends = members.requestsOf("n1").slice(0, 4).map(({ to }) => to?.slice(0, 3));
  deepEqual(ends, [undefined, undefined, "700", "a60"]);
  deepEqual(members.requestsOf("n1").slice(0, 3).map(({ since }) => since), [null, "n1.0", "n1.1"]);
});

Deno.test("ring reader: a record without versions is left out", async () => {
  deepEqual((await read(() => ({ records: [{ ...record("1"), siblings: [] }] }))).keys, []);
});

Deno.test("ring reader: a round in which a record has moved is read again, half as wide", async () => {
  const { keys, members } = await read(({ id, nth }) => {
    if (nth === 2) return id === "n1" ? { moved: true } : { records: [record("9")] };
    return { records: [record("9", 2)], ...nth === 1 && { end: at("8") } };
  });
  deepEqual(keys, ["9:2"]);
  const ends = members.requestsOf("n1").slice(2, 4).map(({ to }) => to?.slice(0, 2));
  deepEqual(ends, ["e0", "b0"]);
});

Deno.test("ring reader: a member that is alone is also read half as wide after a move", async () => {
  const { members } = await read(({ nth }) => ({ moved: nth < 2 }), [known("n1")]);
  equal(members.requests[2]?.to?.slice(0, 2), "80");
});

Deno.test("ring reader: the narrowest window has one position, and grows again", async () => {
  let ends: (Position | null)[] = [];
  const script: Script = ({ nth, to }) => {
    ends = [...ends, to];
    if (nth === 5) throw new Error("enough");
    return nth === 1 ? { end: toPosition(1n) } : { moved: nth <= 2 };
  };
  await rejects(read(script, [known("n1")]), /enough/);
  deepEqual(ends.slice(2), [2n, 2n, 4n, 7n].map(toPosition));
});

Deno.test("ring reader: it gives up after two minutes without progress, however long it has run", async () => {
  equal((await read(({ from }) => ({ ...sixteenth(from), ms: 50_000 }))).done.at(-1), 1);
  let rounds = 0;
  const moving = read(() => ({ moved: true, ms: ++rounds <= 4 ? 30_000 : 1 }), [known("n1")]);
  await rejects(moving, /move too often/);
  equal(rounds, 5);
});

Deno.test("ring reader: a round in which a member has failed does not count", async () => {
  // The round must be discarded: n2 may have reaped a tombstone after n1 sent the value that it had
  // deleted.
  const { keys, missed } = await read(({ id, nth }) => {
    if (id === "n1") return { records: nth === 1 ? [record("1")] : [] };
    return nth === 0 ? {} : { failure: DOWN };
  });
  deepEqual([keys, missed], [[], { n2: "it is down" }]);
});

Deno.test("ring reader: members that come are read, and those that have gone are not", async () => {
  const news = [known("n2", "removed"), known("n3", "leaving", 2), known("n4", "left", 2)];
  const stale = [known("n2"), known("n3", "removed", 1), known("n4", "member", 2)];
  const { keys, missed } = await read(({ id, nth }) => ({
    members: nth === 0 ? [] : id === "n1" ? news : stale,
    records: [record(id.slice(1))],
  }));
  deepEqual([keys, missed], [["1:1", "3:1"], {}]);
  const left = await read(({ id }) => ({
    members: [known("n2", "left", 1)],
    records: [record(id.slice(1))],
  }));
  deepEqual(left.keys, ["1:1"]);
});

Deno.test("ring reader: a member is asked where it first answered, until that fails", async () => {
  const { members, missed } = await read(({ id, nth }) => ({
    members: [{ ...known("n2", "member", 1), url: "http://n2:2" }],
    ...id === "n2" && nth === 1 && { failure: DOWN },
  }));
  const urls = members.requestsOf("n2").slice(0, 4).map(({ url }) => url);
  deepEqual([urls, missed], [["http://n2", "http://n2", "http://n2:2", "http://n2:2"], {}]);
});

Deno.test("ring reader: a failing member is asked ever more rarely, the slower it is", async () => {
  // A round takes 125 ms, and each earlier failure of a member adds ten times that to the pause
  // before it is asked again.
  const pauses = async (first?: First) => {
    const { members } = await read(
      ({ id, from }) => id === "n1" ? { ...sixteenth(from), ms: 125 } : { failure: DOWN },
      first,
    );
    const startMs = members.requests[0]?.atMs as number;
    return members.requestsOf("n2").slice(0, 4).map(({ atMs }) => atMs - startMs);
  };
  deepEqual(await pauses(), [0, 125, 1_500, 4_125]);
  deepEqual(await pauses([known("n1"), { ...known("n2"), failure: DOWN }]), [
    1_000,
    2_375,
    5_000,
    8_875,
  ]);
});

Deno.test("ring reader: a member that fails at once is left alone for a quarter of a second", async () => {
  const { members } = await read(({ id, from, nth }) => {
    if (id === "n2") return { failure: DOWN };
    return { ...sixteenth(from), ms: nth < 2 ? 0 : nth === 2 ? 249 : 1 };
  });
  deepEqual(members.requestsOf("n2").slice(0, 3).map(({ atMs }) => atMs % 1_000), [0, 0, 250]);
});

Deno.test("ring reader: a wrong secret ends it, and another node or an old release is named", async () => {
  const refusal = (code: string) =>
    new ClusterError(
      "refused",
      code,
      new NodeError({ definite: true, error: { code, message: "", status: 400 } }),
    );
  const withN2 = (answer: ReturnType<Script>) => read(({ id }) => id === "n2" ? answer : {});
  await rejects(withN2({ failure: refusal("unauthorized") }), /unauthorized/);
  deepEqual((await withN2({ node: "n3" })).missed, { n2: "http://n2 is not n2" });
});

Deno.test("ring reader: every position needs a complete owner", async () => {
  const owning = (...ranges: string[]): Script => ({ id }) => {
    const [start = "", end = ""] = ranges[Number(id.slice(1)) - 1] ?? "";
    return { complete: [{ start: at(start), end: at(end) }], recovering: id === "n2", ms: 501 };
  };
  const { missed } = await read(owning("c4", "4c"));
  deepEqual(missed, { n2: "its disk is not known to be complete yet" });
  await rejects(read(owning("c4", "48")), /range at 80+ has no reachable owner .*\(n2: its disk/);
  await rejects(
    read(owning("04"), [known("n1")]),
    /range at 40+ .*\(it is being moved, or is lost/,
  );
  deepEqual((await read(owning("00"), [known("n1")])).done, [1]);
});

Deno.test("ring reader: it waits for an owner as long as the timeout, each time, and asks all", async () => {
  const { members, keys } = await read(({ id, nth, from }) => {
    if (id === "n2") return { failure: DOWN };
    const hasGap = [0, 1, 3].includes(nth);
    return {
      records: [record("1"), record("9")],
      ms: nth === 1 ? 1_000 : nth === 2 ? 2_000 : 0,
      ...hasGap && { complete: [] },
      ...nth === 2 && from === at("0") && { end: at("8") },
    };
  });
  deepEqual(keys, ["1:1", "9:1"]);
  equal(members.requestsOf("n2").length, 4);
});

Deno.test("ring reader: a damaged record needs a copy, and a sound and complete owner", async () => {
  const damage = (key: string | null, digits = "4") => ({
    damaged: [{ position: at(digits), key }],
  });
  const elsewhere = { complete: [{ start: at("8"), end: at("0") }] };
  const withPages = (...pages: ReturnType<Script>[]) =>
    read(({ id }) => pages[Number(id.slice(1)) - 1], pages.map((_, i) => known(`n${i + 1}`)));
  const copy = { records: [record("4-a")] };
  deepEqual((await withPages(damage("4-a"), copy)).missed, {
    n1: "it has a damaged record of '4-a'",
  });
  const { missed } = await withPages(damage(null), { ...copy, ...elsewhere }, {});
  deepEqual(missed, { n1: `it has a damaged record at ${at("4")}` });
  const lost = /n1 has a damaged record .* no other owner has a copy/;
  await rejects(withPages(damage("4-b"), copy), lost);
  await rejects(withPages(damage(null), { records: [record("5")] }), lost);
  await rejects(withPages(damage("4-a"), { ...copy, ...elsewhere }), lost);
  await rejects(withPages(damage("4-a"), { ...copy, ...damage(null) }), lost);
  // A damaged record beyond the window's end is judged only in its own window, where the other
  // owner's copy appears.
  const later = await read(({ id, from }) => {
    if (id === "n1") return from <= at("4") ? damage("4-a") : {};
    return { ...copy, ...from === at("0") && { end: at("4") } };
  });
  deepEqual(later.keys, ["4-a:1"]);
});

Deno.test("ring reader: it pauses before it asks for an owner again", async () => {
  let hasPaused = false;
  await read(({ nth }) => {
    if (nth === 0) setImmediate(() => hasPaused = true);
    equal(hasPaused, nth > 0);
    return nth === 0 ? { complete: [] } : {};
  }, [known("n1")]);
});

Deno.test("ring reader: a partial read names its gaps and damaged records, and has the rest", async () => {
  const complete = [{ start: at("2"), end: at("4") }, { start: at("6"), end: at("e") }];
  const damaged = [{ position: at("7"), key: "7" }];
  const script: Script = ({ from }) => ({
    complete,
    damaged,
    records: [record("1"), record("3"), record("f")],
    ms: 300,
    ...from === at("0") && { end: at("5") },
  });
  await rejects(read(script), /no reachable owner .*--partial saves the rest/);
  const { keys, reader } = await read(script, undefined, true);
  deepEqual([keys, reader.damaged], [["1:1", "3:1", "f:1"], damaged]);
  const gaps = reader.gaps.map(({ start, end }) => `${start[0]}-${end[0]}`);
  deepEqual([gaps.slice(0, 3), gaps[3]?.[0], gaps.at(-1)?.[2]], [["0-2", "4-5", "5-6"], "e", "0"]);
});

Deno.test("ring reader: a partial read fails if no member can be read", async () => {
  await rejects(read(() => ({ failure: DOWN, ms: 300 }), undefined, true), /it is down.*--store/);
});
