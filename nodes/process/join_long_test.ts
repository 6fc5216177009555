/** Tests how a node joins: through a fake member with prepared answers, and through real nodes. */
import { deepEqual, equal, match, rejects } from "node:assert/strict";
import { dirname } from "node:path";
import { fileURLToPath } from "node:url";
import type { MembershipState } from "../../lib/dynamo/membership/membership_state.ts";
import type { MemberStatus } from "../../lib/dynamo/types/ids.ts";
import { problem } from "../http/problems.ts";
import { askNode } from "../rpc/one_shot_call.ts";
import { CERT, KEY, OTHER_CERT } from "../rpc/testing/certificates.ts";
import { admit, JoinError } from "./join.ts";
import type { NodeLog, RunningNode } from "./node.ts";
import { inDirectory } from "./node_under_test.ts";

const PROGRAM = fileURLToPath(import.meta.resolve("../../cli/node.ts"));
const SECRET = "the-secret-of-this-test";
/** Nodes that are not admitted within this time are ended, which fails the test. */
const STUCK_MS = 60_000;
const OWN_URL = "http://127.0.0.1:1";
const plan = () =>
  Response.json({ planId: "p", ranges: 1, copies: 1, keys: 0, bytes: 0, warnings: ["N is 1"] });
const notReady = () => problem("not-ready", "starting");
const notMember = () =>
  problem("act-refused", "Cannot join through 'n1', which is not a member itself");
/** Returns a response that breaks off, as when the member is killed. */
const broken = () =>
  new Response(
    new ReadableStream({ pull: (body) => body.error("(the test breaks off this answer)") }),
  );

/**
 * Joins through a fake member that gives these answers, of which the last admits the node. Returns
 * the logged warnings.
 */
async function joinWith(
  answers: (() => Response)[],
  { ca = CERT, memberStatus = "member" as MemberStatus | null, unfit = null as string | null } = {},
): Promise<string[]> {
  let onStatus = () => {};
  const service = {
    boot: { self: "n2" },
    self: { url: OWN_URL },
    secret: "secret",
    ca,
    memberStatus: null as MemberStatus | null,
    whyUnfitPeer: () => Promise.resolve(unfit),
    onMemberStatus: (listener: () => void) => (onStatus = listener, () => {}),
  };
  const options = { hostname: "127.0.0.1", port: 0, cert: CERT, key: KEY, onListen: () => {} };
  await using member = Deno.serve(options, ({ url, headers }) => {
    equal(headers.get("authorization"), "Bearer secret");
    if (url.endsWith("/rpc")) {
      return new Response(`${JSON.stringify({ result: { memberStatus } })}\n`);
    }
    if (answers.length === 1) {
      service.memberStatus = "member";
      onStatus();
    }
    return (answers.shift() as () => Response)();
  });
  const warnings: string[] = [];
  await admit({ service, url: OWN_URL } as unknown as RunningNode, {
    join: `https://127.0.0.1:${member.addr.port}`,
    joinAttributes: {},
    log: { info: () => {}, warn: (text: string) => warnings.push(text) } as unknown as NodeLog,
  });
  deepEqual(answers, []);
  return warnings.map((text) => text.replace(/^waiting for --join \S+ which ([^:]+):.*/s, "$1"));
}

Deno.test("the admission waits for the member, and names each cause and warning once", async () => {
  const forgotten = () => problem("unknown-plan", "no such plan");
  deepEqual(
    await joinWith([broken, notReady, notReady, notMember, plan, forgotten, plan, plan]),
    ["does not answer", "is not ready", "is not a member", "N is 1", "is busy with another change"],
  );
});

Deno.test("the admission goes on if the member's call to the node was late", async () => {
  const late = () => problem("act-refused", "Cannot join with the node: no answer within 5000 ms");
  deepEqual(await joinWith([late, plan, plan]), ["has no answer from this node", "N is 1"]);
});

