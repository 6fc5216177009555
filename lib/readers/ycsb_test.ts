import assert from "node:assert/strict";
import { fileWarnings } from "./named_files.ts";
import { readYcsb } from "./ycsb.ts";

const read = (...lines: string[]) =>
  readYcsb(["recordcount=200", "operationcount=400", ...lines].join("\r\n"));

Deno.test("YCSB: defaults apply and are named, as are unread properties", () => {
  const { fields, about } = read("table=carts", "target=0");
  assert.deepEqual(fields, {
    keys: 200,
    operations: 400,
    valueBytes: 1000,
    acts: { get: 0.95, "put-with-context": 0.05 },
    pattern: "uniform",
    coreWorkload: true,
    preload: true,
    sharedContexts: true,
  });
  assert.match(about, /defaults give readproportion=0.95.*1 property \(table\)/);
});

Deno.test("YCSB: Java's syntax, and each optional field", () => {
  const cases: [string, string, unknown][] = [
    ["! note \\\nthreadcount : 1\\\n  6", "clients", 16],
    ["target 50", "rate", 50],
    ["target=50 \t", "rate", 50],
    ["t\\u0061rget=\\u0035", "rate", 5],
    ["target=50\nreadmodifywriteproportion=1", "rate", 75],
    ["target=50\nscanproportion=3", "rate", 12.5],
    ["recordcount=9000000000", "keys", 9e9],
    ["operationcount=0", "operations", undefined],
    ["maxexecutiontime=30", "forMs", 30_000],
    ["maxexecutiontime=0", "forMs", undefined],
    ["maxexecutiontime=-1", "forMs", undefined],
    ["fieldcount=1\nfieldlength=2", "valueBytes", 8],
    ["insertproportion=0.05", "inserts", 0.5],
    ["readmodifywriteproportion=1", "operations", 600],
    ["scanproportion=3", "operations", 100],
    ["requestdistribution=hotspot", "hotKeys", 40],
    ["requestdistribution=zipfian", "pattern", "scrambled-zipfian"],
    ["requestdistribution=zipfian\nzipfianconstant=1.2", "skew", 1.2],
  ];
  for (const [text, name, value] of cases) assert.equal(read(text).fields[name], value, text);
  assert.match(read("scanproportion=3").about, /scans, which are 75/);
});

Deno.test("YCSB: each behaviour that a run does not follow is named", () => {
  const cases: [string, RegExp][] = [
    ["readallfields=True", /YCSB would have one thread.*Nothing was left out/],
    ["readallfields=false", /Left out: reads of a single field/],
    ["writeallfields=false", /Left out: updates of a single field/],
    ["target=5", /Left out: YCSB's even pace/],
    ["readmodifywriteproportion=1", /Nothing was left out/],
    ["requestdistribution=zipfian\ninsertproportion=900", /Left out: a part of the zipfian/],
    ["insertstart=5\ntable=t", /Left out: .*insertstart and table/],
    ["maxexecutiontime=9", /400 operations or 9 seconds, whichever.*Nothing was left out/],
    ["maxexecutiontime=9\noperationcount=0", /of 9 seconds on.*at most 10,000,000 operations/],
  ];
  for (const [text, about] of cases) assert.match(read("writeallfields=true", text).about, about);
});

Deno.test("YCSB: refusals name the cause", () => {
  assert.throws(() => readYcsb("[READ], Operations, 5"), /format is unknown/);
  assert.throws(() => read("readproportion=0,5"), { line: 3 });
  assert.throws(() => read("# note\r\n\r\ntable=a\\\r\n  b\r\ntarget=\\\r\n  x"), { line: 7 });
  assert.throws(() => read("workload=TimeSeriesWorkload"), /CoreWorkload/);
  assert.throws(() => read("requestdistribution=sequential"), /latest or hotspot/);
  assert.throws(() => read("readproportion=0", "updateproportion=0"), /no operation remains/);
});

Deno.test("YCSB: a reading that an earlier release saved gets a warning", () => {
  const read = readYcsb("recordcount=10");
  const { coreWorkload: _, ...fields } = read.fields;
  const warnings = fileWarnings(new Map([["new", read], ["old", { ...read, fields }]]));
  assert.match(warnings.join("\n"), /^old: an earlier release.*$/);
});
