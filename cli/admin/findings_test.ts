import { deepEqual, doesNotMatch, match } from "node:assert/strict";
import { clusterConfig } from "../../lib/dynamo/types/config.ts";
import { whyTooOld } from "../../lib/health/releases.ts";
import { graveFindings } from "./findings.ts";

Deno.test("findings: a member that is too old is not called down, and gets its own step", () => {
  const recovery = { status: "settled", ranges: 0, waitingFor: [] };
  const peers = { n2: { up: true } };
  const status = { ready: true, memberStatus: "member", recovery, peers, config: clusterConfig() };
  const reached = [{ id: "n1", url: "http://a", status }];
  const failure = { message: whyTooOld("http://b", "0.6.0") };
  const unreached = [{ id: "n2", url: "http://b", failure }];
  const cluster = { members: [...reached, ...unreached], reached, unreached };
  const view = {
    ranges: [{ start: "0", share: 1, primaries: ["n1", "n2"] }],
    members: new Map([["n1", status], ["n2", null]]),
  };
  const [{ code, nodes, text, next }] = graveFindings({ flags: [] }, { cluster, view });
  deepEqual([code, nodes], ["too-old", ["n2"]]);
  match(text, /n2: it runs release 0\.6\.0/);
  doesNotMatch(text, /stop all nodes|clients lose nothing|cannot be read/);
  match(next, /stop all nodes, then start them all/);
});
