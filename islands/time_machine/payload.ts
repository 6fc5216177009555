/**
 * Extracts a message's payload: the key, the client request that it serves, and the versions that
 * it carries.
 */
import type { RecordedMessage } from "../../lib/simulation/time_machine/recorder.ts";
import type { Timeline } from "../../lib/simulation/time_machine/timeline.ts";
import type { Payload } from "./protocol.ts";

/**
 * The fields that requests and replies have in common. A forwarded message wraps another in
 * `request` or `reply`.
 */
interface Content {
  readonly key?: string;
  readonly value?: string;
  /** The versions that the message carries. The reply to a write has only their number. */
  readonly siblings?: readonly { readonly value: string | null }[] | number;
  readonly request?: Content;
  readonly reply?: Content;
}

export function payloadOf(message: RecordedMessage, timeline: Timeline): Payload | null {
  const { valueNames, requests, operations } = timeline;
  const outer = message.content as Content;
  const content = outer.request ?? outer.reply ?? outer;
  const operation = requests.operationOf(message);
  if (operations[operation - 1]?.kind === "list") return { key: null, operation, writes: [] };
  const key = operations[operation - 1]?.key ?? content.key ?? (message.about as Content)?.key;
  if (key === undefined) return null;
  const { siblings, value } = content;
  const values = typeof siblings === "object"
    ? siblings.map((version) => version.value)
    : (value === undefined ? [] : [value]);
  return { key, operation, writes: values.map((each) => valueNames.writerOf(each)) };
}
