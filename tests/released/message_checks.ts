/**
 * The simulator delivers messages as objects, bypassing the wire format and its validation. So these
 * tests pass samples through both: of what the last release's replicas send, and of what those of
 * each release store. `MESSAGE_SEEDS` sets how many seeds are sampled.
 */
import assert from "node:assert/strict";
import { join } from "node:path";
import { validate } from "../../nodes/codec/guards.ts";
import { parseMessage } from "../../nodes/rpc/attachments.ts";
import { readReply } from "../../nodes/rpc/client.ts";
import { STORED_MEMBERSHIP } from "../../nodes/rpc/membership_guards.ts";
import { validateParams } from "../../nodes/rpc/message_guards.ts";
import { RpcWriter } from "../../nodes/rpc/messages.ts";
import { PROJECT } from "../support/sources.ts";
import { LATEST, releasesFrom, shareOf, type Suite, withRelease } from "./released.ts";

const SEEDS = Deno.env.get("MESSAGE_SEEDS") ?? "20";
const writer = new RpcWriter(null);

/**
 * For each kind of sample, a function that returns what the receiver decodes, or a string that says
 * why it is rejected.
 */
const RECEIVE = {
  requests(request) {
    const { method, params } = parseMessage(writer.request(1, request));
    return validateParams(method, params) ?? { method, ...params };
  },
  replies(reply) {
    const { answer } = readReply(writer.reply("1", reply));
    return answer.reason ?? answer.reply;
  },
  documents: (document) => validate(STORED_MEMBERSHIP, document, "it") ?? document,
};

export async function samplesOf(cwd, kinds = Object.keys(RECEIVE)) {
  const program = join(PROJECT, "tests", "released", "sample_messages.ts");
  const args = ["run", "-A", "--quiet", "--config=deno.json", program, SEEDS];
  const command = new Deno.Command(Deno.execPath(), { args, cwd, stderr: "inherit" });
  const samples = JSON.parse(new TextDecoder().decode((await command.output()).stdout));
  return kinds.flatMap((kind) => {
    assert.ok(samples[kind].length >= 10, `only ${samples[kind].length} ${kind}`);
    return samples[kind].map((sample) => ({ sample, receive: RECEIVE[kind] }));
  });
}

export function testMessages(suite: Suite): void {
  // The first release is skipped: what it stored goes through the migration of store format 1.
  for (const release of shareOf(suite, releasesFrom("04a3087"))) {
    const [verbs, kinds] = release === LATEST ? ["send and store"] : ["store", ["documents"]];
    Deno.test(`what the replicas of ${release} ${verbs} is accepted`, () =>
      withRelease(release, async (project) => {
        for (const { sample, receive } of await samplesOf(project, kinds)) {
          assert.deepEqual(receive(sample), sample);
        }
      }));
  }
}
