import assert from "node:assert/strict";
import { readCurveCsv } from "./curve_csv.ts";
import { describeSamples, readSamples } from "./latencies/samples.ts";
import { readTrace } from "./trace.ts";
import { readZoneMatrix } from "./zone_matrix.ts";

const trace = (text, options = {}) => readTrace(text, options).about;
const matrix = (text, options = {}) => readZoneMatrix(text, "one-way", options).about;
const curve = (text, options = {}) => readCurveCsv(text, "f", options).about;
const samples = (text, options = {}) => describeSamples(readSamples(text, "f", options).summary);

Deno.test("an ambiguous number gets a warning, and its remedy gives the other reading", () => {
  const cases = [
    [trace, "time;key;op\n0;a;get\n1.200;a;get", "'1.200' in line 3 is read as 1.2."],
    [trace, "time;key;op\n0;a;get\n1,200;a;get", "'1,200' in line 3 is read as 1.2."],
    [trace, "time\tkey\top\n0\t1.5\tget\n1.200\ta\tget", "'1.200' in line 3 is read as 1.2."],
    [trace, "time;key;op;cost\n0;a;get;0,5\n1.200;a;get;1", "'1.200' in line 3 is read as 1.2."],
    [trace, "time,key,op,size\n0.5,a,put,64.000", "'64.000' in line 2 is read as 64000."],
    [matrix, "from;to;ms\na;b;80\na;c;1.200", "'1.200' in line 3 is read as 1.2."],
    [curve, "time;load\n0;950\n1;1.240", "'1.240' in line 3 is read as 1240."],
    [curve, 'time,load\n0,950\n1,"1,240"', "'1,240' in line 3 is read as 1240."],
    [curve, "time;load\n1;5\n1.200;7\n2.400;9", "'1.200' in line 3 is read as 1.2."],
    [curve, "t,load,host\n0,2,10.100.100.100\n1,1.240,x", "'1.240' in line 3 is read as 1240."],
    [samples, "host;latency_us\na;1.200\nb;2.400", "'1.200' in line 2 is read as 1.2."],
    [samples, "p50;1.200\np99;2.400", "'1.200' in line 1 is read as 1.2."],
    [samples, "served time=950ms\nserved time=1,200ms", "'1,200' in line 2 is read as 1.2."],
  ];
  for (const [read, text, warning] of cases) {
    const about = read(text);
    assert.ok(about.includes(`Warning: ${warning}`), `${text}\n${about}`);
    const [, decimal] = /--decimal (\w+)/.exec(about);
    const [other, same] = [decimal, decimal === "point" ? "comma" : "point"];
    assert.doesNotMatch(read(text, { decimal: other }), /is read as/, text);
    assert.ok(about.startsWith(read(text, { decimal: same }).split("Warning")[0]), text);
    const result = (decimal) =>
      read === matrix
        ? readZoneMatrix(text, "one-way", { decimal })
        : read === curve
        ? readCurveCsv(text, "f", { decimal })
        : read(text, { decimal });
    assert.notDeepEqual(result(other), result(same), text);
  }
});

Deno.test("a number gets no warning if the file settles its reading, or both give the same", () => {
  const cases = [
    [trace, "time,key,op\n0,a,get\n1.200,a,get"],
    [trace, "time;key;op\n0.600;a;get\n1.200;a;get"],
    [trace, "time;key;op\n0,5;a;get\n1.200;a;get"],
    [trace, "time;key;op;cost\n0;a;get;0.5\n1.200;a;get;1"],
    [trace, "time;key;op;size;cost\n0;1.200;put;1.024;1.200\n1;a;put;2.000;1"],
    [trace, "time;key;op;size\n0,5;a;put;2.000"],
    [matrix, "from;to;ms;loss\na;b;80;0,5\na;c;1,200;0"],
    [curve, "time;load\n0;1.240\n1.000;2.480"],
    [curve, "time;load\n0,5;950\n1;1.240"],
    [samples, "latency\n1.200\n0.800"],
    [samples, "p50,1.200\np99,2.400"],
    [samples, "64 bytes from a: icmp_seq=0 ttl=64 time=1.200 ms"],
  ];
  for (const [read, text] of cases) assert.doesNotMatch(read(text), /is read as/, text);
});

Deno.test("a curve's line that is two numbers or one gets a warning, unless the file tells", () => {
  assert.match(curve("1,200\n2,500\n3,400"), /Warning: '1,200' .* the time 1 and the load 200/);
  assert.match(curve("1200\n2500\n3400"), /1,?200 to 3,?400/);
  for (const text of ["time,load\n1,200\n2,500", "0,200\n1,500", "1,200\n2,50"]) {
    assert.doesNotMatch(curve(text), /Warning/, text);
  }
});
