/** Tests how a node decides to start, for all combinations of flags, disks and answers of peers. */
import { deepEqual, equal, match, notEqual, ok } from "node:assert/strict";
import type { MemberEntry } from "../../lib/dynamo/membership/membership_state.ts";
import type { InitialClusterConfig } from "../../lib/dynamo/types/initial_config.ts";
import { clusterIdsOf, type Identity, initialConfigIdOf } from "../host/node_identity.ts";
import { FORMAT1_DEFAULTS } from "../storage/migration/format1_cluster.ts";
import { belongsTo, type PeerAnswer, type StartFacts } from "./cluster_choice.ts";
import { makeInitialConfig } from "../config/cluster_config_file.ts";
import type { DiskMemory } from "./disk_memory.ts";
import { readFlags } from "../config/flags.ts";
import { decideStart, type NodeSetup } from "./start_decision.ts";

const at = (port: number) => `http://127.0.0.1:${port}`;
const NOTHING = {
  initialConfig: null,
  fixed: null,
  membership: null,
  lastStart: null,
  kvGate: null,
};
const empty = (dataId: string): DiskMemory => ({
  ...NOTHING,
  dataId,
  condition: undefined,
  holdsWrites: false,
});

function decide(args: string, disk: DiskMemory, more: Partial<StartFacts> = {}) {
  const flags = readFlags(args.split(" ").filter(Boolean));
  return decideStart({ flags, hasSecret: true, hasKvToken: false, disk, freePort: 4444, ...more });
}

function started(args: string, disk: DiskMemory, more: Partial<StartFacts> = {}): NodeSetup {
  const decision = decide(args, disk, more);
  ok(decision.kind === "start", JSON.stringify(decision));
  return decision;
}

function refused(args: string, disk: DiskMemory, more: Partial<StartFacts> = {}): string {
  const decision = decide(args, disk, more);
  ok(decision.kind === "refuse", `${args} is not refused`);
  return decision.reason;
}

/** Returns the disk as it is after a start with these arguments, and after some writes. */
function after(args: string, disk: DiskMemory, more: Partial<StartFacts> = {}): DiskMemory {
  return {
    ...disk,
    ...started(args, disk, more).remembered,
    condition: "whole",
    holdsWrites: true,
  };
}

const N2: MemberEntry = {
  member: { id: "n2", url: at(2), weight: 1, dataId: "second" },
  memberStatus: "member",
  version: 1,
};
const state = { members: [N2], tokens: [], registers: [] };
const FOUNDER = "--id n1 --port 1 --n 2";
const lone = after(FOUNDER, empty("first"));
const founder: DiskMemory = { ...lone, membership: { state, marks: [] } };
const ours = {
  kind: "cluster",
  url: at(9),
  initialConfig: lone.initialConfig!,
  state,
  hasKeys: true,
} as const;
const joined = after(`--id n2 --port 2 --join ${at(9)}`, empty("second"), { answer: ours });
const elsewhere = after("--id n7 --port 7 --n 2", empty("foreign")).initialConfig!;
const JOIN = `--join ${at(9)}`;
/** Returns the cluster's answer with a changed entry for n2. */
const telling = (changes: Partial<MemberEntry>) => ({
  ...ours,
  state: { ...state, members: [{ ...N2, ...changes }] },
});
const entryOf = ({ remembered, self }: NodeSetup) =>
  remembered.membership?.state.members.find(({ member }) => member.id === self.id);

