/** Tests the fields of an export page other than its records, on which an export relies. */
import { deepEqual, equal, rejects } from "node:assert/strict";
import { positionOf } from "../../lib/dynamo/ring/position.ts";
import { onNode, withNode } from "../rest/rest_under_test.ts";
import { readPage } from "./read_page.ts";

const at = (digits: string) => digits.padEnd(32, "0");

/** Replaces a property of the object with the given getter. */
function override(object: object, name: string, get: () => unknown): void {
  Object.defineProperty(object, name, { get, configurable: true });
}

onNode.test("page: the first has a mark and no records", async ({ service, put }) => {
  await put("/kv/k", "v");
  const { records, end, moved, recovering, mark } = await readPage(service, {});
  deepEqual([records, end, moved, recovering], [[], null, true, false]);
  equal((await readPage(service, { to: at("8") })).end, at("8"));
  const before = await readPage(service, { since: mark, to: positionOf("k") });
  deepEqual([before.records, before.end], [[], positionOf("k")]);
});

onNode.test("page: it has at most 2,000 records", async ({ service }) => {
  const { mark } = await readPage(service, {});
  const limits: unknown[] = [];
  service.store.scan = ({ limit, bytesMax }) => {
    limits.push([limit, bytesMax]);
    return Promise.resolve({ records: [], unreadable: [], next: null });
  };
  await readPage(service, { since: mark });
  deepEqual(limits, [[2_000, 2 ** 20]]);
});

Deno.test("page: it has a write that was acknowledged before it reached the disk", () =>
  withNode(async ({ service, put }) => {
    const { mark } = await readPage(service, {});
    const { host } = service;
    const diskWritten = host.diskWritten.bind(host);
    host.diskWritten = () => put("/kv/k", "v").then(diskWritten);
    deepEqual((await readPage(service, { since: mark })).records.map(({ key }) => key), ["k"]);
  }, { config: { durability: "buffered" } }));

onNode.test("page: only ranges count that were complete before and after the scan", async ({ service }) => {
  const ranges = (...names: string[]) =>
    names.map(([start = "", end = ""]) => ({ start: at(start), end: at(end) }));
  const { mark } = await readPage(service, {});
  let complete = ranges("01", "13", "34", "45", "56", "89");
  override(service.replica, "completeRanges", () => complete);
  service.store.scan = () => {
    complete = ranges("01", "13", "34", "57", "78", "89");
    return Promise.resolve({ records: [], unreadable: [], next: null });
  };
  const page = await readPage(service, { since: mark, from: at("2"), to: at("8") });
  deepEqual(page.complete, ranges("13", "34"));
});

onNode.test("page: a mark is good for one more era of the same start", async ({ service }) => {
  const { membership } = service.replica;
  const { mark } = await readPage(service, {});
  const moved = async (era: number, since = mark) => {
    override(membership, "era", () => era);
    return (await readPage(service, { since })).moved;
  };
  deepEqual([await moved(1), await moved(2), await moved(0, `other${mark}`)], [false, true, true]);
});

onNode.test("page: a disk that is withheld gives none, nor does a node that stops", async ({ service }) => {
  override(service.replica, "whyDiskWithheld", () => "it may be outdated");
  const refusal = async () => (await readPage(service, {}).catch((error) => error)).problem;
  const { detail, definite } = await refusal();
  deepEqual([detail, definite], ["it may be outdated", true]);
  service.stopAccepting();
  await rejects(readPage(service, {}), /stopping/);
});

onNode.test("page: a lost record is left out, and the node warns of it", async ({ service }) => {
  await service.store.store({ key: "k", siblings: [], isLost: true }, positionOf("k"));
  const { mark } = await readPage(service, {});
  deepEqual((await readPage(service, { since: mark })).records, []);
  equal(service.warnings(true).filter(({ code }) => code === "record-lost").length, 1);
});
