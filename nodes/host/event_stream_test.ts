import { match } from "node:assert/strict";
import type { Observation } from "../../lib/dynamo/types/observations.ts";
import { EventStream } from "./event_stream.ts";

Deno.test("an event that cannot be published counts as dropped, and does not throw", async () => {
  let publish = (_: Observation) => {};
  const events = new EventStream("n1", (listener) => {
    publish = listener;
    return () => {};
  });
  const response = events.open() as Response;
  publish({ type: "member", notJson: 1n } as unknown as Observation);
  publish({ type: "member" } as Observation);
  events.close();
  match(await response.text(), /event: dropped\ndata: .*"count":1\}\n\nevent: member\n/);
});

Deno.test("a key cannot end the line of its event", async () => {
  let publish = (_: Observation) => {};
  const events = new EventStream("n1", (listener) => {
    publish = listener;
    return () => {};
  });
  const response = events.open() as Response;
  publish({ type: "member", key: "a\u2028b" } as unknown as Observation);
  events.close();
  match(await response.text(), /"key":"a\\u2028b"/);
});
