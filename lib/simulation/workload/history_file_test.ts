import assert from "node:assert/strict";
import { Run } from "../run.ts";
import { parseScenario } from "../scenario/scenario.ts";
import { type HistoryEntry, HistoryExport, HistoryWriter } from "./history_file.ts";

Deno.test("history file: each process has one operation open, and ends with one of unknown outcome", () => {
  const run = Run.start(parseScenario({
    seed: 4,
    nodes: 5,
    workload: { operations: 1_500, clients: 6, keys: 4, think: "2" },
    faults: [1, 2, 3, 4, 5].map((i) => ({
      kind: "kill",
      atMs: 200 * i,
      downMs: 500,
      node: `n${i}`,
    })),
  }));
  const lines: HistoryEntry[] = [];
  run.driver.history.listener = new HistoryExport((entry) => {
    lines.push(JSON.parse(JSON.stringify(entry)));
  });
  while (!run.advance(100_000));
  const open = new Map<number, HistoryEntry>();
  const ended = new Set<number>();
  const written = new Map<unknown, number>();
  lines.forEach((line, i) => {
    assert.equal(line.index, i);
    assert.ok(line.time >= (lines[i - 1]?.time ?? 0));
    const { process } = line;
    if (line.type === "invoke") {
      assert.ok(!open.has(process) && !ended.has(process), `line ${i}`);
      open.set(process, line);
      if (line.f === "write") written.set(line.value, i);
      if (line.context !== null) {
        assert.deepEqual([lines[line.context]?.type, lines[line.context]?.key], ["ok", line.key]);
      }
      return;
    }
    const { f, key } = open.get(process) as HistoryEntry;
    assert.deepEqual([line.f, line.key], [f, key]);
    open.delete(process);
    if (line.type === "info") ended.add(process);
    if (line.f === "read" && line.type === "ok") {
      for (const value of line.value ?? []) assert.ok(written.has(value), `line ${i}: ${value}`);
    }
  });
  assert.equal(open.size, 0);
  const count = (type: string) => lines.filter((line) => line.type === type).length;
  const { operations, healingReads } = run.result();
  assert.equal(count("ok"), operations.ok + healingReads.ok);
  assert.equal(count("info"), operations.indeterminate);
  assert.ok(count("info") > 0 && count("fail") > 0);
});

Deno.test("history file: a client with two operations open is two processes", () => {
  const lines: HistoryEntry[] = [];
  const writer = new HistoryWriter((entry) => void lines.push(entry));
  const read = { f: "read", key: "k", value: null, client: null, context: null } as const;
  const first = writer.invoke(1, read);
  const second = writer.invoke(1.5, read);
  assert.equal(writer.complete(2, second, { type: "ok", values: ["a", "b"] }), 2);
  writer.complete(3, first, { type: "fail", values: null, error: "no answer" });
  assert.deepEqual(lines.map(({ process, time }) => [process, time]), [
    [0, 1_000],
    [1, 1_500],
    [1, 2_000],
    [0, 3_000],
  ]);
});

Deno.test("history file: a script's value is UTF-8 text, or else one character for each byte", () => {
  const get = (atUs, key) => ({ atUs, client: 0, act: "get", key, node: "n1" });
  const put = (atUs, key, value) => ({ ...get(atUs, key), act: "put", ...value });
  const operations = [
    put(1_000, "text", { value: "Käse 🧀" }),
    put(2_000, "bytes", { valueBase64: "/w==" }),
    get(100_000, "text"),
    get(101_000, "bytes"),
  ];
  const run = Run.start(parseScenario({ workload: { kind: "script", operations } }));
  const lines: HistoryEntry[] = [];
  run.driver.history.listener = new HistoryExport((entry) => void lines.push(entry));
  while (!run.advance(100_000));
  const read = (key) =>
    lines.find((line) => line.type === "ok" && line.f === "read" && line.key === key).value;
  assert.deepEqual(["text", "bytes"].map(read), [["w1 Käse 🧀"], ["w2 ÿ"]]);
});
