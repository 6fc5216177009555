/** The legend of the messages' colours. */
import { useMemo } from "preact/hooks";
import { kindsSentBefore, type MessageKind } from "../messages.ts";
import type { RunView } from "../protocol.ts";

const NAMES: Readonly<Record<MessageKind, string>> = {
  request: "client requests",
  put: "writes",
  get: "reads",
  repair: "repair",
  gossip: "gossip",
  other: "other",
};

/** Names only the kinds that this run shows: a first lesson has not explained the others. */
export function MessageKinds({ run: { messages, shownUntil } }: { readonly run: RunView }) {
  const kinds = useMemo(() => kindsSentBefore(messages, shownUntil), [messages, shownUntil]);
  return (
    <>
      {kinds.flatMap((kind) => [<span key={kind} class={`ink-${kind}`}>{NAMES[kind]}</span>, " "])}
    </>
  );
}
