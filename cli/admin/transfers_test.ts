import { deepEqual } from "node:assert/strict";
import type { Access } from "./access.ts";
import type { Members } from "../../cluster/client/members.ts";
import { readTransfers, readWithCopies } from "./transfers.ts";
import { VERSION } from "../../nodes/system/version.ts";

Deno.test("transfers: the warnings of receivers are told, and no others", async () => {
  const state = { left: 1, moves: [{ from: "a", to: "b", phase: "waiting" }] };
  const access = {
    askEach: () => Promise.resolve(new Map([["a", state], ["b", state]])),
  } as unknown as Access;
  const members = ["a", "b"].map((id) => ({ id, status: { warnings: ["the disk is full"] } }));
  const cluster = { members, reached: members, unreached: [] } as unknown as Members;
  deepEqual((await readTransfers(access, cluster)).warnings, ["b: the disk is full"]);
});

Deno.test("transfers: they are not done while the remaining owners copy from each other", async () => {
  const member = { id: "a", url: "http://a", memberStatus: "member" };
  const recovery = { status: "settled", ranges: 3, waitingFor: [] };
  const status = {
    ...member,
    cluster: "dynamo",
    version: VERSION,
    ready: true,
    ringVersion: "",
    keys: 0,
    bytesOnDisk: 0,
    hints: {},
    peers: {},
    config: { n: 3, r: 2, w: 2, pr: 0, pw: 0 },
    antiEntropy: { ready: true },
    members: [member],
    recovery,
    warnings: [],
  };
  const access = {
    ask: () => Promise.resolve(status),
    askEach: () => Promise.resolve(new Map([["a", { left: 0, moves: [] }]])),
  };
  const cluster = { members: [member], reached: [member], unreached: [] };
  const { done, left } = await readWithCopies(access, cluster);
  deepEqual([done, left], [false, 3]);
  recovery.ranges = 0;
  deepEqual((await readWithCopies(access, cluster)).done, true);
  Object.assign(recovery, { status: "settled", ranges: 0, unchecked: ["c"] });
  deepEqual((await readWithCopies(access, cluster)).done, false, "a removed disk is unchecked");
});