Deno.test("each disk, with each source and each answer, starts as the table says", () => {
  const disks = {
    empty: empty("new"),
    unused: { ...after(FOUNDER, empty("new")), holdsWrites: false },
    "lone with writes": after(FOUNDER, empty("new")),
    member: founder,
    "member of 0.1": { ...founder, initialConfig: null, lastStart: null },
  };
  const answers: Record<string, PeerAnswer> = {
    ours,
    other: { kind: "cluster", url: at(9), initialConfig: elsewhere },
    silent: { kind: "silent", url: at(9), reason: "connection refused" },
    refused: { kind: "refused", url: at(9), reason: "HTTP 401" },
  };
  const outcome = (args: string, disk: DiskMemory, more: Partial<StartFacts>) => {
    const decision = decide(`${FOUNDER} ${args}`, disk, more);
    if (decision.kind !== "start") return decision.kind;
    return `${decision.role} of ${decision.remembered.initialConfig.members[0]?.dataId}`;
  };
  const table = Object.entries(disks).map(([name, disk]) => [name, {
    alone: outcome("", disk, {}),
    told: Object.values(answers).map((answer) => outcome("", disk, { answer })).join(", "),
    join: Object.values(answers).map((answer) => outcome(`--join ${at(9)}`, disk, { answer })).join(
      ", ",
    ),
    file: [ours.initialConfig, elsewhere].map((file) =>
      outcome("--initial-config f", disk, { file })
    ).join(", "),
  }]);
  const four = (outcome: string) => Array(4).fill(outcome).join(", ");
  const member = {
    alone: "member of first",
    told: four("member of first"),
    join: "member of first, refuse, member of first, member of first",
    file: "member of first, refuse",
  };
  deepEqual(Object.fromEntries(table), {
    empty: {
      alone: "founder of new",
      told: "member of first, founder of new, founder of new, founder of new",
      join: "member of first, non-member of foreign, wait, refuse",
      file: "member of first, non-member of foreign",
    },
    unused: {
      alone: "member of new",
      told: "member of first, member of new, member of new, member of new",
      join: "member of first, non-member of foreign, wait, refuse",
      file: "member of first, non-member of foreign",
    },
    "lone with writes": {
      alone: "member of new",
      told: four("member of new"),
      join: "refuse, refuse, member of new, member of new",
      file: "refuse, refuse",
    },
    member,
    "member of 0.1": { ...member, join: "member of first, refuse, wait, refuse" },
  });
});

Deno.test("a restart without flags is the same start", () => {
  const proxied = after(
    "--id p --host 10.0.0.1 --port 5 --url https://proxy --n 3 --r 1 --strict",
    empty("p"),
  );
  for (const disk of [founder, joined, proxied]) {
    const { initialConfig, fixed, lastStart } = started("", disk).remembered;
    deepEqual([initialConfig, fixed, lastStart], [disk.initialConfig, disk.fixed, disk.lastStart]);
  }
  equal(
    started("", { ...founder, initialConfig: null, lastStart: null }).remembered.initialConfig
      .config.n,
    2,
  );
});

