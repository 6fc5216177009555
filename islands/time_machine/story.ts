/** Builds the captions below the stage: one sentence for each event that concerns a key. */
import type { Mark } from "../../lib/simulation/time_machine/marks.ts";
import { silenceOf } from "../../lib/simulation/time_machine/request_records.ts";
import { quotedValues } from "../../lib/simulation/time_machine/value_names.ts";
import { listed } from "../../lib/text/format.ts";
import { clientName } from "./client_names.ts";
import type { OperationView, RunView } from "./protocol.ts";

export interface Happening {
  /** When the event happened, in virtual µs. */
  readonly at: number;
  readonly text: string;
}

const FAULTS = ["fault", "change"];
const ROUTINE = ["handoff", "repair"];
const LOSSES = ["lost", "returned"];

/**
 * Returns captions for the run's faults, joins and leaves. If `acts` is given, it is returned
 * instead.
 */
export function faultCaptions(
  { marks }: RunView,
  acts?: readonly Happening[],
): readonly Happening[] {
  return acts ??
    marks.filter(({ kind }) => FAULTS.includes(kind)).map(({ at, text }) => ({
      at,
      text: `${text}.`,
    }));
}

/**
 * Returns all captions for a key in order of time. If `acts` is given, it replaces the captions of
 * the run's faults.
 */
export function storyOf(
  run: RunView,
  key: string | null,
  acts?: readonly Happening[],
): Happening[] {
  // A repair that names no key gets a caption only if no other key is updated in this run.
  const isAlone = run.operations.every((each) => each.key === key || each.act !== "update");
  const marks = run.marks.filter((mark) =>
    [...ROUTINE, ...LOSSES].includes(mark.kind) &&
    (mark.key === key || (mark.key === undefined && isAlone))
  ).map((mark) => ({ at: mark.at, text: `${lossOf(mark, run) ?? mark.text}.`, kind: mark.kind }));
  const requests = run.operations.filter((each) => each.key === key && each.client >= 0);
  // After a loss, routine repairs get no caption until the key is written again, as they would
  // sound like good news.
  const isAfterLoss = (at: number) =>
    marks.some((loss) =>
      LOSSES.includes(loss.kind) && loss.at <= at &&
      !requests.some(({ kind, startedAt }) =>
        kind !== "get" && loss.at < startedAt && startedAt <= at
      )
    );
  const news = marks.filter(({ kind, at }) => !ROUTINE.includes(kind) || !isAfterLoss(at));
  return [
    ...faultCaptions(run, acts),
    ...news,
    ...requests.flatMap((each) => requestCaptions(each, run)),
  ]
    .toSorted((a, b) => a.at - b.at);
}

function lossOf({ kind, operations: [id = 0] }: Mark, run: RunView): string | null {
  const write = run.operations[id - 1];
  if (kind !== "lost" || write === undefined) return null;
  const name = clientName(run.scenario, write.client);
  return `${name}’s write of ${quotedValues(write.values)} is lost: no node has it any more`;
}

/**
 * Returns the mark, up to `at`, that shows a finished request was lost, stale, refused or had
 * siblings. Null if none.
 */
export function troubleOf(
  { id, outcome, returned }: OperationView,
  { marks }: RunView,
  at: number = Infinity,
) {
  const kindIfServed = returned.length > 1 ? "siblings" : null;
  const kind = outcome === "ok" ? kindIfServed : "refused";
  const markOf = (wanted: string | null) =>
    marks.find((mark) => mark.kind === wanted && mark.operations[0] === id && mark.at <= at);
  return markOf("lost") ?? markOf("stale") ?? markOf(kind) ?? null;
}

function requestCaptions(operation: OperationView, run: RunView): Happening[] {
  const { act, kind, key, client, startedAt, endedAt, record } = operation;
  const name = clientName(run.scenario, client);
  const start = describeStart(operation, name);
  const end = endOf(operation, name, run);
  const late = (record?.isHeard ? record.replicas : []).filter(({ outcome }) => outcome === "late")
    .toSorted((a, b) => a.endedAt - b.endedAt);
  // The get of an update has no captions for late answers, because by then its put is being shown.
  const isFollowed = act === "update" && kind === "get";
  const lates = isFollowed ? [] : late.map((replica, i) => ({
    at: Math.max(endedAt, replica.endedAt),
    text: `${end}; ${listed(late.slice(0, i + 1).map((each) => each.node))} answered late.`,
  }));
  // A read repair happens while answers arrive, so these captions would hide its own. They mention
  // it instead.
  const ends = [{ at: endedAt, text: `${end}.` }, ...lates].map(({ at, text }) => {
    const repaired = run.replication.readRepairs.filter((each) =>
      kind === "get" && each.key === key && each.from === record?.coordinator &&
      startedAt <= each.at && each.at <= at
    ).map(({ to }) => to);
    return {
      at,
      text: repaired.length === 0
        ? text
        : `${text} Read repair updates ${listed([...new Set(repaired)])}.`,
    };
  });
  return [{ at: startedAt, text: start }, ...ends];
}

function describeStart({ act, kind, key, node, values }: OperationView, name: string): string {
  if (kind === "put") return `${name} sends ${quotedValues(values)} to ${node}.`;
  if (kind === "delete") return `${name} asks ${node} to delete “${key}”.`;
  return `${name} asks ${node} for “${key}”${act === "update" ? ", to change it" : ""}.`;
}

/** Says why the answers of these nodes did not make a quorum of `needed`. */
function describeShortfall(answered: readonly string[], needed: number): string {
  const who = listed(answered);
  if (answered.length === 0) return "no node answered";
  if (answered.length < needed) return `only ${who} answered`;
  if (answered.length === 1) return `the answer of ${who} did not count`;
  return `not all answers of ${who} counted`;
}

function endOf(operation: OperationView, name: string, run: RunView): string {
  const { kind, node, outcome, values, acks, needed, record } = operation;
  const what = kind === "get" ? "read" : "write";
  const quorum = `${kind === "get" ? "R" : "W"} = ${needed}`;
  if (outcome !== "ok") {
    if (!record?.isHeard) return `${name}’s ${what} ${silenceOf(operation) ?? `failed at ${node}`}`;
    const answered = record.replicas.filter((each) => each.outcome === "answered");
    const how = describeShortfall(answered.map((each) => each.node), needed);
    return `${name}’s ${what} failed: ${quorum}, and ${how}`;
  }
  if (kind !== "get") {
    const lead = isAfterFailedRead(operation, run) ? "read failed, but the " : "";
    return `${name}’s ${lead}write succeeded: ${listed(acks)} stored it (${quorum})`;
  }
  const isStale = troubleOf(operation, run)?.kind === "stale";
  const siblings = values.length > 1 ? `${values.length} siblings, ` : "";
  return `${name} reads ${siblings}${quotedValues(values)} from ${listed(acks)}` +
    (isStale ? ", and misses a write that had succeeded" : "");
}

function isAfterFailedRead({ act, client, startedAt }: OperationView, run: RunView): boolean {
  return act === "update" &&
    run.operations.some((each) =>
      each.kind === "get" && each.client === client && each.endedAt === startedAt &&
      each.outcome !== "ok"
    );
}
