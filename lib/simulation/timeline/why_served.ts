/** How a request was served, and what took the time: the chain of messages that ends in its answer. */
import { formatMs, listed, plural } from "../../text/format.ts";
import { CLIENTS } from "../faults/faults.ts";
import type { RecordedMessage, RecordedStep } from "./recorder.ts";
import type { Timeline } from "./timeline.ts";
import type { Explanation } from "./why.ts";

export function whyServed({ finished, recorder, things }: Timeline, id: number): Explanation {
  const operation = finished.driver.history.get(id);
  const { kind, node, acks, hints, options, startedAt, endedAt } = operation;
  const needed = kind === "get" ? `R = ${options.r}` : `W = ${options.w}`;
  const standIns = hints.length === 0 ? "" : ` Stand-ins kept ${plural(hints.length, "hint")}.`;
  const sentences = [{
    text: `${things.labelOf(operation)} went to ${node}, needed ${needed}, and was ${
      kind === "get" ? "answered" : "acknowledged"
    } by ${listed(acks)}.${standIns}`,
    at: endedAt,
  }];
  const chain: RecordedMessage[] = [];
  let cause: RecordedStep["cause"] = recorder.messages
    .find((each) => each.from === node && each.to === CLIENTS && each.endedAt === endedAt) ?? null;
  while (cause !== null && ("sentBy" in cause ? cause.sentAt : cause.at) >= startedAt) {
    if ("sentBy" in cause) chain.push(cause);
    else if (cause.event.kind === "timer") {
      const waited = formatMs((cause.at - startedAt) / 1_000);
      const text = `After ${waited}, ${cause.node} stopped waiting for a node that was silent.`;
      sentences.push({ text, at: cause.at });
    }
    cause = "sentBy" in cause ? cause.sentBy : cause.cause;
  }
  const usOf = (message: RecordedMessage) => message.endedAt - message.sentAt;
  const [slowest] = chain.toSorted((a, b) => usOf(b) - usOf(a));
  if (slowest === undefined) return { sentences, messages: [], remedy: null };
  sentences.push({
    text: `The answer waited for ${plural(chain.length, "message")} in a row. The slowest, from ` +
      `${slowest.from} to ${slowest.to}, took ${formatMs(usOf(slowest) / 1_000)}.`,
    at: slowest.sentAt,
  });
  return { sentences, messages: [recorder.messages.indexOf(slowest)], remedy: null };
}
