/** One sentence for each thing that happens to a key, to stand below the stage. */
import { quotedValues } from "../../../lib/simulation/timeline/things.ts";
import { listed } from "../../../lib/text/format.ts";
import { clientName } from "./client_names.ts";
import type { OperationView, RunView } from "./protocol.ts";

export interface Happening {
  /** Virtual µs. */
  readonly at: number;
  readonly text: string;
}

const TOLD = ["fault", "change", "handoff", "repair", "lost", "returned"];

/** In the order of time. `acts` are told in place of the run's faults. */
export function storyOf(
  run: RunView,
  key: string | null,
  acts?: readonly Happening[],
): Happening[] {
  const isAlone = run.operations.every((each) => each.key === key);
  const marks = run.marks.filter((mark) => TOLD.includes(mark.kind)).filter((mark) =>
    mark.kind === "fault" || mark.kind === "change"
      ? acts === undefined
      : mark.key === key || (mark.key === undefined && isAlone)
  ).map(({ at, text }) => ({ at, text: `${text}.` }));
  const requests = run.operations.filter((each) => each.key === key && each.client >= 0);
  return [...acts ?? [], ...marks, ...requests.flatMap((each) => toldOf(each, run))]
    .toSorted((a, b) => a.at - b.at);
}

/** What a client would want to know of an ended request; null if all is as it should be. */
export function troubleOf({ id, outcome, returned }: OperationView, { marks }: RunView) {
  const kind = outcome !== "ok" ? "refused" : returned.length > 1 ? "siblings" : null;
  const markOf = (wanted: string | null) =>
    marks.find((mark) => mark.kind === wanted && mark.operations[0] === id);
  return markOf("stale") ?? markOf(kind) ?? null;
}

function toldOf(operation: OperationView, run: RunView): Happening[] {
  const { act, kind, key, node, values, client, startedAt, endedAt, record } = operation;
  const name = clientName(run.scenario, client);
  const start = kind === "put"
    ? `${name} sends ${quotedValues(values)} to ${node}.`
    : kind === "delete"
    ? `${name} asks ${node} to delete “${key}”.`
    : `${name} asks ${node} for “${key}”${act === "update" ? ", to change it" : ""}.`;
  const end = endOf(operation, name, troubleOf(operation, run)?.kind === "stale");
  const late = (record?.isHeard ? record.replicas : []).filter(({ outcome }) => outcome === "late")
    .toSorted((a, b) => a.endedAt - b.endedAt);
  // The get of an update is followed by its put, which is the news by then.
  const isFollowed = act === "update" && kind === "get";
  const lates = isFollowed ? [] : late.map((replica, i) => ({
    at: Math.max(endedAt, replica.endedAt),
    text: `${end}; ${listed(late.slice(0, i + 1).map((each) => each.node))} answered late.`,
  }));
  return [{ at: startedAt, text: start }, { at: endedAt, text: `${end}.` }, ...lates];
}

function endOf(operation: OperationView, name: string, isStale: boolean): string {
  const { kind, node, outcome, values, acks, needed, record } = operation;
  const [what, quorum] = kind === "get" ? ["read", `R = ${needed}`] : ["write", `W = ${needed}`];
  if (outcome !== "ok") {
    if (!record?.isHeard || !Number.isFinite(record.answeredAt)) {
      return `${name}’s ${what} failed at ${node}`;
    }
    const answered = record.replicas.filter((each) => each.outcome === "answered");
    const who = listed(answered.map((each) => each.node));
    const how = answered.length === 0
      ? "no node answered"
      : answered.length < needed
      ? `only ${who} answered`
      : `the answers of ${who} were not enough`;
    return `${name}’s ${what} failed: ${quorum}, and ${how}`;
  }
  if (kind !== "get") return `${name}’s write succeeded: ${listed(acks)} stored it (${quorum})`;
  const siblings = values.length > 1 ? `${values.length} siblings, ` : "";
  return `${name} reads ${siblings}${quotedValues(values)} from ${listed(acks)}` +
    (isStale ? ", and misses a write that had succeeded" : "");
}
