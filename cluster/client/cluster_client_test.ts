/**
 * Tests which requests the cluster client retries, which routes get the secret, and how the client
 * explains failures.
 */
import assert from "node:assert/strict";
import { BreakingNode } from "../../tests/store/breaking_node.ts";
import { problem } from "../../nodes/http/problems.ts";
import { ClusterClient, onceBelievedDown } from "./cluster_client.ts";
import { ClusterError } from "./cluster_error.ts";

const URL = "http://127.0.0.1:9101";

/** A member that refuses commits with these codes, one after another, and then accepts them. */
function memberWith(refusals: readonly string[]) {
  const asked: string[] = [];
  const left = [...refusals];
  let plans = 0;
  const fetchFrom = async (url: string, init: RequestInit) => {
    const body = await new Request(url, init).json();
    asked.push(`${url.slice(URL.length)} ${JSON.stringify(body)}`);
    if (body.plan === true) return Response.json({ planId: `p${++plans}` });
    const code = left.shift();
    return code === undefined
      ? Response.json({ committed: true })
      : Response.json({ type: `urn:x:${code}`, detail: code }, { status: 409 });
  };
  return { asked, client: new ClusterClient({ secret: "s", fetch: fetchFrom }) };
}

Deno.test("a change is planned again if the membership changes before the commit", async () => {
  const { asked, client } = memberWith(["ring-moved", "ring-moved"]);
  await client.planAndCommit(URL, "leave", { node: "n2" });
  assert.equal(asked.length, 6);
  assert.deepEqual(asked.slice(-2), [
    '/membership/leave {"plan":true,"node":"n2"}',
    '/membership/leave {"planId":"p3"}',
  ]);
});

Deno.test("a refused change is not planned again, and the attempts are limited", async () => {
  const refused = memberWith(["act-refused"]);
  await assert.rejects(refused.client.planAndCommit(URL, "leave", { node: "n2" }), {
    code: "act-refused",
  });
  assert.equal(refused.asked.length, 2);
  const moving = memberWith(Array.from({ length: 100 }, () => "ring-moved"));
  await assert.rejects(moving.client.planAndCommit(URL, "leave", { node: "n2" }), {
    code: "ring-moved",
  });
  assert.equal(moving.asked.length, 20);
});

Deno.test("a commit whose connection breaks is sent once, and its effect is unknown", async () => {
  await using node = new BreakingNode({ planId: "p1" });
  const client = new ClusterClient({ secret: "s" });
  await assert.rejects(client.planAndCommit(node.url, "join", { url: URL }), (error) => {
    assert.ok(error instanceof ClusterError);
    assert.deepEqual(
      [error.kind, error.isRefusal, error.request?.definite],
      ["failed", false, false],
    );
    return true;
  });
  assert.deepEqual(node.received, ["POST", "POST"]);
});

Deno.test("a refusal differs from a failure, and the message names the node as the caller did", async () => {
  const failureOf = (answer: Response, node: string | { id: string; url: string }) =>
    new ClusterClient({ fetch: () => Promise.resolve(answer) }).commit(node, "leave", "p1")
      .then(() => assert.fail(), ({ kind, isRefusal, message }) => [kind, isRefusal, message]);
  const n1 = { id: "n1", url: URL };
  assert.deepEqual(
    await Promise.all([
      failureOf(problem("ring-moved", "it has changed"), n1),
      failureOf(problem("ring-moved", "it has changed"), URL),
      failureOf(problem("invalid", "node is missing"), n1),
      failureOf(problem("not-ready", "it is starting"), n1),
      failureOf(new Response("<html>"), n1),
    ]),
    [
      ["unfit", true, "Node n1: it has changed"],
      ["unfit", true, `${URL} answers: it has changed`],
      ["refused", true, "Node n1: node is missing"],
      ["failed", false, "Node n1: it is starting"],
      ["refused", false, "Node n1 is not a Dynamo node: its answer is not JSON"],
    ],
  );
});

Deno.test("a commit is repeated while the member believes that a dead node is alive", async () => {
  const alive = "Cannot remove 'n2' as it is alive";
  const commits = async (refusals: string[], isDead: boolean) => {
    const { asked, client } = memberWith(refusals);
    const step = () => client.commit(URL, "remove", "p1");
    const outcome = await onceBelievedDown(step, () => isDead).then(() => "done", () => "refused");
    return [outcome, asked.length];
  };
  assert.deepEqual(await commits([alive, alive], true), ["done", 3]);
  assert.deepEqual(await commits([alive], false), ["refused", 1]);
  assert.deepEqual(await commits([alive, "it is the last owner"], true), ["refused", 2]);
});

Deno.test("a node that believes another to be down is named", async () => {
  const nodes = ["n1", "n2"].map((id) => ({ id, url: `http://${id}` }));
  const suspicion = (up: boolean) => {
    const peers = { n1: { up }, n2: { up: true }, n3: { up: false } };
    const fetch = () => Promise.resolve(Response.json({ peers }));
    return new ClusterClient({ fetch }).suspicionAmong(nodes);
  };
  assert.equal(await suspicion(false), "n2 believes that n1 is down");
  assert.equal(await suspicion(true), null);
});
