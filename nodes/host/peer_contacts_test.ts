import { deepEqual, equal, match } from "node:assert/strict";
import { clusterConfig } from "../../lib/dynamo/types/config.ts";
import type { Observation } from "../../lib/dynamo/types/observations.ts";
import { STILL_CONNECTING } from "../rpc/peer_caller.ts";
import { VERSION } from "../system/version.ts";
import { PeerContacts } from "./peer_contacts.ts";

function contactsOfN1(uptimeMs = 60_000, ring = {}) {
  const lines: string[] = [];
  const note = (line: string) => void lines.push(line);
  const node = {
    config: clusterConfig(),
    initialConfig: { ring },
    requiresToken: true,
    gate: { reportedAccess: "token", hear: () => {} },
    tokens: { keys: [], learn: () => {} },
    uptimeMs,
    clusterIds: ["first"],
    self: { id: "n1", url: "http://a" },
    peerIds: ["n2"],
    urlOf: () => "http://b",
  };
  const contacts = new PeerContacts(node, { log: { info: note, warn: note } });
  const failAndBeHeard = (reason: string) => {
    contacts.observe({ type: "call-failed", to: "n2", reason } as Observation);
    contacts.observe({ type: "node-down", peer: "n2" } as Observation);
    contacts.observe({ type: "node-up", peer: "n2" } as Observation);
  };
  const envelope = { protocol: 8, cluster: node.config.cluster, sender: "n2", incarnation: 1 };
  const greeting = (changes = {}) => ({ ...envelope, ...contacts.introduction(), ...changes });
  return { node, contacts, lines, failAndBeHeard, greeting };
}

Deno.test("a peer that is heard of but refuses connections is not reached again", () => {
  const { contacts, lines, failAndBeHeard, greeting } = contactsOfN1();
  for (let i = 0; i < 3; i++) failAndBeHeard("connection refused");
  deepEqual(textsOf(contacts), []);
  contacts.observe({ type: "call-failed", to: "n2", reason: "connection refused" } as Observation);
  const warning = "'n2' cannot be reached at http://b: connection refused";
  deepEqual([lines, textsOf(contacts)], [[warning], [warning]]);
  contacts.onCallee(greeting());
  deepEqual([lines, textsOf(contacts)], [[warning, "'n2' is reached again"], []]);
});

Deno.test("a silent peer is reached again when it answers, not when it is heard of", () => {
  const { contacts, lines, failAndBeHeard } = contactsOfN1();
  for (let i = 0; i < 3; i++) failAndBeHeard("no answer in time");
  equal(lines.length, 1);
  contacts.watching({ call: (_to, _request, _ms, done) => done({ kind: "reply" } as never) })
    .call("n2", {} as never, 1, () => {});
  deepEqual(lines.slice(1), ["'n2' is reached again"]);
});

Deno.test("a peer whose heartbeats cease is logged, and causes that take turns once each", () => {
  const { contacts, lines } = contactsOfN1();
  contacts.observe({ type: "node-down", peer: "n2", cause: "silent", phi: 9 });
  for (const reason of ["no route", "no answer in time", "no route"]) {
    contacts.observe({ type: "call-failed", to: "n2", reason } as Observation);
  }
  deepEqual(lines.map((line) => line.split(": ")[1]), ["no heartbeat", "no route"]);
});

Deno.test("the slow step of a connection is logged, although the replica has given up", () => {
  const { contacts, lines } = contactsOfN1();
  contacts.observe({ type: "node-down", peer: "n2", cause: "silent", phi: 9 });
  const reason = `${STILL_CONNECTING}name lookup`;
  const caller = contacts.watching({
    call: (_to, _request, _ms, done) => done({ kind: "failed", reason, undelivered: true }),
  });
  for (const _ of [1, 2]) caller.call("n2", {} as never, 1, () => {});
  deepEqual(lines.slice(1), [`'n2' cannot be reached at http://b: ${reason}`]);
});

Deno.test("a peer that counts as up is logged once all calls to it keep failing", () => {
  const { node, contacts, lines } = contactsOfN1();
  const failLater = () => {
    node.uptimeMs += 10_000;
    contacts.observe({ type: "silent", peer: "n2", key: "k" });
  };
  const answer = () =>
    contacts.watching({ call: (_to, _request, _ms, done) => done({ kind: "reply" } as never) })
      .call("n2", {} as never, 1, () => {});
  for (const step of [failLater, answer, failLater]) step();
  equal(lines.length, 0);
  for (const step of [failLater, failLater]) step();
  const warning = "'n2' cannot be reached at http://b: calls are not answered";
  deepEqual([lines, textsOf(contacts)], [[warning], [warning]]);
  answer();
  deepEqual([lines.length, textsOf(contacts)], [2, []]);
});

