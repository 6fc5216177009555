import assert from "node:assert/strict";
import { type CurveOptions, readCurveCsv } from "./curve_csv.ts";

Deno.test("curve files: tables as people and spreadsheets save them", () => {
  const cases: [string, string][] = [
    ["time,load\n0,10\n30,80.5\n60,10\n", "0:10,30:80.5,60:10"],
    ["0,10\n1,80\n\n2,10\n3,5\n4,5\n", "0:10,1:80,2:10,3:5,4:5"],
    [
      "\uFEFFTraffic\r\n\r\nZeit;Last\r\n08:00;1.250\r\n08:30;80,5\r\nTotal;9\r\n",
      "0:1250,1800:80.5",
    ],
    ["requests\ttime (min)\n10\t1\n80\t2\n", "0:10,60:80"],
    ["time,load\n30 s,10%\n2 min,100%\n", "0:10,90:100"],
    ["date,host,rps\n2024-03-02,a,5\n2024-03-01T01:00:00+01:00,a,7\n", "0:7,86400:5"],
    ["time,load\n-,%\n2024/03/01,1\n2024/03/02,2\n", "0:1,86400:2"],
    ["load\n10\n80\n10\n", "10,80,10"],
  ];
  for (const [text, curve] of cases) assert.equal(readCurveCsv(text, "c").curve, curve, text);
});

Deno.test("curve files: an error names the line and the cause", () => {
  const cases: [string, RegExp][] = [
    ["", /line 1: a curve needs 2 to 5000 rows of numbers: the file has 0/],
    ["time,load\n0,1\n1,-2\n", /'c' at line 3: '-2' is not a load/],
    ["time,load\n0,1\n1,many\n2,3\n", /line 3: 'many' is not a load/],
    ["time,load\n0,1\n5,2\n3,1\n", /line 4: the times must be in order: '3' follows '5'/],
    ["time,load\n01/02/2024,1\n02/02/2024,2\n", /line 3: '02\/02\/2024' may begin with the day/],
    ['time,load\n0,2\n1,"1,250"\n', /line 3: the comma in '1,250' may be a decimal mark/],
    ["time;load\n0;2\n1;1.250\n", /line 3: the point in '1.250' may be a decimal mark/],
    ["time,load\n2026-02-28,1\n2026-02-30,2\n", /line 3: '2026-02-30' is not a time/],
    ["time,load\n13/01/2026,1\n01/14/2026,2\n", /'13\/01\/2026' is not a time/],
    ["time,load\n08:00,1\n10:00,2\n09:00,1\n", /line 4: the times must be in order/],
    ["time,shop,blog\n0,1,2\n1,2,3\n", /several columns may hold the loads/],
    ["time,gets,puts,cpu load\n0,1,2,3\n1,2,3,4\n", /several columns .* gets, puts$/],
    ["timestamp,latency_ms\n0,1.9\n1,3.2\n", /none of the columns holds loads/],
    ["timestamp,status\n0,200\n1,200\n", /none of the columns holds loads/],
    ["PING a (b)\ntime=3 ms\ntime=4 ms", /output of ping has latencies, not loads/],
    ["host,time,rps\na,0,1\nb,0,5\na,1,2\nb,1,6\n", /several metrics: a, b/],
    [
      "time,gets,puts\n0,1,2\n1,2,3\n",
      /line 1: several columns may hold the loads: they are gets, puts/,
    ],
    ["time,load\n0,1\n1,2,5\n2,1\n", /line 3: it has 3 cells/],
    ["time,load\n0,\n30,\n60,\n", /line 1: none of the columns holds loads/],
    [
      "date,load\n2026-03-08,about 4\n2026-03-09,5\n2026-03-10,6",
      /line 2: 'about 4' is not a load/,
    ],
    ["time,load\n0,0\n1,0\n", /a curve needs a load above 0/],
  ];
  for (const [text, message] of cases) assert.throws(() => readCurveCsv(text, "c"), message, text);
});

Deno.test("curve files: the usual spellings of dates, over midnight", () => {
  for (
    const times of [
      "23:00|00:00|01:00",
      "23:00|24:00|01:00",
      "11:00 PM|12:00 AM|1:00 AM",
      "11 pm|12 am|1 am",
      "3/14/2026 23:00|3/15/2026|3/15/2026 1:00",
      "3/31/26 11:00:00\u202fPM|4/1/26 12:00:00\u202fAM|4/1/26 1:00:00\u202fAM",
      "31/03/2026, 23:00|01/04/2026, 00:00|01/04/2026, 01:00",
      "01.02.2026 23:00|02.02.2026 00:00|02.02.2026 01:00",
      "14-03-2026 23:00|14-03-2026 24:00|15-03-2026 01:00",
      "03/14 23:00|03/15 00:00|03/15 01:00",
      "01/02/2026 01:00|01/02/2026 02:00|01/02/2026 03:00",
      "2026-03-08T01:00:00-05:00|2026-03-08T03:00:00-04:00|2026-03-08T08:00:00.000000000Z",
      "2026-03-29 01:00 CET|2026-03-29 03:00 CEST|2026-03-29 02:00:00 +0000 UTC",
      "Mar 14, 2026 @ 23:00:00.000|Mar 15, 2026 @ 00:00:00.000|Mar 15, 2026 @ 01:00:00.000",
      "Sat Mar 14 2026 23:00:00 GMT+0100 (CET)|Sat, 14 Mar 2026 23:00:00 GMT|15/Mar/2026:00:00:00 +0000",
      "14. März 2026 23:00|15 mars 2026 00:00|2026年3月15日 1:00",
      "1773529200|1773532800|1773536400",
    ]
  ) {
    const text = ["Time,Requests", ...times.split("|").map((time, i) => `"${time}",${i + 1}`)];
    assert.equal(readCurveCsv(text.join("\n"), "c").curve, "0:1,3600:2,7200:3", times);
  }
});

