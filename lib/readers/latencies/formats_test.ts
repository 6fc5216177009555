import assert from "node:assert/strict";
import { LEGS } from "../../random/latency.ts";
import type { SampleOptions } from "../../tables/measurements.ts";
import { describeSamples, readSamples } from "./samples.ts";

const told = (text: string, options: SampleOptions = {}) =>
  describeSamples(readSamples(text, "m", options).summary);
const means = (text: string) => LEGS.map((leg) => readSamples(text, "m").legs[leg].mean());

function histograms(writes: readonly number[]): string {
  const rows = ["50%", "99%", "Min", "Max"].map((label, i) =>
    `${label}   ${[800, 4000, 100, 9000][i]}.00   ${writes[i]}.00   0.00`
  );
  return [
    "proxy histograms",
    "Percentile       Read Latency      Write Latency      Range Latency",
    "                     (micros)           (micros)           (micros)",
    ...rows,
  ].join("\n");
}

Deno.test("formats: failed requests are left out and counted", () => {
  const k6 = (value: number, isExpected: boolean) =>
    JSON.stringify({
      metric: "http_req_duration",
      type: "Point",
      data: { time: "2026-03-14T10:00:00Z", value, tags: { expected_response: `${isExpected}` } },
    });
  for (
    const [format, text] of [
      ["k6", `{"type":"Metric"}\n${k6(20, true)}\n${k6(0, false)}`],
      [
        "k6",
        "metric_name,timestamp,metric_value,expected_response\n" +
        "http_req_duration,7,20,true\nhttp_reqs,7,1,false\nhttp_req_duration,7,0,false",
      ],
      [
        "JMeter",
        "timeStamp,elapsed,label,success\n1773529200000,20,a,true\n1773529200001,0,a,false",
      ],
      ["JMeter", "1773529200000,20,a,200,OK,t,text,true,\n1773529200001,0,a,500,No,t,text,false,"],
      ["vegeta", "1773529200000000000,200,20000000,0,2,\n1773529200100000000,0,9000,0,0,refused"],
      ["curl", "http_code,time_total\n200,0.020000\n000,0.000100"],
      [
        "YCSB",
        "READ latency raw data: op, timestamp(ms), latency(us)\n" +
        "READ,1773529200000,20000\nREAD-FAILED,1773529200001,9\nCLEANUP,1773529200002,4",
      ],
    ] as const
  ) {
    const echo =
      `^Read 1 latency .* median 20 ms.* Format: ${format}\\..* Failed .* \\(1 of them\\)`;
    assert.match(told(text), new RegExp(echo), text);
  }
  assert.throws(() => told("timeStamp,elapsed,label,success\n7,0,a,false"), /1 requests failed/);
  const wrk = " Latency 1ms 2ms 9ms 80.0%\n 50% 1ms\n 99% 4ms\n Non-2xx or 3xx responses: 7";
  assert.match(told(wrk), /Format: wrk.* Warning: the times include failed requests/);
});

Deno.test("formats: nodetool's reads and writes, without the columns of zeros", () => {
  assert.match(
    told(histograms([0, 0, 0, 0])),
    /column Read Latency in µs: median 0\.8 ms, largest 9 ms.* Format: nodetool/,
  );
  const both = histograms([1600, 8000, 200, 18000]);
  const [w = 0, a, r = 0, s] = means(both);
  assert.deepEqual([a, s, (w / r).toFixed(3)], [w, r, "2.000"]);
  assert.match(told(both, { column: "Write" }), /median 1\.6 ms, largest 18 ms/);
  assert.throws(() => told(both, { column: "Latency" }), /they are Read Latency, Write Latency$/);
  assert.match(told(`${histograms([0, 0, 0, 0])}\n`.repeat(2)), /only the first is read/);
});

Deno.test("formats: YCSB's raw latencies, and its percentiles", () => {
  const raw = (name: string, us: number) =>
    `${name} latency raw data: op, timestamp(ms), latency(us)\n${name},1773529200000,${us}\n`;
  assert.deepEqual(means(raw("READ", 1000) + raw("CLEANUP", 4) + raw("UPDATE", 3000)), [
    3,
    3,
    1,
    1,
  ]);
  const summary = [
    "[OVERALL], RunTime(ms), 30000",
    "[READ], Operations, 3000",
    "[READ], MaxLatency(us), 9000",
    "[READ], 50thPercentileLatency(us), 800",
    "[READ], 99.9PercentileLatency(us), 4000",
  ].join("\n");
  assert.match(told(summary), /column READ in µs: median 0\.8 ms, largest 9 ms.* Format: YCSB/);
});

