/** Gives the files that the product writes to each reader, which must read or refuse them rightly. */
import assert from "node:assert/strict";
import { readCurveCsv } from "./curve_csv.ts";
import { describeSamples, readSamples } from "./latencies/samples.ts";
import { readTrace } from "./trace.ts";
import { readYcsb } from "./ycsb.ts";
import { readZoneMatrix } from "./zone_matrix.ts";

const LOAD =
  `operation,attempted,ok,failed,indeterminate,opsPerSecond,meanMs,sdMs,p50Ms,p90Ms,p95Ms,p99Ms,p999Ms,maxMs
get,573,573,0,0,95.5,4.937,2.997,4.047,8.927,10.271,15.631,26.383,26.383
put,30,30,0,0,5,12.842,12.585,8.823,18.127,32.735,72.206,72.206,72.206
all,603,603,0,0,100.5,5.331,4.401,4.211,9.351,11.159,17.519,72.206,72.206`;
const ROWS = `latency,operation,operations,served,mean,p50,p99,throughput,convergeMs,sd
1,all,200,100,1.6,1.3,6.6,4029,0,1.5
5,all,200,100,8.0,7.7,18.3,950,0,1.7`;
const twice = (row: (ms: number) => string) =>
  ["a", "b"].flatMap((name) => Array.from({ length: 12 }, (_, i) => `${name},${row(i + 0.5)}`))
    .join("\n");

const SUMMARY = /^refused: .*each row (stands for many requests|is a summary)/;
const UNKNOWN = /^refused: .*format is unknown/;
const COURSE = /^refused: .*students' results/;
const REFUSED = /^refused: /;
/** Each file, with what the readers of latencies and of curves say. The others must refuse it. */
const FILES: Record<string, [string, RegExp, RegExp]> = {
  "load's figures.csv": [LOAD, /^Read 12 percentiles from columns put, get/, /not loads over time/],
  "load's seconds.csv": [
    "atSeconds,seconds,get ok,get p50Ms,get p99Ms\n0,1.001,112,4.4,16.5\n1,1,92,4.4,11.5\n2,0.02,3,4,9",
    SUMMARY,
    /^Read 2 loads from column get ok of f, 92 to 112; times from column atSeconds. Format: a table. Rows .* left out \(1 of them\).$/,
  ],
  "a question's rows.csv, all.csv and runs.csv": [ROWS, SUMMARY, SUMMARY],
  "a question's slowest.csv": [
    "run,operation,seed,key,endedUs,tookMs\n1,get,16,k5,437677,12.6\n2,get,17,k9,151510,11.7",
    /^refused: .*only the slowest request/,
    /^refused: .*only the slowest request/,
  ],
  "a question's distribution": [
    `r,ms,within,slower\n${twice((ms) => `${ms},${8 * ms},${100 - 8 * ms}`)}`,
    /^refused: .*points of curves/,
    REFUSED,
  ],
  "a question's exposure.csv": ["r,loadMs,during\n1,2043,25\n2,2051,26", SUMMARY, SUMMARY],
  "a question's warned.csv": ['point,warning\n3,"At 1 of 5 points, ties"\n4,a', SUMMARY, SUMMARY],
  "a histogram": [`keys,ms,share\n${twice((ms) => `${ms},0.08`)}`, SUMMARY, REFUSED],
  "an experiment's figures": ["by,figure,ms\na,read mean,3\nb,read mean,4", SUMMARY, REFUSED],
  "an experiment's rows": [
    "cap,hints,drainMs,getP50,getP99\n2,600,25400,3,9\n64,600,1000,4,20",
    SUMMARY,
    /Warning: no column is headed as the time/,
  ],
  "counts that could be anything": [
    "merge,cause,items\nunion,lost,0\nunion,back,8",
    /Warning: .* says that column items holds latencies/,
    /Warning: no column is headed as the time/,
  ],
  "bench's table": [
    "system   op  bytes  clients  ops/s  p50 ms  p99 ms\n" +
    "dynamo  put    100        1    340   10.74   28.96\n" +
    "dynamo  get    100        1    985    3.44   13.55",
    SUMMARY,
    SUMMARY,
  ],
  "the JSON of choose and pbs": [
    JSON.stringify({
      notes: ['Measure it, run "load URL --clients 64 --workload A", and give it.'],
    }),
    UNKNOWN,
    UNKNOWN,
  ],
  "result.json": [JSON.stringify({ rows: [{ p50: 2, p99: 9 }] }, null, 2), UNKNOWN, UNKNOWN],
  "a history or an export": [
    '{"time":0,"f":"get","key":"k1"}\n{"time":900,"f":"put","key":"k2"}\n',
    UNKNOWN,
    UNKNOWN,
  ],
  "grades": [
    "student,task,result,detail\nann,clocks,pass,All 200 clusters passed every check.\nbob,ring,pass,",
    COURSE,
    COURSE,
  ],
  "answers.csv": [
    "lesson,answer,right,at,hints\nring,b,true,2026-03-01T10:00:00Z,2\nring,a,false,2026-03-01T10:01:00Z,1",
    COURSE,
    COURSE,
  ],
};

