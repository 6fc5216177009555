/** Tests how a node with `--cluster-id` decides to start, for each disk and each source of a cluster. */
import { equal, match, ok, throws } from "node:assert/strict";
import { SETTLED } from "../../lib/dynamo/types/boot.ts";
import { parseFlags, readFlags } from "../config/flags.ts";
import { givenFlags } from "../config/given_flags.ts";
import { clusterIdsOf } from "../host/node_identity.ts";
import { reactToClaim } from "./claims.ts";
import type { ClusterAnswer, PeerAnswer, StartFacts } from "./cluster_choice.ts";
import type { DiskMemory } from "./disk_memory.ts";
import { whyOtherDisk } from "./expected_cluster.ts";
import { candidateOf } from "./founding.ts";
import { decideStart } from "./start_decision.ts";

const at = (node: number) => `http://127.0.0.1:${node}`;
const PEERS = `--peers n1=${at(1)},n2=${at(2)},n3=${at(3)}`;
const FILE = "--initial-config cluster.json";
const empty = (dataId: string): DiskMemory => ({
  initialConfig: null,
  fixed: null,
  membership: null,
  lastStart: null,
  kvGate: null,
  dataId,
  condition: undefined,
  holdsWrites: false,
});

function factsOf(line: string, disk: DiskMemory, more: Partial<StartFacts> = {}): StartFacts {
  const flags = readFlags(line.trim().split(/ +/));
  return { flags, hasSecret: true, hasKvToken: false, disk, freePort: 4444, ...more };
}

function started(line: string, disk: DiskMemory, more?: Partial<StartFacts>) {
  const decision = decideStart(factsOf(line, disk, more));
  ok(decision.kind === "start", JSON.stringify(decision));
  return { ...disk, ...decision.remembered, condition: SETTLED };
}

/** Returns the node's role and its cluster's id, or why it does not start. */
function outcome(line: string, disk: DiskMemory, more?: Partial<StartFacts>): string {
  const decision = decideStart(factsOf(line, disk, more));
  return decision.kind === "start"
    ? `${decision.role} of ${decision.remembered.initialConfig.members[0]?.dataId}`
    : `${decision.kind}: ${decision.reason}`;
}

const CANDIDATES = [2, 3].map((node): PeerAnswer => {
  const { flags } = factsOf(`--id n${node} ${PEERS}`, empty(""));
  const candidate = candidateOf(flags, `n${node}`, `disk${node}`);
  return {
    kind: "silent",
    url: at(node),
    reason: "it has no cluster",
    stance: "candidate",
    undecided: candidate,
  };
});
const founder = (id: string) => started(`--id n1 ${PEERS}`, empty(id), { answers: CANDIDATES });
const [OURS, OTHER] = [founder("ours"), founder("other")];
const answerOf = ({ initialConfig }: typeof OURS, node: number): ClusterAnswer => (
  { kind: "cluster", url: at(node), initialConfig }
);
const LONE = started("--id n1 --port 1", empty("lone"));

Deno.test("an empty disk starts only in the cluster with the id, however the node is started", () => {
  const ways = [PEERS, `--peers n1=${at(1)}`, `--join ${at(2)}`, FILE, ""];
  for (const way of ways.flatMap((each) => [each, `${each} --restored monday`])) {
    const file = way.includes(FILE) ? OURS.initialConfig : undefined;
    const start = (more: Partial<StartFacts>) =>
      outcome(`--id n1 --cluster-id ours ${way}`, empty("new"), {
        file,
        ...more,
      });
    match(start({}), /^wait: .* 'ours'.* To create a new cluster instead, .* without --cluster-id/);
    match(start({ answers: CANDIDATES }), /^wait: .* \(it has no cluster\)/);
    match(start({ answers: [answerOf(OTHER, 2)] }), /^wait: .* \(its cluster has the id 'other'\)/);
    match(start({ callers: [answerOf(OTHER, 4)] }), /^wait: /);
    equal(start({ answers: [answerOf(OTHER, 2), answerOf(OURS, 3)] }), "member of ours");
    equal(start({ answers: [answerOf(OTHER, 2)], callers: [answerOf(OURS, 4)] }), "member of ours");
  }
});

Deno.test("an empty disk is refused for the file of another cluster, or an open port", () => {
  const facts = { file: OTHER.initialConfig, answers: [answerOf(OURS, 2)] };
  match(outcome(`--cluster-id ours ${FILE}`, empty("new"), facts), /^refuse: .* does not describe/);
  const open = outcome("--cluster-id ours --host 0.0.0.0", empty("new"), { hasSecret: false });
  match(open, /^refuse: .* without a secret/);
});

