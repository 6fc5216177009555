/**
 * Computes the time bar's steps and marks for a simulated run. The steps are the times at which a
 * view changes.
 */
import type { View } from "../../components/stage/views.ts";
import type { TimeMark } from "../../components/time_bar.tsx";
import { endOf } from "../../lib/faults/faults.ts";
import type { MarkKind } from "../../lib/simulation/time_machine/marks.ts";
import { clientName } from "../time_machine/client_names.ts";
import { drawnMessages } from "../time_machine/pace.ts";
import type { OperationView, Payload, RunView } from "../time_machine/protocol.ts";
import type { MessageView } from "../time_machine/messages.ts";
import { Scenes } from "../time_machine/scene.ts";
import { isTransfer } from "./key_moves.ts";
import { treeStepsOf } from "./trees.ts";

/**
 * Copies that are sent within this many virtual µs after a join or a leave count as its transfers.
 */
const TRANSFER_US = 2_000_000;
const GOOD_NEWS: readonly MarkKind[] = ["handoff", "repair", "change"];

/**
 * Returns the times at which a view changes, in virtual µs and unsorted. Without a view, all
 * messages but gossip count.
 */
export function instantsIn(view: View | null, run: RunView, key: string): number[] {
  const messages = (isShown: (message: MessageView, payload: Payload | null) => boolean) =>
    drawnMessages(run, isShown).flatMap(({ sentAt, endedAt }) => [sentAt, endedAt]);
  switch (view) {
    case null:
      return messages(({ kind }) => kind !== "gossip");
    case "quorums":
      return messages((_, payload) => payload !== null && (payload.key ?? key) === key);
    case "hashing":
      return [...answersOf(run, key), ...transfersIn(run)];
    case "clocks":
      return answersOf(run, key);
    case "anti-entropy":
      return [...answersOf(run, key), ...treeStepsOf(run, key)];
    case "gossip":
      return messages(({ kind }) => kind === "gossip");
  }
}

/**
 * Returns the time bar's marks: the key's requests, the starts and ends of faults, and other events
 * of the key.
 */
export function marksIn(view: View | null, run: RunView, key: string): TimeMark[] {
  const scenes = Scenes.of(run, key);
  const requests = actsOn(run, key).map(({ id, kind, client, startedAt: at }): TimeMark => {
    const name = clientName(run.scenario, client);
    return kind === "get"
      ? { at, kind: "read", text: `${name} reads` }
      : { at, kind: "write", text: `${name} writes`, version: scenes.chipOf(id).mark };
  });
  const isShown = (kind: MarkKind) =>
    kind !== "hint" && (kind !== "suspicion" || view === "gossip");
  const events = run.marks.filter((mark) => isShown(mark.kind) && (mark.key ?? key) === key)
    .map(({ at, kind, text }): TimeMark => (
      { at, kind: GOOD_NEWS.includes(kind) ? "repair" : "trouble", text }
    ));
  const ends = run.scenario.faults.filter((fault) => endOf(fault) > fault.atMs)
    .map((fault): TimeMark => (
      { at: Math.round(endOf(fault) * 1_000), kind: "repair", text: `The ${fault.kind} ends` }
    ));
  return [...requests, ...events, ...ends].filter(({ at }) => at < run.shownUntil)
    .toSorted((a, b) => a.at - b.at);
}

/** Returns the clients' requests for the key. An update counts once, as its put. */
function actsOn({ operations }: RunView, key: string): OperationView[] {
  return operations.filter((each) =>
    each.key === key && each.client >= 0 && (each.act !== "update" || each.kind === "put")
  );
}

/** Returns the times at which clients' requests for the key are answered. */
export function answersOf(run: RunView, key: string): number[] {
  return actsOn(run, key).map(({ endedAt }) => endedAt).filter(Number.isFinite);
}

/** Returns three times for each join or leave: when its transfers start, are half done, and end. */
function transfersIn({ replication, payloads, messages: { sentAt, endedAt } }: RunView): number[] {
  const transfers = [...payloads.keys()].filter((i) => isTransfer(payloads[i]));
  return replication.changes.flatMap(({ at }) => {
    const times = transfers.flatMap((i) => [sentAt[i] ?? 0, endedAt[i] ?? 0])
      .filter((each) => at <= each && each < at + TRANSFER_US).toSorted((a, b) => a - b);
    return [0, times.length >> 1, -1].flatMap((i) => times.at(i) ?? []);
  });
}
