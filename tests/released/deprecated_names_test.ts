/**
 * Tests that each deprecated name has the same effect or value as the current one.
 * `interface_long_test.ts` tests that no released name is missing.
 */
import assert from "node:assert/strict";
import { clusterFlags, initialConfigOptions, newCommand } from "../../cli/options.ts";
import type { ProtocolEvent } from "../../contract/api.ts";
import { FeedModel } from "../../islands/cluster/requests/feed_model.ts";
import { withDeprecatedFieldsThroughout } from "../../lib/deprecated_names.ts";
import type { Observation } from "../../lib/dynamo/types/observations.ts";
import { nodeHelp } from "../../nodes/config/flag_table.ts";
import { EventStream } from "../../nodes/host/event_stream.ts";
import { readFlags } from "../../nodes/config/flags.ts";
import { JSON_SCHEMAS } from "../../nodes/rest/json_schemas.ts";

Deno.test("--founding is --initial-config, and is in no help", () => {
  assert.deepEqual(readFlags(["--founding", "a.json"]), readFlags(["--initial-config", "a.json"]));
  assert.throws(() => readFlags(["--founding=a", "--initial-config=b"]), /give only one/);
  assert.throws(() => readFlags(["--founding=a", "--join=http://127.0.0.1:1"]), /be combined/);
  assert.doesNotMatch(nodeHelp(), /--founding/);
});

Deno.test("--tokens is --tokens-per-node, and is in no help", () => {
  const command = () =>
    clusterFlags(newCommand("cluster", "")).exitOverride().configureOutput({ writeErr() {} });
  const read = (...args: string[]) =>
    initialConfigOptions(command().parse(args, { from: "user" }).opts());
  assert.deepEqual(read("--tokens", "7"), { config: { tokensPerNode: 7 } });
  assert.throws(() => read("--tokens", "0"), /--tokens <count>.*from 1 to/);
  assert.throws(() => read("--tokens", "7", "--tokens-per-node", "8"), /cannot be used with/);
  assert.doesNotMatch(command().helpInformation(), /--tokens /);
});

Deno.test("a deprecated field has the value of the current one, and OpenAPI marks it", () => {
  const member = { memberStatus: "left", standing: "left" };
  assert.deepEqual(
    withDeprecatedFieldsThroughout({ members: [{ memberStatus: "left" }], registers: [1] }),
    { members: [member], registers: [1], stretches: [1] },
  );
  const { properties = {}, required = [] } = JSON_SCHEMAS["Status"] ?? {};
  assert.ok(required.includes("memberStatus") && !required.includes("standing"));
  assert.equal((properties["standing"] as { deprecated: true }).deprecated, true);
});

Deno.test("a renamed event is sent under both types, and the feed shows it once", async () => {
  let publish = (_: Observation) => {};
  const stream = new EventStream("n1", (listener) => {
    publish = listener;
    return () => {};
  });
  const response = stream.open() as Response;
  publish({ type: "recovering", cause: "replaced" });
  publish({ type: "caught-up" });
  stream.close();
  const sent = [...(await response.text()).matchAll(/^event: (.*)\ndata: (.*)$/gm)];
  const events: ProtocolEvent[] = sent.map(([, , data]) => JSON.parse(data as string));
  assert.deepEqual(sent.map(([, type]) => type), ["recovering", "wiped", "caught-up", "proven"]);
  assert.deepEqual(events.map(({ type }) => type), sent.map(([, type]) => type));
  const feed = new FeedModel();
  for (const event of events) feed.add(event);
  feed.flush();
  assert.equal(feed.entries.value.length, 2);
});