Deno.test("the admission waits until the member can resolve and route to the node's name", async () => {
  const answers = [
    ["the host n2.test was not found", "cannot resolve this node's name yet"],
    ["getaddrinfo EAI_AGAIN n2.test", "cannot resolve this node's name yet"],
    ["No route to host (os error 113)", "has no route to this node yet"],
    ["waiting for the TCP connect: no answer within 5000 ms", "has no answer from this node"],
  ];
  await Promise.all(answers.map(async ([reason, cause]) => {
    const refused = () => problem("act-refused", `Cannot join with the node: ${reason}`);
    deepEqual(await joinWith([refused, plan, plan]), [cause, "N is 1"]);
  }));
});

Deno.test("a commit whose answer was lost admits the node", async () => {
  const already = () =>
    problem("act-refused", `Cannot join as a node with this id is a member already, at ${OWN_URL}`);
  await joinWith([plan, broken, already]);
});

Deno.test("a lasting refusal ends the admission", async () => {
  const isRefused = (joined: Promise<unknown>, reason: RegExp) =>
    rejects(joined, (error) => (match(`${error}`, reason), error instanceof JoinError));
  const taken = () =>
    problem("act-refused", "a node with this id is a member already, at http://127.0.0.1:2");
  await isRefused(joinWith([taken, plan]), /does not admit 'n2'.*a member already/);
  await isRefused(joinWith([() => problem("unauthorized", "wrong secret"), plan]), /wrong secret/);
  await isRefused(joinWith([notMember, plan], { memberStatus: "left" }), /no longer a member/);
  await isRefused(joinWith([plan, plan], { unfit: "it is too old" }), /through .*: it is too old/);
  await isRefused(joinWith([plan], { ca: OTHER_CERT }), /certificate/);
});

inDirectory.test("nodes with a self-signed certificate that join at the same moment all get in", async (directory) => {
  const flags = ["--port", "0"];
  for (const [flag, text] of Object.entries({ cert: CERT, key: KEY, ca: CERT })) {
    await Deno.writeTextFile(`${directory}/${flag}`, text);
    flags.push(`--${flag}`, `${directory}/${flag}`);
  }
  await Deno.writeTextFile(`${directory}/secret`, SECRET);
  flags.push("--secret-file", `${directory}/secret`);
  const nodes: Deno.ChildProcess[] = [];
  const reading: Promise<void>[] = [];
  /** Starts a node, and resolves with its output as soon as that matches `wanted`. */
  const run = async (id: string, more: string[], from: "stdout" | "stderr", wanted: RegExp) => {
    const kv = `${directory}/${id}/node.sqlite3`;
    Deno.mkdirSync(dirname(kv));
    const node = new Deno.Command(Deno.execPath(), {
      args: ["run", "-A", "--cached-only", PROGRAM, "--id", id, "--kv", kv, ...flags, ...more],
      stdout: "null",
      [from]: "piped",
    }).spawn();
    nodes.push(node);
    let output = "";
    const found = Promise.withResolvers<string>();
    const onText = (text: string) => wanted.test(output += text) && found.resolve(output);
    reading.push(
      node[from].pipeThrough(new TextDecoderStream("utf-8", { ignoreBOM: true }))
        .pipeTo(new WritableStream({ write: (text) => void onText(text) }))
        .then(() => found.reject(new Error(`${id} has ended: ${output}`))),
    );
    return await found.promise;
  };
  const endAll = () => nodes.map((node) => node[Symbol.asyncDispose]());
  const watchdog = setTimeout(endAll, STUCK_MS);
  try {
    const { url } = JSON.parse(await run("n1", [], "stdout", /\n/));
    const join = (id: string) => run(id, ["--join", url], "stderr", /is admitted;/);
    await Promise.all(["n2", "n3", "n4"].map(join));
    const { membership } = await askNode(url, "initial-config", { secret: SECRET, ca: CERT });
    const ids = (membership as MembershipState).members.map(({ member }) => member.id);
    // The founder is not listed, because it is in the initial configuration.
    deepEqual(ids.toSorted(), ["n2", "n3", "n4"]);
  } finally {
    clearTimeout(watchdog);
    await Promise.all([...endAll(), ...reading]);
  }
});
