import assert from "node:assert/strict";
import type { PeerReply, PeerRequest } from "../../lib/dynamo/types/peer_messages.ts";
import type { StoredRecord } from "../../lib/dynamo/types/records.ts";
import type { Version } from "../../lib/dynamo/versions/versions.ts";
import { briefOf, type GetRequest, KnownValueCaller } from "./known_values.ts";
import type { CallAnswer } from "./peer_caller.ts";

const LARGE = "A".repeat(8_000);

function version(counter: number, value: string | null): Version {
  return {
    value,
    contentType: "text/plain",
    dot: ["n1.a.1", counter],
    clock: [],
    stampUs: counter,
  };
}

const get = { method: "replica.get", key: "k" } as const;

/** A node with the versions `own` asks n2, which has `theirs`. Returns the calls and the answer. */
async function ask(
  own: readonly Version[],
  theirs: readonly Version[],
  request: PeerRequest = get,
  load: () => Promise<StoredRecord> = () =>
    Promise.resolve({ key: "k", siblings: own, actor: "n1.a.1" }),
) {
  const sent: { request: PeerRequest; reply: PeerReply }[] = [];
  const caller = new KnownValueCaller(
    {
      call: (_to, request, _timeoutMs, answer) => {
        const whole: PeerReply = { status: "record", siblings: theirs };
        const reply = (request as GetRequest).brief === true ? briefOf(whole) : whole;
        sent.push({ request, reply });
        answer({ kind: "reply", reply });
      },
    },
    { sizeOf: () => JSON.stringify(own).length, load },
  );
  const answer = await new Promise<CallAnswer>((resolve) =>
    caller.call("n2", request, 100, resolve)
  );
  assert.deepEqual(answer, { kind: "reply", reply: { status: "record", siblings: theirs } });
  return sent;
}

Deno.test("a peer omits the large values that the caller has too", async () => {
  const theirs = [version(1, LARGE), version(3, "AAAA"), version(4, null)];
  const sent = await ask([version(1, LARGE), version(3, "AAAA")], theirs);
  assert.deepEqual(sent, [{
    request: { ...get, brief: true },
    reply: {
      status: "record",
      siblings: [version(1, ""), ...theirs.slice(1)],
      omitted: [[0, 8_000]],
    },
  }]);
});

Deno.test("a peer with another large value is asked again for everything", async () => {
  for (const other of [version(2, LARGE), version(1, `${LARGE}AAAA`)]) {
    const sent = await ask([version(1, LARGE)], [other]);
    assert.deepEqual(sent.map(({ request }) => request), [{ ...get, brief: true }, get]);
  }
});

Deno.test("without large values, and for other calls, nothing is omitted", async () => {
  const small = [version(1, "AAAA")];
  assert.deepEqual((await ask(small, small)).map(({ request }) => request), [get]);
  const large = [version(1, LARGE)];
  const put = { method: "replica.put", key: "k", siblings: large, purpose: "repair" } as const;
  assert.deepEqual((await ask(large, large, put)).map(({ request }) => request), [put]);
});

Deno.test("where the own disk fails or hangs, the peer sends everything", async () => {
  const large = [version(1, LARGE)];
  const disks = [
    () => Promise.reject(new Error("damaged")),
    () => new Promise<StoredRecord>(() => {}),
  ];
  for (const load of disks) {
    const sent = await ask(large, large, get, load);
    assert.deepEqual(sent.map(({ request }) => request), [{ ...get, brief: true }, get]);
  }
});

Deno.test("another version with the same dot and length does not get this node's bytes", async () => {
  const other = version(1, "B".repeat(LARGE.length));
  const differences: Partial<Version>[] = [
    { stampUs: 2 },
    { clock: [["n2.b.1", 1, 1]] },
    { contentType: "text/html" },
  ];
  for (const difference of differences) {
    const sent = await ask([version(1, LARGE)], [{ ...other, ...difference }]);
    assert.deepEqual(sent.map(({ request }) => request), [{ ...get, brief: true }, get]);
  }
});