Deno.test("what is fixed is refused, with the way out", () => {
  match(refused("--n 3", founder), /n must stay '2'.* is '3'\. Leave --n out/);
  match(refused("--tokens-per-node 3", joined), /Leave --tokens-per-node out/);
  match(refused("--id n5", founder), /Use --id n1, or another --kv/);
  match(refused("--zone attic", joined), /member with zone unset.*Leave the flag out/);
  match(refused("", joined, { hasSecret: false }), /without the cluster's secret/);
  const peers = [{ id: "n3", dataId: "third", incarnation: 1, bootNumber: 1, writes: 1 }];
  const ofFile = { ...founder, initialConfig: null, membership: { state, marks: [], peers } };
  match(refused("", ofFile), /Start it once with --initial-config FILE or --join URL/);
});

Deno.test("a setting changes only when somebody changes it", () => {
  const configOf = (disk: DiskMemory) => disk.initialConfig!.config;
  const strict = after("--strict --r 1 --timeout-ms 4000", joined);
  const again = after(`--join ${at(9)}`, strict, { answer: ours });
  deepEqual(configOf(again), {
    ...configOf(joined),
    sloppy: false,
    r: 1,
    timeoutMs: 4_000,
    patienceMs: 1_000,
  });
  equal(configOf(after("--sloppy", again)).sloppy, true);
  equal(configOf(after("--timeout-ms 8000", after("--patience-ms 70", again))).patienceMs, 70);

  const file = makeInitialConfig({}, [at(1), at(2), at(3)]);
  const flagged = after("--initial-config f --r 1", empty("new"), { file });
  const edited = { ...file, config: { ...file.config, w: 3 } };
  const { r, w } = configOf(after("--initial-config f", flagged, { file: edited }));
  deepEqual([r, w], [1, 3]);
  equal(configOf(after("--initial-config f --child", flagged, { file })).r, 2);
});

Deno.test("a member at another address changes its entry, unless a twin answers at the old one", () => {
  const moved = started("--port 22", joined);
  deepEqual(entryOf(moved), { ...N2, member: { ...N2.member, url: at(22) }, version: 2 });
  equal(moved.formerUrl, at(2));
  equal(entryOf(started("--host 10.0.0.2", founder))?.member.url, "http://10.0.0.2:1");
  equal(entryOf(started("--port 0", joined))?.version, 1);
  equal(started("--port 0", lone).self.url, at(4444));
  equal(started("--port 0", lone).remembered.membership, null);
  const proxied = after("--url https://proxy", joined);
  equal(started("--port 23 --host 10.0.0.2", proxied).self.url, "https://proxy");
  match(refused("", after("--cert c --key k", joined)), /has served TLS, at https:.*give --cert/);
  // A founder of release 0.1 does not know where its peers call it.
  const rebuilt = { ...founder, initialConfig: null, lastStart: null };
  equal(entryOf(started("--host 0.0.0.0 --url http://a:1", rebuilt))?.member.url, "http://a:1");
  equal(entryOf(started("--host 0.0.0.0", rebuilt)), undefined);
});

Deno.test("a backup from before a move is called where it listens", () => {
  const admitted = after(`--id n2 --port 2 --join ${at(9)}`, empty("second"), {
    answer: { ...ours, state: { ...state, members: [] } },
  });
  const backup = { ...admitted, membership: { state, marks: [] } };
  const members = [{ ...N2, member: { ...N2.member, url: at(22) }, version: 2 }];
  const answer = { ...ours, state: { ...state, members } };
  const restored = started(`--join ${at(9)}`, backup, { answer });
  deepEqual([restored.remembered.lastStart.address.port, restored.self.url], [2, at(2)]);
  equal(entryOf(restored)?.version, 3);
});

Deno.test("a member says when its peers may not find it", () => {
  match(started("--port 22", joined).warnings.join(), /has moved from \S+:2 to \S+:22.* --join/);
  deepEqual(started("", joined).warnings, []);
  const remote = { ...after("--host 10.0.0.2", joined), lastStart: null };
  match(started("", remote).warnings.join(), /call it at http:..10.0.0.2:2.* give --host/);
  deepEqual(started("--host 10.0.0.2", remote).warnings, []);
  deepEqual(started("", after("--url https://proxy", joined)).warnings, []);
});

Deno.test("a token for /kv is dropped only on purpose", () => {
  const guarded = after("", joined, { hasKvToken: true });
  match(refused("", guarded), /give --kv-token-file.* --no-kv-token/);
  started("", guarded, { hasKvToken: true });
  started("", after("--no-kv-token", guarded));
  match(refused("--no-kv-token", guarded, { hasKvToken: true }), /cannot be combined/);
  // The launcher has no flag for a token.
  match(started("--child", guarded).warnings.join(), /open to every client/);
  const unused = { ...after(FOUNDER, empty("new"), { hasKvToken: true }), holdsWrites: false };
  match(refused(`--join ${at(9)}`, unused, { answer: ours }), /--no-kv-token/);
});

Deno.test("only a new disk with neither a token nor --no-kv-token has to ask its members", () => {
  const gateOf = (args: string, disk: DiskMemory, more = {}) =>
    started(`${JOIN} ${args}`, disk, { answer: ours, ...more }).remembered.kvGate;
  const unused = { ...after("--id n3 --port 3", empty("new")), holdsWrites: false };
  const withheld = { ...joined, kvGate: "withheld" } as const;
  deepEqual([gateOf("--id n3", empty("new")), gateOf("", unused)], ["undecided", "undecided"]);
  deepEqual([gateOf("", joined), gateOf("", withheld)], ["undecided", "withheld"]);
  deepEqual([lone.kvGate, gateOf("", { ...joined, kvGate: null })], [null, null]);
  equal(gateOf("--no-kv-token", withheld), null);
  equal(gateOf("", withheld, { hasKvToken: true }), null);
});

Deno.test("a node without TLS warns if other members have it", () => {
  const answer = telling({ member: { ...N2.member, url: "https://127.0.0.1:2" } });
  const warnings = (args: string) =>
    started(`--id n3 ${JOIN} ${args}`, empty("new"), { answer }).warnings;
  match(warnings("").join(), /'n3' has no TLS.* in cleartext/);
  deepEqual(warnings("--cert c --key k"), []);
});

Deno.test("a file that moves all members changes no entry; another port alone is a proxy's", () => {
  const file = makeInitialConfig({}, [at(1), at(2), at(3)]);
  const members = file.members.map((member, i) => ({ ...member, url: at(11 + i) }));
  const first = after("--initial-config f --port 1", empty("new"), { file });
  const moved = started("--initial-config f --port 11", first, { file: { ...file, members } });
  deepEqual([moved.self.url, moved.remembered.membership], [at(11), null]);
  const { self, remembered } = started("--initial-config f --port 50", empty("new"), { file });
  deepEqual([self.url, remembered.lastStart.address.port], [at(1), 50]);
  equal(entryOf(started("--initial-config f --port 50", first, { file }))?.member.url, at(50));
});

Deno.test("a wildcard address is never advertised", () => {
  for (const host of ["0.0.0.0", "::", "0"]) {
    const { self, warnings } = started(`--host ${host} --port 1`, empty("new"));
    equal(self.url, at(1));
    match(warnings.join(), /other machines need its --url/);
    equal(started(`--host ${host}`, joined).self.url, at(2));
    match(
      refused(`--id n3 --host ${host} --join ${at(9)}`, empty("new"), { answer: ours }),
      /--url is required/,
    );
  }
});

Deno.test("a member goes on while another member's address has a new founding", () => {
  const anew: InitialClusterConfig = after(FOUNDER, empty("new")).initialConfig!;
  const answer = { kind: "cluster", url: at(1), initialConfig: anew } as const;
  const { role, warnings } = started(`--join ${at(1)}`, joined, { answer });
  equal(role, "member");
  match(warnings.join(), /belongs to another cluster than this data; using the stored/);
});

Deno.test("a member keeps the era of its disk; a new disk takes the cluster's", () => {
  const answer = { ...ours, state: { ...state, era: 9 } };
  const eraOf = (disk: DiskMemory) =>
    started(`--id n2 --join ${at(9)}`, disk, { answer }).remembered.membership?.state.era;
  deepEqual([eraOf(joined), eraOf(empty("new"))], [undefined, 9]);
});

Deno.test("an unused founding is forgotten with its settings and its URL", () => {
  const unused = { ...after("--id n1 --port 5", empty("new")), holdsWrites: false };
  const { self, remembered } = started(JOIN, unused, { answer: ours });
  deepEqual([remembered.initialConfig.config.n, self.url], [2, at(1)]);
});

Deno.test("a node alone founds with one copy, and only then rewrites its founding URL", () => {
  const { config, members, ring } = started("--port 1", empty("new")).remembered.initialConfig;
  deepEqual([config.n, members[0]?.weight, ring.members[0]?.weight], [1, 1, 1]);
  notEqual(config.siblingBytesMax, FORMAT1_DEFAULTS.siblingBytesMax);
  const urlAfterMove = (disk: DiskMemory) =>
    started("--port 5", disk).remembered.initialConfig.members[0]?.url;
  deepEqual([lone, founder].map(urlAfterMove), [at(5), at(1)]);
});

Deno.test("only a member is warned of too few copies, and an open address needs a secret", () => {
  match(started("", lone).warnings.join(), /N is 2, but the cluster has only 1 member:/);
  const answer = { ...ours, state: { ...state, members: [] } };
  const { self, warnings } = started(`--id n3 ${JOIN}`, empty("new"), { answer });
  deepEqual([self.weight, warnings], [1, []]);
  match(refused("--host 10.0.0.1", lone, { hasSecret: false }), /Cannot listen on 10.0.0.1/);
});

Deno.test("a node takes the URL of its admission once, and a former member only the port", () => {
  const proxy = { member: { ...N2.member, url: "https://proxy:7" } };
  const membership = { state: telling(proxy).state, marks: [] };
  const waiting = after(`--id n2 --port 2 ${JOIN}`, empty("second"), {
    answer: { ...ours, state: { ...state, members: [] } },
  });
  equal(started("", { ...waiting, membership }).self.url, "https://proxy:7");
  equal(started("", { ...joined, membership }).self.url, at(2));
  const answer = telling({ ...proxy, memberStatus: "left" });
  equal(started(`--id n2 ${JOIN}`, empty("new"), { answer }).self.url, at(7));
  const open = `--id n3 --host 0.0.0.0 --url http://a:1 ${JOIN}`;
  equal(started(open, empty("new"), { answer: ours }).self.url, "http://a:1");
  equal(entryOf(started("--host 0.0.0.0 --port 22", joined))?.member.url, at(22));
});

Deno.test("a file's URL counts when it changes, and yields to --url", () => {
  const file = makeInitialConfig({}, [at(1), at(2), at(3)]);
  const first = after("--initial-config f", empty("new"), { file });
  const moved = after("--initial-config f --port 50", first, { file });
  const members = file.members.map((member, i) => ({ ...member, url: at(11 + i) }));
  equal(started("--initial-config f", moved, { file: { ...file, members } }).self.url, at(11));
  equal(started("--initial-config f", { ...moved, lastStart: null }, { file }).self.url, at(50));
  const flagged = "--initial-config f --host 10.0.0.2 --url https://proxy";
  const { host, url } = started(flagged, empty("new"), { file }).remembered.lastStart.address;
  deepEqual([host, url], ["10.0.0.2", "https://proxy"]);
});

Deno.test("a member on a new disk is refused while a twin of its cluster answers", () => {
  const args = `--id n2 ${JOIN}`;
  const formerUrls = [
    started(args, empty("new"), { answer: ours }),
    started(args, joined, { answer: ours }),
    started("--initial-config f", empty("new"), { file: ours.initialConfig }),
  ].map(({ formerUrl }) => formerUrl);
  deepEqual(formerUrls, [at(2), null, null]);
  const twin = {
    id: "n2",
    fixedConfig: joined.fixed?.config,
    initialConfigId: initialConfigIdOf(ours.initialConfig),
    clusterIds: clusterIdsOf(ours.initialConfig),
  } as Identity;
  match(refused(args, empty("new"), { answer: ours, occupant: twin }), /is a member already/);
  for (const occupant of [{ ...twin, id: "n3" }, { ...twin, clusterIds: ["other"] }]) {
    equal(started(args, empty("new"), { answer: ours, occupant }).role, "member");
  }
});

Deno.test("a directory that was removed stays out after its id has joined again", () => {
  const readmitted = { member: { ...N2.member, dataId: "third" }, version: 3 };
  const answer = telling({ ...readmitted, removedData: ["second"] });
  match(refused(JOIN, joined, { answer }), /it was removed from the cluster/);
  equal(started(`--id n2 ${JOIN}`, empty("third"), { answer }).role, "member");
});

Deno.test("another founding is put up with at a member's address, or under a member's id", () => {
  const anew = after(FOUNDER, empty("new")).initialConfig!;
  for (const [url, initialConfig] of [[at(1), elsewhere], [at(9), anew]] as const) {
    const answer = { kind: "cluster", url, initialConfig } as const;
    equal(started(`--join ${url}`, joined, { answer }).role, "member");
  }
});

Deno.test("data without a configuration belongs to a cluster like it that knows its directory", () => {
  const bare = { ...joined, initialConfig: null, membership: null };
  const config = { ...ours.initialConfig.config, n: 3 };
  const unlike = { ...ours, initialConfig: { ...ours.initialConfig, config } };
  const unknowing = telling({ member: { ...N2.member, dataId: "third" } });
  deepEqual([ours, unlike, unknowing].map((view) => belongsTo(bare, view)), [true, false, false]);
});

Deno.test("a migrated store is rebuilt alone only if nothing shows that it had other founders", () => {
  const LAUNCHED = "dynamo-0a1b2c";
  const bare = (cluster: string, migrated?: { wasAlone: boolean; hasOtherFounders: boolean }) => ({
    ...lone,
    ...NOTHING,
    fixed: { id: "n1", config: { ...lone.fixed!.config, cluster }, ...migrated && { migrated } },
  });
  const alone = { wasAlone: true, hasOtherFounders: false };
  match(refused("", bare(LAUNCHED, alone)), /began with several members/);
  match(refused("", bare("c", { ...alone, hasOtherFounders: true })), /began with several members/);
  started(`--cluster ${LAUNCHED}`, bare(LAUNCHED, alone));
  started("", bare(LAUNCHED));
  const rebuilt = (wasAlone: boolean) => {
    const { config, members } =
      started("", bare("c", { ...alone, wasAlone })).remembered.initialConfig;
    return [config.siblingBytesMax, members[0]?.dataId];
  };
  const { siblingBytesMax } = FORMAT1_DEFAULTS;
  deepEqual([true, false].map(rebuilt), [[siblingBytesMax, "first"], [siblingBytesMax, undefined]]);
});

Deno.test("a start keeps what the disk knows of its own past", () => {
  equal(lone.membership, null);
  const past = { neverComplete: ["0".repeat(32)], blank: true } as const;
  const peers = [{ id: "n1", dataId: "first", incarnation: 1, bootNumber: 1, writes: 1 }];
  for (const more of [past, { ...past, peers }]) {
    const membership = { state, marks: [], ...more };
    deepEqual(started("", { ...joined, membership }).remembered.membership, membership);
  }
});

Deno.test("a store that forgets its founding was never complete for a member that had another", () => {
  const unused = (dataId: string) => ({ ...after(FOUNDER, empty(dataId)), holdsWrites: false });
  const lacking = (disk: DiskMemory, initialConfig = ours.initialConfig) =>
    started(`${FOUNDER} ${JOIN}`, disk, { answer: { ...ours, initialConfig } })
      .remembered.membership?.neverComplete?.length;
  const unnamed = { ...ours.initialConfig, members: [{ id: "n1", url: at(1), weight: 1 }] };
  equal(lacking(unused("new")), 128);
  deepEqual([lacking(empty("new")), lacking(unused("new"), unnamed)], [undefined, undefined]);
});

Deno.test("start: --restored founds no cluster, and learns nothing of an abandoned run", () => {
  match(refused("--restored night", empty("new")), /the store is empty/);
  const removal = telling({ memberStatus: "removed", version: 2 });
  const flags = `${JOIN} --restored night`;
  equal(started(flags, joined, { answer: removal }).role, "member");
  match(refused(flags, joined, { answer: { ...removal, restoring: "night" } }), /was removed/);
  const restored = { ...state, era: 99, restored: { era: 99, names: ["night"] } };
  const disk = { ...joined, membership: { state: restored, marks: [] } };
  equal(started(JOIN, disk, { answer: removal }).role, "member");
});
