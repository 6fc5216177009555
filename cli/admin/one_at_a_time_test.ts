import { deepEqual, doesNotMatch, match } from "node:assert/strict";
import { ClusterError } from "../../cluster/client/cluster_error.ts";
import type { Survey } from "../../cluster/client/loss.ts";
import type { ActName } from "../../lib/client/node_requests.ts";
import type { Access } from "./access.ts";
import { ruleWarnings } from "./one_at_a_time.ts";

const IDS = ["n1", "n2", "n3"];
const ACTS = [["join", null], ["leave", "n2"], ["remove", "n4"], ["replace", "n4"]] as const;

/** How n2 differs from a member of a cluster at rest. */
interface Second {
  readonly left?: number | ClusterError;
  readonly isLeaving?: boolean;
  readonly recovery?: object;
  /** The status of n5 in its list. The other members list n5 as having left. */
  readonly n5?: string;
}

/** Returns the warnings in a cluster of n1 to n4, of which n4 is down. */
function warnings(act: ActName, goes: string | null, second: Second = {}): Promise<string[]> {
  const reached = IDS.map((id) => {
    const own: Second = id === "n2" ? second : {};
    const { left = 0, isLeaving = false, recovery = { status: "settled", ranges: 0 } } = own;
    const members = [...IDS, "n4"].map((id) => ({ id, memberStatus: "member" }))
      .concat({ id: "n5", memberStatus: own.n5 ?? "left" });
    const status = {
      ready: true,
      memberStatus: "member",
      peers: {},
      ringVersion: id,
      recovery,
      members,
    };
    return { id, url: `http://${id}`, isLeaving, status, left };
  });
  const unreached = [{ id: "n4", url: "http://n4", failure: { message: "it is down" } }];
  const cluster = { members: [...reached, ...unreached], reached, unreached };
  const view = { ranges: [], members: new Map(reached.map(({ id, status }) => [id, status])) };
  const answers = new Map(
    reached.map(({ id, left }) => [id, left instanceof ClusterError ? left : { left }]),
  );
  const access = { askEach: () => Promise.resolve(answers) } as unknown as Access;
  return ruleWarnings(access, { cluster, view } as unknown as Survey, act, goes);
}

Deno.test("rule 4: every change warns of each sign that another is under way", async () => {
  const signs: [Second, RegExp][] = [
    [{ left: 3 }, /: 3 transfers are left\./],
    [{ isLeaving: true }, /: n2 is leaving\./],
    [{ recovery: { status: "settled", ranges: 2 } }, /: n2 is copying ranges\./],
    [{ n5: "member" }, /: not every member has heard of the change of n5\./],
  ];
  for (const [act, goes] of ACTS) {
    for (const [second, sign] of signs) {
      const [warning = "", ...others] = await warnings(act, goes, second);
      match(warning, sign);
      match(warning, /breaks rule 4.* transfers --watch --url http:\/\/n1/);
      deepEqual(others, []);
    }
  }
});

Deno.test("rule 4: a member that still runs must not be removed or replaced", async () => {
  for (const act of ["remove", "replace"] as const) {
    const text = `${await warnings(act, "n3")}`;
    match(text, /breaks rule 4.* n3 is still running/);
    doesNotMatch(text, /earlier change/);
  }
});

Deno.test("rule 4: a change that keeps it gets no warning", async () => {
  const harmless: Second[] = [
    {},
    { n5: "leaving" },
    { recovery: { status: "recovering", ranges: 2 } },
    { left: new ClusterError("failed", "no answer") },
  ];
  for (const [act, goes] of ACTS) {
    for (const second of harmless) deepEqual(await warnings(act, goes, second), []);
  }
});
