import { deepEqual, equal, match } from "node:assert/strict";
import { clusterConfig } from "../../lib/dynamo/types/config.ts";
import type { Observation } from "../../lib/dynamo/types/observations.ts";
import type { Envelope } from "../rpc/messages.ts";
import { STILL_CONNECTING } from "../rpc/peer_caller.ts";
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
  return { node, contacts, lines, failAndBeHeard };
}

Deno.test("a peer that is heard of but refuses connections is not reached again", () => {
  const { contacts, lines, failAndBeHeard } = contactsOfN1();
  for (let i = 0; i < 3; i++) failAndBeHeard("connection refused");
  deepEqual(textsOf(contacts), []);
  contacts.observe({ type: "call-failed", to: "n2", reason: "connection refused" } as Observation);
  const warning = "'n2' cannot be reached at http://b: connection refused";
  deepEqual([lines, textsOf(contacts)], [[warning], [warning]]);
  contacts.onCallee({ cluster: clusterConfig().cluster, sender: "n2" } as Envelope);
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
  const { contacts } = contactsOfN1();
  const settings = { ...contacts.introduction().settings, requiresToken: false };
  contacts.onCaller({ protocol: 8, cluster: "dynamo", sender: "n2", incarnation: 1, settings });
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
  const { node, contacts } = contactsOfN1();
  const call = (sender: string, clusterId: string) => {
    const envelope = { protocol: 8, cluster: "dynamo", sender, incarnation: 1 };
    contacts.onCaller({ ...envelope, url: `http://${sender}`, clusterIds: [clusterId] });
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

Deno.test("contacts: a cluster with a zone rule refuses a node that lacks it, in both directions", () => {
  const old = { protocol: 8, cluster: clusterConfig().cluster, sender: "n2", incarnation: 1 };
  equal(contactsOfN1().contacts.onCaller(old), null);
  const { contacts } = contactsOfN1(60_000, { zoneRule: "rounds" });
  match(contacts.onCaller(old), /'n2' lacks the zone rule 'rounds'.*upgrade it/);
  match(contacts.onCallee(old), /'n2' lacks the zone rule 'rounds'/);
  deepEqual(textsOf(contacts), [], "it is no node of another cluster");
  equal(contacts.onCaller({ ...old, ...contacts.introduction() }), null);
});

function textsOf(contacts) {
  return contacts.warnings.map(({ text }) => text);
}

Deno.test("contacts: a restored cluster refuses a release that names no timeline", () => {
  const old = { protocol: 8, cluster: clusterConfig().cluster, sender: "n2", incarnation: 1 };
  const { node, contacts } = contactsOfN1();
  node.isRestored = true;
  match(contacts.onCaller(old), /'n2' knows no --restored/);
  match(contacts.onCallee(old), /'n2' knows no --restored/);
  equal(contacts.onCaller({ ...old, ...contacts.introduction() }), null);
});
