/**
 * Tests how members are found, and what is concluded from their statuses, with scripted servers.
 */
import assert from "node:assert/strict";
import { ClusterClient } from "./cluster_client.ts";
import { asFailure } from "./cluster_error.ts";
import { survey } from "./loss.ts";
import { findMembers, type Members } from "./members.ts";
import { judge } from "../../lib/health/findings.ts";
import { OLDEST_RELEASE } from "../../lib/health/releases.ts";

const IDS = ["n1", "n2", "n3", "n4"];
const urlOf = (id: string) => `http://${id}.invalid`;

function statusOf(id: string, memberStatuses: Record<string, "removed"> = {}) {
  return {
    id,
    cluster: "test",
    clusterId: "first",
    version: OLDEST_RELEASE,
    memberStatus: "member",
    ready: true,
    config: { n: 3, r: 2, w: 2, pr: 0, pw: 0 },
    ringVersion: "1",
    recovery: { status: "settled", waitingFor: [] },
    members: IDS.map((id) => (
      { id, url: urlOf(id), dataId: `disk-${id}`, memberStatus: memberStatuses[id] ?? "member" }
    )),
    keys: 0,
    bytesOnDisk: 0,
    hints: {},
    peers: {},
    antiEntropy: { ready: true },
    warnings: [],
  };
}

/**
 * The ring has one range for each member. That member does not own the range, and its id is the
 * range's start.
 */
const RANGES = IDS.map((start) => ({
  start,
  share: 0.25,
  primaries: IDS.filter((id) => id !== start),
}));

type Changes = Record<string, object | null>;

/**
 * Returns a client that reaches fake members without a network. A host that `changes` sets to null
 * is down.
 */
function accessTo(changes: Changes): ClusterClient {
  const fetch = (url: string) => {
    if (url.endsWith("/ring")) {
      return Promise.resolve(Response.json({ ringVersion: "1", ranges: RANGES }));
    }
    const id = new URL(url).hostname.replace(".invalid", "");
    if (changes[id] === null) return Promise.reject(new Error("ECONNREFUSED"));
    return Promise.resolve(Response.json({ ...statusOf(id), ...changes[id] }));
  };
  return new ClusterClient({ fetch });
}

function find(changes: Changes, from = "n1"): Promise<Members> {
  return findMembers(accessTo(changes), from.split(",").map(urlOf));
}

Deno.test("members: states from before a transfer do not hide a lost range", async () => {
  const early = await find({ n2: { ringVersion: "0" } });
  const lacks = { recovery: { status: "settled", waitingFor: [], neverComplete: ["n1"] } };
  const { losses } = await survey(accessTo({ n2: lacks, n3: lacks, n4: lacks }), early);
  assert.deepEqual(losses.lost, { starts: ["n1"], share: 0.25, waitingFor: ["n2", "n3", "n4"] });
});

Deno.test("members: a node that says that it has left counts only while it owns ranges", async () => {
  const { members } = statusOf("n1");
  const all = { members: [...members, { id: "n5", url: urlOf("n5"), memberStatus: "leaving" }] };
  const left = { ...all, memberStatus: "left" };
  const changes = { n1: all, n2: all, n3: all, n4: left, n5: left };
  const { view } = await survey(accessTo(changes), await find(changes));
  assert.deepEqual([...view.members.keys()], IDS);
});

Deno.test("members: a node that does not know of its removal is outvoted", async () => {
  const { members } = statusOf("n2", { n1: "removed" });
  const { reached } = await find({ n2: { members }, n3: { members }, n4: { members } });
  assert.deepEqual(reached.map(({ id }) => id), ["n2", "n3", "n4"]);
});

Deno.test("members: a node of another cluster with the same name is no member", async () => {
  const members = [{ id: "n2", url: urlOf("n2"), dataId: "new", memberStatus: "member" } as const];
  const n2 = { members, clusterId: "second" };
  const { unreached } = await find({ n2 });
  assert.match(unreached[0]?.failure.message ?? "", /is a node of another cluster/);
  await assert.rejects(find({ n2 }, "n1,n2"), /nodes of different clusters/);
});

Deno.test("members: a node that is too old gives no status, and its error has the step", async () => {
  const step = /n2.invalid runs .* older than .*: stop all nodes, then start them all/;
  for (const version of [undefined, "0.6.0"]) {
    const { unreached } = await find({ n2: { version } });
    assert.deepEqual(unreached.map(({ id }) => id), ["n2"]);
    assert.match(unreached[0]?.failure.message ?? "", step);
    await assert.rejects(find({ n2: { version } }, "n2"), step);
  }
  assert.deepEqual((await find({ n2: { version: "0.10.0" } })).unreached, []);
});

Deno.test("members: a server that is no node is named, and gets no secret", async () => {
  const authorizations: (string | null)[] = [];
  const answers = [
    new Response("<html>"),
    new Response("no", { status: 404 }),
    Response.json({ status: "ok" }),
    Response.json(null),
  ];
  await using server = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen() {} }, (request) => {
    authorizations.push(request.headers.get("authorization"));
    return answers[authorizations.length - 1] as Response;
  });
  const url = [`http://127.0.0.1:${server.addr.port}`];
  const access = new ClusterClient({ secret: "the-secret" });
  for (const _ of answers) {
    const { message, kind } = await findMembers(access, url).then(() => assert.fail(), asFailure);
    assert.match(message, /is not a Dynamo node/);
    assert.equal(kind, "refused");
  }
  assert.deepEqual(authorizations, answers.map(() => null));
});

Deno.test("admin: each reason against stopping a member is found", async () => {
  const why = async (changes: Changes, left = 0) => {
    const { cluster, view } = await survey(accessTo(changes), await find(changes));
    const { config } = cluster.reached[0].status;
    return judge(view, { config, transfersLeft: left }).onStopping("n1").reasons.join("; ");
  };
  assert.equal(await why({}), "");
  assert.match(await why({ n2: null }), /^50\.0% of the keys .* n2 is down$/);
  assert.match(await why({ n2: { ready: false } }), /n2 is not ready$/);
  assert.match(await why({ n2: { refusesCopies: true } }), /n2 refuses new keys$/);
  assert.match(await why({ n2: { memberStatus: null } }), /n2 is not ready$/);
  assert.match(await why({ n2: { config: { n: 3, r: 1, w: 3, pr: 0, pw: 0 } } }), /^75\.0%/);
  assert.match(await why({}, 3), /3 transfers left/);
  assert.match(await why({ n3: { ringVersion: "2" } }), /do not agree on the ring/);
  const recovery = { status: "recovering", waitingFor: ["n1"] };
  assert.match(await why({ n3: { recovery } }), /n3 is recovering: it waits for n1/);
  assert.match(await why({ n2: { peers: { n3: { up: false } } } }), /n2 does not reach n3/);
  assert.match(await why({ n2: { hints: { n3: 2 } } }), /n2 has yet to deliver 2 hints to n3/);
  // Hints for n1, or a suspicion of n1, are no reason against stopping n1 itself.
  assert.equal(await why({ n2: { hints: { n1: 2 }, peers: { n1: { up: false } } } }), "");
});