Deno.test("a file's id is not enough: the member must have met a disk of the empty node", () => {
  const members = OURS.initialConfig.members.map(({ dataId: _, ...member }) => member);
  const file = { ...OURS.initialConfig, members };
  const [id] = clusterIdsOf(file);
  const start = (state?: object) =>
    outcome(`--id n2 --cluster-id ${id} ${FILE}`, empty("new"), {
      file,
      answers: [{ kind: "cluster", url: at(3), initialConfig: file, state }],
    });
  match(start(), /^wait: .* \(it has met no disk of 'n2'.* another "cluster" and no "dataId"/);
  const entry = { member: { ...members[1], dataId: "old" }, memberStatus: "member", version: 3 };
  match(start({ members: [entry], tokens: [], registers: [] }), /^member/);
});

Deno.test("a disk of the cluster waits for nobody, and keeps even an unused cluster", () => {
  equal(outcome(`--id n1 --cluster-id ours ${PEERS}`, OURS), "member of ours");
  const answer = answerOf(OTHER, 2);
  equal(outcome(`--id n1 ${PEERS}`, LONE, { answers: [answer] }), "member of other");
  equal(
    outcome(`--id n1 --cluster-id lone --n 1 ${PEERS}`, LONE, { answers: [answer] }),
    "member of lone",
  );
  const react = (line: string) =>
    reactToClaim({ ...factsOf(line, LONE), disk: LONE, answer, isEmpty: true, peers: [] }, "n1");
  equal(react("--id n1"), "follow");
  equal(react("--id n1 --cluster-id lone"), "refuse-clients");
});

const why = (clusterId: string, disk: DiskMemory, more?: Partial<StartFacts>) =>
  whyOtherDisk(factsOf(`--id n1 --cluster-id ${clusterId}`, disk, more), clusterId);

Deno.test("a disk of another cluster is refused, even if it is unused", () => {
  equal(why("ours", OURS), null);
  equal(why("ours", empty("new")), null);
  const answers = [answerOf(OURS, 2)];
  match(`${why("ours", OTHER, { answers })}`, /is 'ours', but .* the cluster with the id 'other'/);
  match(`${why("ours", LONE, { answers, file: OURS.initialConfig })}`, /with the id 'lone'/);
});

Deno.test("each id of a cluster with several ids is accepted on each of its disks", () => {
  // In release 0.1, n1 made the configuration anew on its second disk.
  const [first, ...others] = OURS.initialConfig.members;
  const member = { ...first, dataId: "second" };
  const remade = {
    ...OURS,
    initialConfig: { ...OURS.initialConfig, members: [member, ...others] },
  };
  const members = [{ member, memberStatus: "member" as const, version: 1 }];
  const state = { members, tokens: [], registers: [] };
  const peer = { ...OURS, membership: { state, marks: [] } };
  equal(why("second", peer), null);
  match(`${why("ours", remade)}`, /with the id 'second'/);
  equal(why("ours", remade, { answers: [{ ...answerOf(OURS, 2), state }] }), null);
  equal(why("ours", started("--id n1 --cluster-id ours", remade)), null, "the disk remembers it");
});

Deno.test("a disk without a configuration needs a file or a member that knows it", () => {
  const bare = (disk: DiskMemory) => ({ ...disk, initialConfig: null, condition: undefined });
  equal(why("lone", bare(LONE)), null);
  const sources = [{ file: OURS.initialConfig }, { answers: [answerOf(OURS, 2)] }];
  for (const source of sources) {
    equal(why("ours", { ...bare(OURS), dataId: "disk2" }, source), null);
    match(`${why("ours", bare(OTHER), source)}`, /nothing shows that this store/);
  }
  const alone = outcome("--id n1 --cluster-id ours", { ...bare(OURS), dataId: "disk2" });
  match(alone, /^refuse: .* lacks the configuration/);
});

Deno.test("the id must be a name, and an empty variable gives none", () => {
  for (const id of ["", "id ours", "ours,"]) {
    throws(() => readFlags(["--cluster-id", id]), /--cluster-id '.*' is invalid/);
  }
  const from = (value: string) =>
    parseFlags(givenFlags([], (name) => name === "DYNAMO_CLUSTER_ID" ? value : undefined));
  equal(from("ours\r").clusterId, "ours");
  equal(from("").clusterId, undefined);
});
