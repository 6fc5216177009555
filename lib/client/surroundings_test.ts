/** Tests the client behind proxies, and with members whose advertised addresses it cannot reach. */
import { deepEqual, equal, ok } from "node:assert/strict";
import { makeInitialRing } from "../dynamo/ring/initial_ring.ts";
import { clusterConfig } from "../dynamo/types/config.ts";
import { SeededRandom } from "../random/seeded.ts";
import { type ClientOptions, DynamoClient } from "./client.ts";
import { RingView } from "./ring_view.ts";
import { NodeSelection } from "./routing.ts";

const GIVEN = "http://given:1";
const HEADERS = { "x-dynamo-context": "c" };
const served = () => Response.json({}, { headers: HEADERS });

/** Returns a client that `reply` answers. Null from `reply` means a refused connection. */
function clientOf(reply: (url: URL) => Response | null, options: ClientOptions): DynamoClient {
  const fetch = (url: string) => {
    const response = reply(new URL(url));
    return response === null
      ? Promise.reject(new TypeError("Connection refused"))
      : Promise.resolve(response);
  };
  return new DynamoClient({ ...options, fetch, random: { float: () => 0 } });
}

function ringAt(urls: readonly string[]): object {
  const members = urls.map((url, i) => ({ id: `n${i}`, url, weight: 1 }));
  const config = clusterConfig({ n: 2, partitions: 8 });
  return { ...makeInitialRing(members, config, SeededRandom.from(1)), members, n: config.n };
}

Deno.test("no status of a proxy shows that a write had no effect, or that a key is absent", async () => {
  for (const status of [400, 404, 408, 413, 499, 502, 503, 504]) {
    for (const body of ["no upstream", '{"type":"about:blank"}']) {
      let asked = 0;
      const headers = { "content-type": "application/json" };
      const client = clientOf(() => (asked++, new Response(body, { status, headers })), {
        nodes: ["http://a:1", "http://b:1"],
      });
      deepEqual([(await client.put("k", "v")).outcome, asked], ["indeterminate", 1], `${status}`);
      equal((await client.get("k")).outcome, "failed", `${status}`);
    }
  }
});

Deno.test("a node whose proxy cannot reach it counts as silent", async () => {
  for (const status of [502, 503, 504]) {
    const client = clientOf(
      ({ host }) => host === "b:1" ? new Response("no upstream", { status }) : served(),
      { nodes: ["http://a:1", "http://b:1"] },
    );
    // The client's rotation begins with node b, so that node is asked first.
    const read = await client.get("k");
    equal(read.outcome === "ok" && read.node, "http://a:1");
  }
});

Deno.test("the given addresses serve when those of the ring cannot be reached, or have moved", async () => {
  let advertised = ["http://inside-a:1", "http://inside-b:1"];
  const client = clientOf(({ host, pathname }) => {
    if (host.startsWith("inside")) return null;
    return pathname === "/ring" ? Response.json(ringAt(advertised)) : served();
  }, { nodes: [GIVEN], routing: "partition-aware", ringMaxAgeMs: 0 });
  const writtenAt = async () => {
    const put = await client.put("k", "v");
    ok(put.outcome === "ok");
    return put.node;
  };
  deepEqual([await writtenAt(), await writtenAt()], [GIVEN, GIVEN]);
  advertised = ["http://moved-a:1", "http://moved-b:1"];
  for (let puts = 0; !advertised.includes(await writtenAt()); puts++) {
    ok(puts < 1_000, "the client learns the new addresses");
  }
});

Deno.test("an address that has failed gets only probes, until it answers one", () => {
  const members = ["http://a:1", "http://b:1"];
  const ring = RingView.from(ringAt(members));
  const selection = new NodeSelection([GIVEN], { float: () => 0 });
  selection.setMembers(members);
  for (const member of members) selection.failed(member, 0, true);
  const laterMs = 3_600_000;
  equal(selection.order("k", ring, "first", laterMs)[0], GIVEN);
  deepEqual(selection.takeDueProbes(laterMs, 1_000), members);
  deepEqual(selection.takeDueProbes(laterMs, 1_000), []);
  selection.answered("http://b:1", 1);
  deepEqual(selection.order("k", ring, "first", laterMs), ["http://b:1", GIVEN, "http://a:1"]);
});