Deno.test("curve files: exports of dashboards and load generators", () => {
  const cases: [string, string, CurveOptions?][] = [
    ["Time,Throughput,Error count\n0,10,1\n60,80,0", "0:10,60:80"],
    ["Time,Throughput,Error count\n0,10,1\n60,80,0", "0:1,60:0", { column: "error count" }],
    ["time,shop,cart count\n0,1,2\n1,2,3", "0:2,1:3"],
    ["gets,puts\n5,1\n3,2\n4,7", "1,2,7", { column: "2" }],
    ["time,load\n08:00,\n09:00,1\n10:00,null\n11:00,2\n12:00,", "0:1,7200:2"],
    ["load\n1\nN/A\n3", "0:1,2:3"],
    [
      "sep=,\nTime,api\n10:00,1.24K req/s\n10:01,980 req/s\n10:02,1.5 Mil",
      "0:1240,60:980,120:1500000",
    ],
    ["Zeit;Anfragen\n10:00;950\n10:01;1.240", "0:950,60:1240"],
    ["Zeit;Anfragen\n10:00;1,5k\n10:01;2 400", "0:1500,60:2400"],
    ["Datum;Uhrzeit;Wert\n14.03.2026;23:00;1\n15.03.2026;00:00;2", "0:1,3600:2"],
    ["Date,Hour,Sessions\n2026-03-14,23,1\n2026-03-15,0,2", "0:1,3600:2"],
    ["Date,Sessions\n20260228,1\n20260301,2", "0:1,86400:2"],
    ["time,load\n01:00,3\n00:00,2\n23:00,1", "0:1,3600:2,7200:3"],
    ["time,load\n01/02/2026,1\n01/03/2026,2", "0:1,86400:2", { dates: "month-first" }],
    ["time,load\n01/02/2026,1\n01/03/2026,2", "0:1,2419200:2", { dates: "day-first" }],
    [
      "Id,m1,m2\nStatusCode,Complete,Complete\nMessages,,\nFull label,ELB RequestCount,ELB Latency\n" +
      "Label,RequestCount,Latency\n2026/03/14 10:00:00,,\n2026/03/14 10:05:00,4,0.2\n2026/03/14 10:10:00,9,0.1",
      "0:4,300:9",
    ],
    [
      "Series;Time;Value\nerrors;10:00;1\nerrors;10:01;0\nrequests;10:00;5\nrequests;10:01;7",
      "0:5,60:7",
    ],
    ["host,time,rps\na,0,1\nb,0,5\na,1,2\nb,1,6", "0:5,1:6", { column: "b" }],
    [
      "metric_name,timestamp,metric_value,status\nhttp_reqs,100,1,200\nhttp_req_sending,100,3,200\n" +
      "http_reqs,101,1,200\nhttp_reqs,101,1,200\nvus,101,9,",
      "0:1,1:2",
    ],
  ];
  for (const [text, curve, options] of cases) {
    assert.equal(readCurveCsv(text, "c", options).curve, curve, text);
  }
});

Deno.test("a column that is called a load is taken before one that says nothing", () => {
  const { about } = readCurveCsv("t,temperature,cpu load\n0,20,5\n1,21,9\n", "f.csv");
  assert.match(about, /from column cpu load/);
});

Deno.test("a head with a percent sign is a head, and units are converted or refused", () => {
  const curve = (text) => readCurveCsv(text, "f.csv").curve;
  assert.equal(curve("Time,Requests,95%\n0,100,7\n1,200,9\n"), "0:100,1:200");
  assert.equal(curve("Time,Requests\n0,500 mreq/s\n1,1.2 req/s\n"), "0:0.5,1:1.2");
  assert.throws(() => curve("Time,Requests\n0,600 req/min\n1,10 req/s\n"), /same span of time/);
});

