/**
 * Tests how a node with `--peers` decides to start, for different disks and answers of its peers.
 */
import { deepEqual, equal, match, ok, throws } from "node:assert/strict";
import type { MemberStatus } from "../../lib/dynamo/types/ids.ts";
import type { PeerAnswer } from "./cluster_choice.ts";
import type { DiskMemory } from "./disk_memory.ts";
import { readFlags } from "../config/flags.ts";
import { candidateOf, listeningMs } from "./founding.ts";
import { decideStart, type NodeSetup } from "./start_decision.ts";

const at = (node: number) => `http://127.0.0.1:${node}`;
const PEERS = `--peers n3=${at(3)},n1=${at(1)},n2=${at(2)}`;
const flagsOf = (line: string) => readFlags(line.trim().split(" "));
const empty = (dataId: string): DiskMemory => ({
  initialConfig: null,
  fixed: null,
  membership: null,
  lastStart: null,
  dataId,
  condition: undefined,
  holdsWrites: false,
});

function decide(line: string, disk: DiskMemory, answers: PeerAnswer[], hasSecret = true) {
  const flags = flagsOf(line);
  return decideStart({ flags, hasSecret, hasKvToken: false, disk, answers, freePort: 4444 });
}

function started(line: string, disk: DiskMemory, answers: PeerAnswer[] = []): NodeSetup {
  const decision = decide(line, disk, answers);
  ok(decision.kind === "start", JSON.stringify(decision));
  return decision;
}

const silent = (node: number): PeerAnswer => ({ kind: "silent", url: at(node), reason: "why" });
const refusing = (node: number): PeerAnswer => ({ kind: "refused", url: at(node), reason: "401" });

function none(node: number, line = PEERS, id = `n${node}`): PeerAnswer {
  const undecided = candidateOf(flagsOf(`--id ${id} ${line}`), id, `disk${node}`);
  return { kind: "silent", url: at(node), reason: "", stance: "candidate", undecided };
}

function listening(node: number, line = PEERS): PeerAnswer {
  const undecided = candidateOf(flagsOf(`--id n${node} ${line}`), `n${node}`, `disk${node}`);
  return { kind: "silent", url: at(node), reason: "it listens", stance: "listening", undecided };
}

const founding = started(`--id n1 ${PEERS}`, empty("disk1"), [none(2), none(3)]).remembered;
const member: DiskMemory = { ...empty("disk1"), ...founding, condition: "whole" };
const unused = { ...empty("lone"), ...started("--id n1 --port 1", empty("lone")).remembered };

/**
 * Returns the answer of a member of this cluster. If `id` is given, its membership also has an
 * entry for that node.
 */
function ours(node: number, id?: string, memberStatus: MemberStatus = "member"): PeerAnswer {
  const members = id === undefined ? [] : [{
    member: { id, url: at(+id.slice(1)), weight: 1, dataId: "old" },
    memberStatus,
    version: 1,
  }];
  const state = { members, tokens: [], registers: [] };
  return { kind: "cluster", url: at(node), initialConfig: founding.initialConfig, state };
}

function foreign(node: number): PeerAnswer {
  const { initialConfig } = started(`--id x --port ${node} --n 3`, empty("foreign")).remembered;
  return { kind: "cluster", url: at(node), initialConfig };
}

