/** What a running node does when another cluster lists it as a member. */
import { equal, ok } from "node:assert/strict";
import type { MemberEntry } from "../../lib/dynamo/membership/membership_state.ts";
import { type ClaimFacts, reactToClaim } from "./claims.ts";
import type { PeerAnswer } from "./cluster_choice.ts";
import { makeInitialConfig } from "../config/cluster_config_file.ts";
import { readFlags } from "../config/flags.ts";

const at = (node: number) => `http://127.0.0.1:${node}`;
const PEERS = `--peers n1=${at(1)},n2=${at(2)}`;

/**
 * Returns a cluster with the founders n1, n2, …, which the nodes with the numbers in `joined` have
 * joined.
 */
function cluster(name: string, founders: number, joined: readonly number[] = []) {
  const made = makeInitialConfig(
    { config: { r: 1, w: 1 } },
    Array.from({ length: founders }, (_, i) => at(i + 1)),
  );
  const initialConfig = {
    ...made,
    config: { ...made.config, cluster: "dynamo" },
    members: made.members.map((member) => ({ ...member, dataId: `${name}-${member.id}` })),
  };
  const members = joined.map((node): MemberEntry => ({
    member: { id: `n${node}`, url: at(node), weight: 1, dataId: `${name}-n${node}` },
    memberStatus: "member",
    version: 1,
  }));
  return { initialConfig, state: { members, tokens: [], registers: [] } };
}

interface Case extends Partial<Pick<ClaimFacts, "isEmpty" | "file">> {
  readonly id?: string;
  readonly args?: string;
  readonly holdsWrites?: boolean;
  readonly theirs?: ReturnType<typeof cluster>;
  /** True if the calling node's store has keys. */
  readonly hasKeys?: boolean;
  readonly peers?: readonly PeerAnswer[];
}

function reaction({ initialConfig, state }: ReturnType<typeof cluster>, given: Case): string {
  const { id = "n1", args = "", holdsWrites = false, isEmpty = !holdsWrites, file } = given;
  const disk = {
    initialConfig,
    fixed: { id, config: initialConfig.config },
    membership: { state, marks: [] },
    lastStart: null,
    dataId: `own-${id}`,
    condition: "whole",
    holdsWrites,
  } as const;
  const answer = {
    kind: "cluster",
    url: at(4),
    hasKeys: given.hasKeys,
    ...given.theirs ?? cluster("old", 3, [4]),
  } as const;
  const flags = readFlags(`--id ${id} --port ${id.slice(1)} ${args}`.trim().split(" "));
  const facts = { flags, hasSecret: true, hasKvToken: false, freePort: 0 };
  return reactToClaim({ ...facts, disk, file, answer, isEmpty, peers: given.peers ?? [] }, id);
}

Deno.test("each claimed node reacts as the table says", () => {
  const lone = cluster("own", 1);
  const pair = cluster("own", 2);
  const gone = cluster("own", 1, [2]);
  ok(gone.state.members[0] !== undefined);
  gone.state.members[0] = { ...gone.state.members[0], memberStatus: "left" };
  const table: [ReturnType<typeof cluster>, Case, string][] = [
    [lone, {}, "follow"],
    [lone, { isEmpty: false }, "follow"],
    [lone, { args: "--cluster dynamo" }, "follow"],
    [lone, { args: `--peers n1=${at(1)}` }, "start-over"],
    [gone, {}, "start-over"],
    [gone, { isEmpty: false }, "refuse-clients"],
    [lone, { holdsWrites: true }, "refuse-clients"],
    [lone, { holdsWrites: true, args: `--peers n1=${at(1)}` }, "refuse-clients"],
    [lone, { args: "--n 2" }, "refuse-clients"],
    [lone, { file: lone.initialConfig }, "refuse-clients"],
    [lone, { holdsWrites: true, args: "--cluster other" }, "ignore"],
    [lone, { holdsWrites: true, theirs: lone }, "ignore"],
    [pair, { args: PEERS }, "start-over"],
    [pair, { id: "n2", args: `--join ${at(1)}` }, "start-over"],
    [pair, { args: PEERS, holdsWrites: true }, "report"],
    [pair, { args: `${PEERS} --n 2` }, "report"],
    [pair, { args: PEERS, id: "n4" }, "report"],
    [pair, { args: PEERS, theirs: cluster("old", 2) }, "report"],
    [cluster("own", 2, [5]), { args: PEERS }, "report"],
  ];
  for (const [row, [own, given, expected]] of table.entries()) {
    equal(reaction(own, given), expected, `row ${row}`);
  }
});

Deno.test("of two clusters of one size, only one without keys gives way, to one with keys", () => {
  const [own, theirs] = [cluster("own", 2), cluster("old", 2)];
  const peer = (view: typeof own, hasKeys: boolean): PeerAnswer[] => [
    { kind: "cluster", url: at(2), ...view, hasKeys },
  ];
  const table: [Case, string][] = [
    [{ peers: peer(own, false) }, "start-over"],
    [{ peers: peer(theirs, true) }, "start-over"],
    [{ peers: peer(own, true) }, "report"],
    [{ peers: [{ kind: "silent", url: at(2), reason: "down" }] }, "report"],
    [{ peers: peer(own, false), hasKeys: false }, "report"],
    [{ peers: peer(own, false), holdsWrites: true }, "report"],
    [{ peers: peer(own, false), theirs: cluster("old", 1, [3]) }, "report"],
  ];
  for (const [row, [given, expected]] of table.entries()) {
    equal(reaction(own, { args: PEERS, theirs, hasKeys: true, ...given }), expected, `row ${row}`);
  }
});