Deno.test("of several possible columns, one that is plainly named is read, with a warning", () => {
  const cases: [string, string, string][] = [
    ["Throughput,value", "value", "Throughput"],
    ["iops,requests", "requests", "iops"],
    ["Throughput,Thread count", "Throughput", "Thread count"],
  ];
  for (const [heads, read, others] of cases) {
    const loads = heads.replace(/[^,]+/g, "5");
    const text = `time,${heads}\n0,${loads}\n1,${loads}`;
    const { about } = readCurveCsv(text, "c");
    assert.ok(about.includes(`loads from column ${read} of`), about);
    assert.ok(about.includes(`Warning: the loads may also be in ${others}.`), about);
    assert.doesNotMatch(readCurveCsv(text, "c", { column: read }).about, /Warning/);
  }
  const { about } = readCurveCsv("Time,Throughput,Error count\n0,10,1\n60,80,0", "c");
  assert.doesNotMatch(about, /Warning/);
});

Deno.test("curve files that release 0.2.0 read keep their points", () => {
  const cases: [string, string][] = [
    // In these tables, the column of times shows which decimal mark the loads use.
    ['time,load\n0.5,"1,250"\n1.5,3', "0:1250,1:3"],
    ["time;load\n0,5;1.250\n1,5;3", "0:1250,1:3"],
    ["time\tload\n0,5\t950\n1,5\t1.240", "0:950,1:1240"],
    ['time,load,share\n"1,000",5,0.5\n"2,000",9,0.5', "0:5,1000:9"],
    // Spaces separate the columns.
    ['time load note\n0 5 "at night"\n10 9 "at noon"', "0:5,10:9"],
    ["time load share\n0 5/s 0.5\n10 9/s 0.5", "0:5,10:9"],
    ["time unit load\n0 rps 5\n10 rps 9", "0:5,10:9"],
    // Only one of these numbers looks like a date, so both are read as plain numbers.
    ["time,load\n20010110,1\n20010150,2", "0:1,40:2"],
    // A curve with steps has two rows for each time, which must not be taken for two series.
    [
      "time,load,phase\n0,0,off\n0,5,low\n9,5,low\n9,8,high\n20,8,high\n20,0,off",
      "0:0,0:5,9:5,9:8,20:8,20:0",
    ],
  ];
  const read = (text: string) => {
    try {
      return readCurveCsv(text, "c").curve;
    } catch (error) {
      return `${error}`;
    }
  };
  assert.deepEqual(cases.map(([text]) => [text, read(text)]), cases);
});

Deno.test("curve files: requests are counted by the second, and a pause has the load 0", () => {
  // Tools log a request when it ends, so the rows are not in order.
  const ms = [0, 1_200, 300, 600, 1_900, 9_000].map((ms) => 1_773_529_200_000 + ms);
  const forms: [string, string, (ms: number) => string][] = [
    ["k6", "metric_name,timestamp,metric_value", (ms) => `http_reqs,${ms},1\nvus,${ms},9`],
    ["JMeter", "timeStamp,elapsed,label,success", (ms) => `${ms},30,get,false`],
    ["vegeta", "", (ms) => `${ms}000000,200,8000,0,2,`],
    ["a table", "time,requests", (ms) => `${ms},1`],
  ];
  for (const [format, head, row] of forms) {
    const { curve, about } = readCurveCsv([head, ...ms.map(row)].join("\n"), "c");
    assert.equal(curve, "0:3,1:2,2:0,8:0,9:1", format);
    assert.ok(about.includes(`Format: ${format}.`), about);
  }
  const sampled = "metric_name,timestamp,metric_value\nrequests,0,5\nrequests,60,9";
  assert.equal(readCurveCsv(sampled, "c").curve, "0:5,60:9");
});

Deno.test("curve files: reading stops at the limit of rows", () => {
  const rows = Array.from({ length: 50_000 }, (_, i) => `${i},5\n`).join("");
  assert.throws(() => readCurveCsv(`time,load\n${rows}1,"2`, "c"), /line 5002: .* 2 to 5000 rows/);
});

Deno.test("k6's requests are added up by the second, whatever its timeFormat", () => {
  for (const finer of ["", "123", "123456"]) {
    const rows = [60_000, 61_000, 61_200, 61_700, 62_100, 62_500].map((ms) =>
      `http_reqs,15953255${ms}${finer},1\nvus,15953255${ms}${finer},9`
    );
    const text = ["metric_name,timestamp,metric_value", ...rows].join("\n");
    assert.equal(readCurveCsv(text, "c").curve, "0:1,1:3,2:2", finer);
  }
});

for (
  const [head, row] of [
    ["time,rps,errors,p50,p99", "177235920T000000000,L,0,5,20"],
    ["timestamp,elapsed,requests,success", "177235920T,T,L,299"],
    ["Time,http_req_rate", "T,L"],
    ["Time,web-p01", "T,L"],
  ] as const
) {
  Deno.test(`curve files: a plain table is read as one: ${head}`, () => {
    const rows = ["300", "700"].map((load, i) => row.replaceAll("T", `${i}`).replace("L", load));
    assert.match(readCurveCsv([head, ...rows].join("\n"), "c").about, /300 to 700;.* a table\./);
  });
}

Deno.test("a column of times that is taken as the loads gets a warning", () => {
  assert.match(readCurveCsv("time\n0\n60\n120", "f").about, /Warning: column time .* times/);
  assert.doesNotMatch(readCurveCsv("requests per hour\n0\n60\n120", "f").about, /Warning/);
});