Deno.test("each node, with each disk and each set of answers, starts as the table says", () => {
  const fresh = empty("new");
  const table: [string, DiskMemory, PeerAnswer[], RegExp][] = [
    ["n1", fresh, [none(2), none(3)], /^founder$/],
    ["n1", unused, [none(2), none(3)], /^founder$/],
    ["n1", fresh, [none(2), silent(3)], /^wait: waiting for 'n3' at \S+ \(why\): /],
    ["n1", unused, [silent(2), silent(3)], /^wait: waiting for 'n2' .*, 'n3' /],
    ["n1", fresh, [none(2), listening(3)], /^wait: waiting for 'n3' at \S+ \(it listens\): /],
    ["n2", fresh, [listening(1, `${PEERS} --n 2`), silent(3)], /^refuse: .*--n is '2' there/],
    ["n2", fresh, [none(1), none(3)], /^wait: no node of --peers has a cluster/],
    ["n4", fresh, [none(1), none(2), none(3)], /^wait: no node of --peers has a cluster/],
    ["n0", fresh, [none(1), none(2), none(3)], /^wait: no node of --peers has a cluster/],
    ["n1", fresh, [none(2), refusing(3)], /^refuse: Cannot ask 'n3' .*401/],
    [
      "n1",
      fresh,
      [silent(2), none(3, `${PEERS} --n 2`)],
      /^refuse: .*--n is '2' there and '3' here/,
    ],
    ["n2", fresh, [none(1, `${PEERS} --name a`), none(3)], /^refuse: .*--cluster is 'a' there/],
    ["n1", fresh, [none(2, `${PEERS},n4=${at(4)}`), none(3)], /^refuse: .*--peers is '.*n4=/],
    ["n1", fresh, [none(2, PEERS, "n3"), none(3)], /^refuse: .*the node there is 'n3'/],
    ["n1", fresh, [none(2, `${PEERS} --w 3`), none(3)], /^founder$/],
    ["n1", fresh, [none(2), ours(3)], /^member$/],
    ["n1", unused, [silent(2), ours(3)], /^member$/],
    ["n1", fresh, [refusing(2), ours(3)], /^member$/],
    ["n1", fresh, [foreign(2), ours(3)], /^member$/],
    ["n1 --n 2", fresh, [ours(2)], /^refuse: n must stay '3'/],
    ["n1", member, [silent(2), silent(3)], /^member$/],
    ["n1", member, [none(2), none(3)], /^member$/],
    ["n1", member, [foreign(2), refusing(3)], /^member$/],
    ["n1", { ...member, fixed: null, lastStart: null }, [none(2), none(3)], /^member$/],
    ["n4", fresh, [silent(1), ours(2), silent(3)], /^non-member$/],
    ["n4", fresh, [ours(1), ours(2, "n4")], /^member$/],
    ["n4", fresh, [ours(1), foreign(2)], /^refuse: --peers must list nodes of one cluster/],
    ["n1", fresh, [ours(2), ours(3, "n1", "left")], /^non-member$/],
    ["n1", fresh, [ours(2), ours(3, "n1", "removed")], /^non-member$/],
    ["n1", member, [ours(2), ours(3, "n1", "removed")], /^refuse: .*it was removed/],
  ];
  for (const [row, [id, disk, answers, expected]] of table.entries()) {
    const decision = decide(`--id ${id} ${PEERS}`, disk, answers);
    const outcome = decision.kind === "start"
      ? decision.role
      : `${decision.kind}: ${decision.reason}`;
    match(outcome, expected, `row ${row}: ${outcome}`);
  }
});

Deno.test("a node takes the cluster of a caller that knows it, unless a listed node has one", () => {
  const clusterOf = (answers: PeerAnswer[], callers: PeerAnswer[]) => {
    const facts = { hasSecret: true, hasKvToken: false, disk: empty("new"), freePort: 0 };
    const decision = decideStart({
      ...facts,
      flags: flagsOf(`--id n1 ${PEERS}`),
      answers,
      callers,
    });
    return decision.kind === "start"
      ? decision.remembered.initialConfig.members[0]?.dataId
      : decision.kind;
  };
  equal(clusterOf([silent(2), none(3)], [silent(5), foreign(6), ours(4)]), "disk1");
  equal(clusterOf([silent(2), none(3)], [silent(5), foreign(6)]), "wait");
  equal(clusterOf([foreign(2), none(3)], [ours(4)]), "foreign");
});

Deno.test("a node listens for three of the longest gossip intervals, within 1 to 10 s", () => {
  const lines = ["0", "100 --adaptive-gossip", "1000", "5000"];
  deepEqual(lines.map((line) => listeningMs(flagsOf(`--gossip-interval-ms ${line}`))), [
    1_000,
    1_200,
    3_000,
    10_000,
  ]);
});

Deno.test("an unused founding gives way to a list of several, and a stranger in a list is named", () => {
  const founded = started(`--id n1 ${PEERS}`, unused, [none(2), none(3)]);
  equal(founded.remembered.initialConfig.config.n, 3);
  const alone = decide(`--id n1 --peers n1=${at(1)}`, unused, [], false);
  equal(alone.kind === "start" && alone.role, "member");
  const { warnings } = started(`--id n1 ${PEERS}`, member, [ours(2), foreign(3)]);
  match(warnings.join(), /^\S+:3 of --peers belongs to another cluster/);
});

Deno.test("--peers grows a lone node with N=1 only with --n 1", () => {
  const trial = { ...unused, holdsWrites: true };
  const lone: PeerAnswer = { kind: "cluster", url: at(1), initialConfig: trial.initialConfig };
  const members = [{
    member: { id: "n2", url: at(2), weight: 1, dataId: "disk2" },
    memberStatus: "member" as const,
    version: 1,
  }];
  const state = { members, tokens: [], registers: [] };
  const ofThree = started("--id n1 --port 1 --n 3", empty("lone")).remembered;
  const table: [string, DiskMemory, PeerAnswer[], RegExp][] = [
    [`n1 ${PEERS}`, trial, [none(2), none(3)], /^refuse: .* lone node, whose N=1 .* --n 1$/],
    [`n1 ${PEERS} --cluster-id lone`, unused, [], /^refuse: .* lone node/],
    [`n2 ${PEERS}`, empty("new"), [lone, none(3)], /^refuse: .*the store of 'n1' holds/],
    [`n2 --peers n1=${at(1)}`, empty("new"), [lone], /^refuse: .* lone node/],
    [`n1 ${PEERS} --n 1`, trial, [], /^member$/],
    [`n2 ${PEERS} --n 1`, empty("new"), [lone], /^non-member$/],
    [`n2 ${PEERS} --no-admit`, empty("new"), [lone], /^non-member$/],
    [`n1 --peers n1=${at(1)}`, trial, [], /^member$/],
    [`n1 ${PEERS}`, { ...trial, ...ofThree }, [], /^member$/],
    [`n1 ${PEERS}`, { ...trial, membership: { state, marks: [] } }, [], /^member$/],
    [`n3 ${PEERS}`, empty("new"), [{ ...lone, state }], /^non-member$/],
  ];
  for (const [row, [line, disk, answers, expected]] of table.entries()) {
    const decision = decide(`--id ${line}`, disk, answers);
    const outcome = decision.kind === "start"
      ? decision.role
      : `${decision.kind}: ${decision.reason}`;
    match(outcome, expected, `row ${row}: ${outcome}`);
  }
});

Deno.test("the founding records each founder's disk, weight and zone", () => {
  const line = `--id n1 ${PEERS} --zone a --seed s`;
  const answers = [none(2, `${PEERS} --zone b --weight 2`), none(3)];
  const { members, ring } = started(line, empty("disk1"), answers).remembered.initialConfig;
  deepEqual(members, [
    { id: "n1", url: at(1), weight: 1, zone: "a", dataId: "disk1" },
    { id: "n2", url: at(2), weight: 2, zone: "b", dataId: "disk2" },
    { id: "n3", url: at(3), weight: 1, dataId: "disk3" },
  ]);
  deepEqual(started(line, empty("other"), answers).remembered.initialConfig.ring, ring);
});

Deno.test("a node listens where its own entry says", () => {
  const cases: [string, string, number][] = [
    ["http://localhost:7", "127.0.0.1", 7],
    ["http://192.0.2.1:7", "192.0.2.1", 7],
    ["http://[2001:db8::1]:7", "2001:db8::1", 7],
    ["http://n1.example", "0.0.0.0", 80],
    ["https://n1.example --cert c --key k", "0.0.0.0", 443],
    ["https://n1.example --host 127.0.0.1 --port 8", "127.0.0.1", 8],
  ];
  for (const [entry, host, port] of cases) {
    const { address } = started(`--id n1 --n 1 --peers n1=${entry}`, empty("new")).remembered
      .lastStart;
    deepEqual([address.host, address.port, address.url], [host, port, entry.split(" ")[0]]);
  }
  const moved = started(`--id n1 ${PEERS.replace(at(1), at(9))}`, member);
  deepEqual([moved.formerUrl, moved.self.url], [at(1), at(9)]);
});

Deno.test("a list that cannot work is refused before any peer is asked", () => {
  const lists: [string, RegExp][] = [
    [at(1), /must be a list of ID=URL/],
    ["n1=127.0.0.1:1", /must be a list of ID=URL/],
    [`n1=${at(1)}/kv`, /must be a list of ID=URL/],
    [`n1=${at(1)},n1=${at(2)}`, /lists 'n1' twice/],
    [`n1=${at(1)},n2=${at(1)}/`, /lists 'http.*' twice/],
    ["n1=http://0.0.0.0:1", /addresses that others can call/],
    ["n1=https://127.0.0.1:1", /needs --cert and --key/],
    [`n1=${at(1)} --cert c --key k`, /use https/],
    [`n1=${at(1)} --port 0`, /must not be 0/],
    [`n2=${at(2)} --url ${at(2)}`, /lists for 'n2'/],
    [`n1=${at(1)} --join ${at(2)}`, /--peers and --join cannot be combined/],
  ];
  for (const [list, says] of lists) throws(() => flagsOf(`--id n1 --peers ${list}`), says);
  const lines: [string, boolean, RegExp][] = [
    [`--id n1 ${PEERS}`, false, /without the cluster's secret/],
    [`--id n1 --peers n1=${at(1)}`, true, /number of nodes in --peers must be at least 2/],
    [`--id n1 --n 1 --peers n1=${at(1)}`, false, /without the cluster's secret/],
    [`--id n1 ${PEERS} --w 4`, true, /^w must be/],
  ];
  for (const [line, hasSecret, says] of lines) {
    const decision = decide(line, empty("new"), [], hasSecret);
    equal(decision.kind, "refuse");
    match(decision.reason, says);
  }
  const unlisted = decide("--id n4 --peers n1=http://n1.example", empty("new"), [ours(1)]);
  equal(unlisted.kind, "refuse");
  match(unlisted.reason, /--url is required/);
});
