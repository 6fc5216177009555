import assert from "node:assert/strict";
import { readCurveCsv } from "../curve_csv.ts";
import { readSamples } from "./samples.ts";

const LOCUST = "Timestamp,Name,Requests/s,Failures/s,50%,99%\n" +
  "1773529200,Aggregated,50,0,7,20\n1773529201,Aggregated,70,0,6,25";

Deno.test("unknown format: text that is no table is refused as unknown", () => {
  for (
    const text of [
      'Benchmark\n  1000 requests in 0.1 seconds\n  setting "sync": no\n\nAll done\nBye',
      '{\n  "run": "a",\n  "latency": {\n    "p50": 2,\n    "p99": 9\n  }\n}',
      '{"run":"a","latency":{"p50":2,"p99":9}}',
      '{"op":"get","ms":2}\n{"op":"put","ms":3}\n{"op":"get","ms":2}',
      "<html>\n<body>\n<p>Not found</p>\n</body>\n</html>",
      "scaling factor: 1\nquery mode: simple\nnumber of clients: 10\n" +
      "number of transactions per client: 1000\nlatency average = 11.0 ms\n" +
      "tps = 896.9 (without initial connection time)",
    ]
  ) {
    const message = /line 1: the format is unknown.* p50,2ms/;
    assert.throws(() => readSamples(text, "m"), { message, option: undefined }, text);
    assert.throws(() => readCurveCsv(text, "m"), /the format is unknown.* time,load/, text);
  }
});

Deno.test("unknown format: a tool without a reader is named, and no flag is advised", () => {
  for (
    const [name, text] of [
      ["redis-benchmark", '====== GET ======\n  9 requests completed in 0.1 seconds\n  a "b": no'],
      ["redis-benchmark", '"test","rps","avg_latency_ms"\n"GET","9000.0","0.2"'],
      ["memtier_benchmark", "Type  Ops/sec  Hits/sec  Misses/sec  p50 Latency\nGets  9  9  0  0.2"],
      ["Locust", LOCUST],
    ] as const
  ) {
    const message = new RegExp(`unknown: it looks like output of ${name},.* p50,2ms`);
    assert.throws(() => readSamples(text, "m"), { message, option: undefined }, text);
  }
});

Deno.test("unknown format: a named tool's table is read with a chosen column", () => {
  assert.equal(readSamples(LOCUST, "m", { column: "50%" }).summary.medianMs, 6.5);
  assert.equal(readCurveCsv(LOCUST, "m", { column: "Requests/s" }).curve, "0:50,1:70");
});

Deno.test("unknown format: a table keeps its own cause", () => {
  assert.throws(() => readSamples("# a\n# b\n# c\nget put\n7 2\n3 4", "m"), { option: "column" });
  assert.throws(() => readSamples("host,latency\na,fast\nb,slow", "m"), /they are host, latency/);
});

Deno.test("unknown format: the advised tables work", () => {
  assert.equal(readSamples("latency_ms\n2", "m").summary.medianMs, 2);
  assert.equal(readSamples("p50,2ms\np99,9ms", "m").summary.medianMs, 2);
  assert.equal(readCurveCsv("time,load\n0,10\n60,80", "m").curve, "0:10,60:80");
});
