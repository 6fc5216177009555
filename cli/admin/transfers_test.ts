import { deepEqual } from "node:assert/strict";
import type { Access } from "./access.ts";
import type { Members } from "../../cluster/client/members.ts";
import { readTransfers } from "./transfers.ts";

Deno.test("transfers: the warnings of receivers are told, and no others", async () => {
  const state = { left: 1, moves: [{ from: "a", to: "b", phase: "waiting" }] };
  const access = {
    askEach: () => Promise.resolve(new Map([["a", state], ["b", state]])),
  } as unknown as Access;
  const members = ["a", "b"].map((id) => ({ id, status: { warnings: ["the disk is full"] } }));
  const cluster = { members, reached: members, unreached: [] } as unknown as Members;
  deepEqual((await readTransfers(access, cluster)).warnings, ["b: the disk is full"]);
});