Deno.test("a member that serves keys without the token is warned of", () => {
  const { contacts, greeting } = contactsOfN1();
  const settings = { ...contacts.introduction().settings, requiresToken: false };
  contacts.onCaller(greeting({ settings }));
  match(
    textsOf(contacts).join(),
    /'n2' has other settings: requiresToken is false there and true here/,
  );
});

Deno.test("a peer that ends takes one line, and none while the nodes start together", () => {
  for (const [uptimeMs, count] of [[60_000, 1], [100, 0]] as const) {
    const { contacts, lines } = contactsOfN1(uptimeMs);
    contacts.observe({ type: "node-down", peer: "n2" } as Observation);
    for (const reason of ["the connection was lost", "connection refused"]) {
      contacts.observe({ type: "call-failed", to: "n2", reason } as Observation);
    }
    equal(lines.length, count);
  }
});

Deno.test("a claim holds while the node has no peers and the members keep calling", () => {
  const { node, contacts, lines } = contactsOfN1();
  const callAfter = (ms: number) => {
    node.uptimeMs += ms;
    contacts.onClaim("http://b");
  };
  callAfter(0);
  deepEqual([contacts.claim, lines], [null, []]);
  node.peerIds = [];
  node.uptimeMs += 60_000;
  for (const ms of [0, 20_000, 20_000]) callAfter(ms);
  match(contacts.claim ?? "", /the cluster of http:..b lists 'n1' as a member/);
  equal(lines.length, 1);
  node.uptimeMs += 30_001;
  deepEqual([contacts.claim, textsOf(contacts)], [null, []]);
});

Deno.test("a node with peers is claimed until its claimants are of its cluster, or silent", () => {
  const { node, contacts, greeting } = contactsOfN1();
  const call = (sender: string, clusterId: string) => {
    contacts.onCaller(greeting({ sender, url: `http://${sender}`, clusterIds: [clusterId] }));
  };
  for (const sender of ["n2", "n3"]) {
    call(sender, "second");
    contacts.onClaim(`http://${sender}`);
  }
  deepEqual([contacts.isClaimed, contacts.claim], [true, null]);
  match(textsOf(contacts)[0] ?? "", /at http:\/\/n2, takes this node for its member 'n1'/);
  call("n3", "first");
  deepEqual([contacts.isClaimed, textsOf(contacts).length], [true, 1]);
  call("n2", "first");
  deepEqual([contacts.isClaimed, textsOf(contacts)], [false, []]);
  contacts.onClaim("http://n2");
  node.uptimeMs += 30_001;
  equal(contacts.isClaimed, false);
});

Deno.test("a peer that is too old is refused in both directions, and logged once", () => {
  for (const old of [{ release: undefined, hasTimelines: undefined }, { release: "0.6.9" }]) {
    for (const first of ["onCaller", "onCallee"] as const) {
      const { contacts, lines, greeting } = contactsOfN1();
      const refusal = contacts[first](greeting(old)) ?? "";
      match(refusal, /^'n2' runs .* older than .*: stop all nodes, then start them all/);
      deepEqual(lines, [`'n2' cannot be reached at http://b: ${refusal}`]);
      equal(contacts.onCaller(greeting(old)), refusal);
      equal(contacts.onCallee(greeting(old)), refusal);
      equal(lines.length, 1);
    }
  }
});

Deno.test("0.7.0, which names no release, and later releases are accepted", () => {
  const { contacts, greeting } = contactsOfN1();
  for (const release of [undefined, VERSION, "0.10.0", "10.0.0-rc.1"]) {
    equal(contacts.onCaller(greeting({ release })), null);
    equal(contacts.onCallee(greeting({ release })), null);
  }
  match(contacts.onCaller(greeting({ clusterIds: undefined })) ?? "", /envelope's clusterIds/);
});

Deno.test("a node names its release, and sends what 0.7.0 requires of its peers", () => {
  const { contacts } = contactsOfN1(60_000, { zoneRule: "rounds" });
  const { release, zoneRule, hasTimelines } = contacts.introduction();
  deepEqual([release, zoneRule, hasTimelines], [VERSION, "rounds", true]);
});

function textsOf(contacts) {
  return contacts.warnings.map(({ text }) => text);
}