Deno.test("formats: other output of known tools is refused by name, whatever the flags", () => {
  const cases: [string, RegExp][] = [
    ["[READ], Operations, 30\n[READ], 99thPercentileLatency(us), 54", /YCSB .*=raw/],
    ["[UPDATE], 0, 68\n[UPDATE], 1, 1070", /YCSB .*=raw/],
    ["type total ops, op/s, mean\ntotal, 4374, 4374, 2.6", /cassandra-stress .*proxyhistograms/],
    ["#[Histogram log format version 1.3]\n0.004,1.000,7.012,HISTFAA", /HistogramLogProcessor/],
    ["http_req_duration....: avg=23ms med=21ms\nvus....: 1", /k6 .*--out csv/],
    ["Latencies [min, mean, 50] 1ms, 2ms, 2ms", /vegeta .*encode --to csv/],
    ['<testResults version="1.2">\n<httpSample t="8"/>', /JMeter .*output_format=csv/],
    ["  clat (usec): min=1, max=9, avg=2.5", /fio .*--write_lat_log/],
    ['rtt_bucket{le="0.001"} 295\nrtt_bucket{le="+Inf"} 300', /Prometheus .*histogram_quantile/],
    ["count 70\nmean 2\nstd 1\n50% 1.5\n75% 3\nmax 9", /pandas .*percentiles=/],
  ];
  for (const [text, message] of cases) {
    for (const options of [{}, { column: "2" }]) assert.throws(() => told(text, options), message);
  }
});

/** Returns a file with a header and 20 rows, in which `ms` ranges from 3 to 7 with the median 5. */
const rows = (head: string, row: (ms: number, i: number) => string) =>
  [head, ...Array.from({ length: 20 }, (_, i) => row(3 + i * 2 % 5, i))].join("\n");
const ALL_READ = /^Read 20 latencies .* median 5 ms, largest 7 ms/;

for (
  const [name, text] of Object.entries({
    "heads above rows like vegeta's": rows(
      "time,code,bytes_in,bytes_out,latency_ms",
      (ms) => `1772359200000000000,200,512,300,${ms}`,
    ),
    "heads above rows like JMeter's": rows(
      "ts,user,op,key,node,region,latency_ms,cached,bytes",
      (ms, i) => `1772359200000,4000,get,k,n1,eu,${ms},${i % 2 === 0},100`,
    ),
    "heads above rows like fio's": rows("n, user, op, size, ms", (ms) => `1, 40, 0, 512, ${ms}`),
    "a log with a ttl": rows("", (ms) => `10:00:00 INFO cache set ttl=60 took ${ms}ms`),
    "statistics beside the latencies": rows(
      "Latency (ms),,Statistic,Result",
      (ms, i) => `${ms},,${["Mean,5", "Median,5", "p90,7", "Max,7"][i] ?? ","}`,
    ),
    "classes of sizes": rows("size_class,latency_ms", (ms) => `<1KB,${ms}`),
    "a timeout": rows("timeout_ms,took", (ms) => `${ms * 100},${ms}`),
    "a W3C log": rows(
      "#Fields: date time cs-method sc-status time-taken",
      (ms) => `2026-03-01 10:00:00 GET 200 ${ms}`,
    ),
  })
) {
  Deno.test(`formats: a plain table is read as one: ${name}`, () => {
    assert.match(told(text), ALL_READ);
    assert.match(told(text), /Format: a table\./);
  });
}

for (
  const [name, text] of Object.entries({
    "curl's long JSON": rows("", (ms) => `{"certs":"${"x".repeat(3_000)}","time_total":0.00${ms}}`),
    "curl's labels with ms": rows("", (ms) => `time_total: ${ms}.0 ms`),
    "curl's response_code": rows("response_code,time_total\n000,3.0", (ms) => `200,0.00${ms}`),
    "curl's code in a line of its own": rows(
      "time_total: 3.0s\nhttp_code: 000",
      (ms) => `time_total: 0.00${ms}s\nhttp_code: 200`,
    ),
    "vegeta under its own heads": rows(
      "timestamp,code,latency,bytes_out,bytes_in,error\n1772359200000000000,0,9,0,0,refused",
      (ms) => `1772359200000000000,200,${ms}000000,0,2,`,
    ),
  })
) Deno.test(`formats: ${name}`, () => assert.match(told(text), ALL_READ));

for (
  const [name, text] of Object.entries({
    "times in other units than ping's": "get time=450us\nget time=1.2ms\nget time=1.5s",
    "a top percentile": rows("Time,TP99 latency", (ms) => `10:00,${ms}`),
    "a setting beside an unnamed column": rows("pause_ms,get", (ms) => `1000,${ms}`),
  })
) {
  Deno.test(`formats: refused, and not misread: ${name}`, () => {
    assert.throws(() => told(text), /columns|format is unknown/);
  });
}
