import assert from "node:assert/strict";
import { readZoneMatrix } from "./zone_matrix.ts";

const zonesOf = (text: string) => readZoneMatrix(text, undefined, {}).fields.zones;

Deno.test("zone matrices: grids, triangles and lists", () => {
  for (
    const text of [
      "rtt,us,eu,ap\nus,0,80,151\neu,,0,200\nap,,,0",
      "Ping in seconds\n;eu;ap\nus;0,08;0,151\neu;-;0,2",
      "RTT eu ap\nus 80 151\neu 200",
      "RTT\n   us  eu  ap\nus  0  80  151\neu  0  200\nap  0",
      "rtt to \\ from,us,eu\neu,80\nap,151,200",
      "# Round trips\n| Source | eu |\n|--|--|\n| **us** | 80ms |\n| eu | |\n\nMore, below.\n" +
      "| Source | ap |\n|--|--|\n| us | 151 |\n| eu | 200 |\n| ap | |",
      "to,from,one_way_us\neu,us,40000\nap,us,75500\nap,eu,100000",
      "rtt,from,to\n80,us,eu\n151,us,ap\n200,eu,ap",
      "src,dst,min_rtt,avg_rtt\nus,eu,1,80\nus,ap,1,151\neu,ap,1,200",
      "RTT\nsending_region,receiving_region,milliseconds\nus,eu,80\nus,ap,151\neu,ap,200",
      "# RTT/2\nus eu 40\nus ap 75.5\neu ap 100",
    ]
  ) assert.deepEqual(zonesOf(text), { us: { eu: "40", ap: "75.5" }, eu: { ap: "100" } }, text);
});

Deno.test("zone matrices: names are adapted, and a diagonal is kept", () => {
  const text = "ping\tus-east-1\tSão Paulo\nUS East (N. Virginia) us-east-1\t2\t120";
  const { fields, about } = readZoneMatrix(text, undefined, {});
  assert.deepEqual(fields.zones, { "us-east-1": { "us-east-1": "1", "Sao-Paulo": "60" } });
  assert.match(about, /assumed.*halved.*'São Paulo' to Sao-Paulo/);
});

Deno.test("zone matrices: the user is asked for the kind, and the answer wins", () => {
  assert.throws(() => zonesOf("from,to,ms\na,b,8"), /"zonesAre"/);
  const { fields, about } = readZoneMatrix("from,to,rtt\na,b,8", "one-way", {});
  assert.deepEqual(fields.zones, { a: { b: "8" } });
  assert.match(about, /although the file says round trips/);
});

Deno.test("zone matrices: refusals name the cause", () => {
  const cases: [string, RegExp][] = [
    ["test,rps,p50\nPING,100,2\nGET,90,3", /format is unknown/],
    ["from,to,price\na,b,8", /format is unknown/],
    ["", /format is unknown/],
    ["from,to,rtt\na b,c,8\na-b,c,8", /clash/],
    ["from,to,rtt\na,b,8\na,b,9", /two different/],
    ["rtt,a,b\na,0,slow\nb,8,0", /'slow' is not a latency/],
    ["rtt a b c\na 1 2\nb 1 3\nc 2 3", /write - in empty cells/],
  ];
  for (const [text, why] of cases) assert.throws(() => zonesOf(text), why, text);
});
