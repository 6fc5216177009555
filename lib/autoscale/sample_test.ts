import assert from "node:assert/strict";
import { Sampler } from "./sample.ts";

Deno.test("a leave moves while its node delivers hints; a member's hints do not count", () => {
  for (const [holder, transfers] of [["n2", "moving"], ["n1", "waiting"]]) {
    const sampler = new Sampler();
    const [, second] = [1, 2].map((seconds) => {
      const reports = new Map(["n1", "n2"].map((id) => [id, {
        pid: 1,
        uptimeMs: seconds * 1_000,
        ready: true,
        recovery: { status: "settled" },
        peers: {},
        requests: {},
        counters: { keysTaken: 0, rangesAdvanced: 0, hintsDelivered: id === holder ? seconds : 0 },
      }]));
      const atMs = seconds * 1_000;
      return sampler.take({ atMs, members: ["n1"], leaving: ["n2"], receivers: [], reports });
    });
    assert.equal(second.transfers, transfers);
  }
});