function outcomeOf(read: () => string): string {
  try {
    return read();
  } catch (error) {
    return `refused: ${error.message}`;
  }
}

for (const [name, [text, asSamples, asCurve]] of Object.entries(FILES)) {
  Deno.test(`own files: ${name}`, () => {
    assert.match(outcomeOf(() => describeSamples(readSamples(text, "f").summary)), asSamples);
    assert.match(outcomeOf(() => readCurveCsv(text, "f").about), asCurve);
    assert.match(outcomeOf(() => readTrace(text, {}).about), UNKNOWN);
    assert.match(outcomeOf(() => readYcsb(text).about), UNKNOWN);
    assert.match(outcomeOf(() => readZoneMatrix(text, undefined, {}).about), UNKNOWN);
  });
}

Deno.test("own files: load's percentiles of puts and gets give the legs, also from a spreadsheet", () => {
  for (const text of [LOAD, LOAD.replaceAll(",", ";").replaceAll(".", ",")]) {
    const medianOf = (column: string) => readSamples(text, "f", { column }).summary.medianMs;
    assert.deepEqual(["get", "put", "all"].map(medianOf), [4.047, 8.823, 4.211]);
    const { W, A, R, S } = readSamples(text, "f").legs;
    assert.deepEqual([W, A, R, S].map((leg) => Math.round(leg.mean())), [12, 12, 5, 5]);
  }
});

Deno.test("own files: a named column of summaries is read with a warning, and a log without one", () => {
  const { notes } = readSamples(ROWS, "f", { column: "convergeMs" }).summary;
  assert.match(notes.join(), /Warning: .*many requests/);
  for (const heads of ["rolling_mean,rolling_p99", "max_retries,avg_size"]) {
    const { medianMs, notes } = readSamples(`took_ms,${heads}\n7,1,2\n3,1,2`, "f").summary;
    assert.deepEqual([medianMs, notes], [5, []]);
  }
});

const tableOf = (heads: string, others: (i: number) => string) =>
  [heads, ...Array.from({ length: 21 }, (_, i) => `${1 + i * 8 % 21},${others(i)}`)].join("\n");
const saidOf = (text: string) => outcomeOf(() => describeSamples(readSamples(text, "f").summary));

Deno.test("summaries: no column beside a mean or a deviation is read in silence", () => {
  const cases = [
    ["mean_ms,ci95_ms", SUMMARY],
    ["latency_ms,upper", /Warning: column upper suggests/],
    ["latency_ms,ci_lo", /Warning: column ci_lo suggests/],
    ["latency_ms,boot_ci_low_95", /Warning: column boot_ci_low_95 suggests/],
    ["latency_ms,low", /Warning: column low suggests/],
    ["latency_ms,lower_bound", /Warning: column lower_bound suggests/],
    ["latency_ms,variance", /Warning: column variance suggests/],
    ["mean_ms,jitter_ms", /Warning: column mean_ms suggests/],
    ["latency_ms,sd_ms", /Warning: column sd_ms suggests/],
  ];
  for (const [heads, said] of cases) {
    assert.match(saidOf(tableOf(heads, (i) => `1.${i % 7}`)), said);
  }
});

Deno.test("summaries: samples and loads beside columns with such names are still read", () => {
  const cases = [
    ["latency_ms,slo_p50_ms,slo_p99_ms", () => "3,20"],
    ["latency_ms,above_median,above_p99", (i) => `${i % 2 === 0},${i === 5}`],
    ["sd_write_ms,id,max_bytes", (i) => `${i},${512 + i % 3}`],
    ["latency_ms,ci_job,max_retries", (i) => `${i % 5},${i % 3}`],
    ["latency_ms,lower,upper", (i) => `${i % 5},${i % 3}`],
    ["W,A,R,S,p50,p99", (i) => `11,11,11,${i % 3},${i % 4}`],
  ];
  for (const [heads, others] of cases) assert.match(saidOf(tableOf(heads, others)), /median 11 ms/);
  assert.match(saidOf(tableOf(...cases.at(-1))), /Warning: column p50 suggests/);
  assert.match(saidOf("label,from,to,latency_ms\na,1,2,11\nb,2,1,11"), /median 11 ms/);
  assert.match(saidOf("latency_ms,slo_p50,slo_p99\n9,3,20\n11,3,20\n12,3,20"), /median 11 ms/);
  const weeks = "week,service,requests,p50,p99\n1,web,100,1.1,8\n2,web,137,1.2,9\n3,web,90,1,7";
  assert.equal(readCurveCsv(weeks, "f").curve, "0:100,1:137,2:90");
});
