/**
 * Why did that happen? Explains a mark in two or three sentences made from what was recorded, names
 * its smallest cause, and gives the scenario without that cause. Running it shows whether the explanation is
 * right: then the anomaly is gone.
 */
import { formatMs, formatSpan, listed } from "../../text/format.ts";
import { hadSeen } from "../checkers/causality.ts";
import { isExact } from "../checkers/checker.ts";
import type { Scenario } from "../scenario/scenario.ts";
import type { History, Operation } from "../workload/history.ts";
import type { ScriptedOperation } from "../workload/workload_plan.ts";
import {
  type Cause,
  counterpartOf,
  rerun,
  smallestCause,
  triesFor,
  withoutFaults,
} from "./cause.ts";
import { faultSentence } from "./fault_sentence.ts";
import { AFTERMATH_US, type Mark } from "./marks.ts";
import type { RecordedMessage } from "./recorder.ts";
import type { Timeline } from "./timeline.ts";

interface Sentence {
  readonly text: string;
  /** The instant that it speaks of, virtual µs. */
  readonly at: number;
}

export interface Explanation {
  readonly sentences: readonly Sentence[];
  /** The messages that it speaks of, by their place in the recorder's list. */
  readonly messages: readonly number[];
  /** What would have prevented it; null if that is no single change. */
  readonly remedy: {
    /** Completes "It would not have happened …". */
    readonly text: string;
    readonly scenario: Scenario;
  } | null;
}

/** After the arrival of a write its replica still has to store it. */
const SPARE_US = 20_000;
const SPARE_MS = 1_000;

export function explain(timeline: Timeline, mark: Mark): Explanation | null {
  const { history } = timeline.finished.driver;
  const operations = mark.operations.map((id) => history.get(id));
  const [first, ...others] = operations;
  const last = others.at(-1);
  switch (mark.kind) {
    case "stale":
      return first === undefined || last === undefined ? null : whyStale(timeline, first, last);
    case "siblings":
      return first === undefined ? null : whySiblings(timeline, first, others, history);
    case "refused":
      return first === undefined ? null : whyRefused(timeline, first);
    case "lost":
    case "returned":
      return first === undefined ? null : whyLost(timeline, mark, first, others);
    case "suspicion":
      return whySuspected(timeline, mark);
    case "fault":
    case "change":
    case "hint":
    case "handoff":
    case "repair":
      return null;
  }
}

// Stale reads ---------------------------------------------------------------------------------------

/** The replicas that answered did not have the write yet, or not any more. */
function whyStale(timeline: Timeline, read: Operation, write: Operation): Explanation {
  const { scenario, things, recorder: { messages } } = timeline;
  const copies = copiesOf(timeline, write);
  const answered = copies.filter(({ node }) => read.acks.includes(node));
  const had = answered.find(({ storedAt }) => storedAt <= read.startedAt);
  if (had !== undefined && scenario.config.mode !== "dvv") {
    return whyReplaced(timeline, write, read.returned.map((id) => operationOf(timeline, id)));
  }
  const sentences: Sentence[] = [{
    text:
      `${things.labelOf(write)} was acknowledged by ${write.acks.join(", ")}; ${
        things.labelOf(read)
      } ` +
      `was answered by ${read.acks.join(", ")}.`,
    at: write.endedAt,
  }, ...whyApart(timeline, read, write)];
  const late = answered.filter(({ storedAt }) => storedAt > read.startedAt).slice(0, 2);
  for (const { node, storedAt, message } of late) {
    const lost = message === undefined ? undefined : messages[message];
    const endAt = timeline.healedAt ?? Infinity;
    sentences.push(
      Number.isFinite(storedAt) && storedAt > endAt
        ? { text: `${node} did not store the write before the end of the run.`, at: endAt }
        : Number.isFinite(storedAt)
        ? {
          text: `${node} stored the write ${
            formatMs((storedAt - read.startedAt) / 1_000)
          } after the read began.`,
          at: storedAt,
        }
        : lost !== undefined && lost.lost !== null
        ? {
          text: `The message with the write to ${node} was lost: ${lost.lost}.`,
          at: lost.endedAt,
        }
        : lost !== undefined || node === write.coordinator
        ? { text: `${node} got the write, but never stored it.`, at: write.endedAt }
        : { text: `${node} was not sent the write in time.`, at: write.endedAt },
    );
  }
  const spokenOf = answered.flatMap(({ message }) => message === undefined ? [] : [message]);
  const isGone = (other: Timeline) =>
    counterpartOf(read, timeline, other)?.outcome === "ok" &&
    !isMarked("stale", read, timeline, other);
  if (had !== undefined) {
    const text = `${had.node} had stored it, but did not return it.`;
    sentences.push({ text, at: read.startedAt });
  }
  const question = { from: write.startedAt, to: read.endedAt, nodes: read.acks, isGone };
  // Quorums that are large enough have been kept apart by a fault, whatever a larger R would do.
  const cause = areLarge(scenario, read, write) ? smallestCause(timeline, question) : null;
  const remedy = had === undefined && !cause?.other ? readMore(timeline, read, isGone) : null;
  if (remedy !== null) return { sentences, messages: spokenOf, remedy };
  const blamed = blame(scenario, sentences, cause ?? smallestCause(timeline, question));
  return { ...blamed, messages: spokenOf };
}

function areLarge({ config }: Scenario, read: Operation, write: Operation): boolean {
  return read.options.r + write.options.w > config.n;
}

/** Why the two quorums could miss each other. */
function whyApart(timeline: Timeline, read: Operation, write: Operation): Sentence[] {
  const { scenario } = timeline;
  const [sum, n, at] = [read.options.r + write.options.w, scenario.config.n, read.endedAt];
  if (read.acks.some((node) => write.acks.includes(node))) return [];
  if (!areLarge(scenario, read, write)) {
    return [{
      text: `R + W = ${sum} is not above N = ${n}, so the two need not share a node.`,
      at,
    }];
  }
  const standIns = [write, read].filter(({ options }) => options.sloppy).flatMap((each) => {
    const owners = timeline.ringAt(each.endedAt).primariesOfKey(each.key);
    return each.acks.filter((node) => !owners.includes(node));
  });
  const text = `${listed(standIns)} only stood in for an owner. A sloppy quorum counts that, so ` +
    "the two need not share a node, although R + W > N.";
  return standIns.length === 0 ? [] : [{ text, at }];
}

/** Whether the other run has a mark of that kind for the same operation. */
function isMarked(kind: Mark["kind"], operation: Operation, from: Timeline, to: Timeline): boolean {
  const id = counterpartOf(operation, from, to)?.id;
  return to.marks.some((mark) => mark.kind === kind && mark.operations[0] === id);
}

const operationOf = ({ finished }: Timeline, id: number) => finished.driver.history.get(id);

interface Copy {
  readonly node: string;
  /** When the node first had the write on its disk; infinite if it never had. */
  readonly storedAt: number;
  /** The message that brought it, by its place in the recorder's list. */
  readonly message: number | undefined;
}

/** What became of the write on each node. */
function copiesOf({ finished, recorder: { messages } }: Timeline, write: Operation): Copy[] {
  const { simulation, driver: { record } } = finished;
  return simulation.machines.map(({ id: node, index }) => {
    const place = messages.findIndex((message) => message.to === node && carries(message, write));
    const arrivedAt = messages[place]?.endedAt ?? Infinity;
    // No record says when a tombstone was stored: its arrival is close to that.
    const storedAt = write.kind === "delete"
      ? arrivedAt
      : record.committedAt(write.id, index) ?? Infinity;
    return { node, storedAt, message: place === -1 ? undefined : place };
  });
}

/** The smallest R that helps; null if none does. A run that is too long to try them gets R = N. */
function readMore(
  timeline: Timeline,
  read: Operation,
  isGone: (other: Timeline) => boolean,
): Explanation["remedy"] {
  const { scenario } = timeline;
  const { n } = scenario.config;
  const waitingFor = (r: number) =>
    changed(
      scenario,
      read,
      `if the read had waited for ${r} answers instead of ${read.options.r}`,
      (operation) => ({ ...operation, options: { ...operation.options, r } }),
    );
  for (let r = read.options.r + 1; r <= n; r++) {
    if (r - read.options.r > triesFor(timeline)) return waitingFor(n);
    const remedy = waitingFor(r);
    const other = remedy === null ? null : rerun(timeline, remedy.scenario);
    if (other !== null && isGone(other)) return remedy;
  }
  return null;
}

/** Whether the message brings the write to a replica. */
function carries({ content, sentAt }: RecordedMessage, write: Operation): boolean {
  if (typeof content !== "object" || content === null || !("siblings" in content)) return false;
  if (!("method" in content) || !("key" in content) || content.key !== write.key) return false;
  const { siblings } = content as { readonly siblings: readonly { readonly value: unknown }[] };
  return sentAt >= write.startedAt && siblings.some(({ value }) => value === write.value);
}

// Siblings ------------------------------------------------------------------------------------------

/** Two writes, neither of which had seen the other. */
function whySiblings(
  { scenario, things }: Timeline,
  read: Operation,
  writes: readonly Operation[],
  history: History,
): Explanation | null {
  const [earlier, later] = writes.toSorted((a, b) => a.id - b.id);
  if (earlier === undefined || later === undefined) return null;
  const source = later.contextFrom === 0 ? null : history.get(later.contextFrom);
  const sawNothing = source === null || !hadSeen(history, later.id, earlier.id);
  const [first, second] = [earlier, later].map((write) => things.inWords([write]));
  const sentences: Sentence[] = [
    {
      text: `${things.labelOf(read)} returned both ${first} (put #${earlier.id}) and ${second} ` +
        `(put #${later.id}).`,
      at: read.endedAt,
    },
    {
      text: source === null
        ? `The client that wrote ${second} had read nothing, so its write replaced nothing.`
        : `The client that wrote ${second} had last read in #${source.id}, before ${first} ` +
          `was visible there, so it could not replace that.`,
      at: later.startedAt,
    },
  ];
  if (!sawNothing) return { sentences, messages: [], remedy: null };
  // The put of an update follows its read, which is what the script lists.
  const listed = later.act === "update" && source !== null ? source : later;
  const atUs = Math.max(listed.startedAt, endOfWrite(earlier) + SPARE_US);
  const text = `if the client that wrote ${second} had read ${first} first`;
  const remedy = changed(scenario, listed, text, (operation) => ({
    ...operation,
    act: "update",
    atUs,
    options: { ...operation.options, r: scenario.config.n, sloppy: false },
  }));
  return { sentences, messages: [], remedy };
}

const endOfWrite = ({ startedAt, endedAt }: Operation) =>
  Number.isFinite(endedAt) ? endedAt : startedAt;

// Failures ------------------------------------------------------------------------------------------

/** Failures in which the client heard nothing from the node, so that R and W played no part. */
const UNANSWERED: Readonly<Record<string, (node: string) => string>> = {
  "refused": (node) => `never reached ${node}: the connection was refused`,
  "reset": (node) => `got no answer: the connection to ${node} broke`,
  "no answer": (node) => `got no answer from ${node} in time`,
  "gave up": (node) => `got no answer from ${node} before its client gave up`,
};

const REASONS: Readonly<Record<string, string>> = {
  "quorum-not-met": "too few nodes answered",
  "range-lost": "all owners of the key have lost their disks, so none can say that it is absent",
};

function whyRefused(timeline: Timeline, operation: Operation): Explanation {
  const { kind, node, options, startedAt, endedAt } = operation;
  const reason = operation.reason ?? "no answer";
  const unanswered = UNANSWERED[reason];
  const needed = kind === "get" ? `R = ${options.r}` : `W = ${options.w}`;
  const meaning = reason in REASONS ? ` (${REASONS[reason]})` : "";
  const how = unanswered?.(node) ??
    `reached ${node} with ${needed}, and ended with: ${reason}${meaning}`;
  const reasonIn = (other: Timeline) => counterpartOf(operation, timeline, other)?.reason;
  const cause = smallestCause(timeline, {
    from: startedAt,
    to: endedAt,
    nodes: [node],
    canTell: (other) => Number.isFinite(counterpartOf(operation, timeline, other)?.endedAt),
    isGone: (other) => {
      const then = reasonIn(other);
      return then === null || (unanswered !== undefined && then !== undefined && then !== reason);
    },
  });
  const sentences = [{ text: `${timeline.things.labelOf(operation)} ${how}.`, at: endedAt }];
  if (unanswered === undefined && endedAt - startedAt >= options.timeoutMs * 1_000) {
    sentences.push({
      text: `Its timeout of ${formatSpan(options.timeoutMs)} ran out.`,
      at: endedAt,
    });
  } else if (kind === "get" && options.sloppy && reason === "quorum-not-met") {
    const text = "Stand-ins alone cannot say that a key is absent: that takes one of its owners.";
    sentences.push({ text, at: endedAt });
  }
  const explanation = blame(timeline.scenario, sentences, cause);
  const next = cause.other === null ? null : reasonIn(cause.other);
  if (typeof next !== "string") return explanation;
  const text = `Without that, it would have failed for another reason: ${next}.`;
  const all = [...explanation.sentences, { text, at: endedAt }];
  return { ...explanation, sentences: all, remedy: null };
}

function whyLost(
  timeline: Timeline,
  { kind, at }: Mark,
  operation: Operation,
  others: readonly Operation[],
): Explanation {
  const { scenario } = timeline;
  if (scenario.config.mode !== "dvv") return whyReplaced(timeline, operation, others);
  const cause = smallestCause(timeline, {
    from: operation.startedAt,
    to: timeline.endAt,
    nodes: operation.acks,
    isGone: (other) => !isMarked(kind, operation, timeline, other),
  });
  const { acks, options: { w }, id } = operation;
  const holders = copiesOf(timeline, operation).filter(({ storedAt }) => storedAt <= at);
  const text = kind === "lost" && timeline.finished.driver.record.copies.excused.has(id)
    ? `With W = ${w}, it was acknowledged when ${listed(acks)} had it. In all, ` +
      `${
        listed(holders.map(({ node }) => node))
      } had a copy, and lost it before a repair made another.`
    : isExact(scenario)
    ? "Correct nodes do not let this happen, so these nodes have a bug."
    : "With buffered writes, a replica acknowledges a write that is only in its memory.";
  return blame(scenario, [{ text, at }], cause);
}

/** The modes other than dotted version vectors drop concurrent writes by design. */
function whyReplaced(
  { scenario, things }: Timeline,
  write: Operation,
  others: readonly Operation[],
): Explanation {
  const by = others.map((each) => things.labelOf(each)).join(", ");
  const rule = scenario.config.mode === "lww"
    ? "Last writer wins keeps only the version with the latest timestamp"
    : "A plain vector clock cannot tell apart two writes through one coordinator";
  return {
    sentences: [{
      text:
        `${rule}: ${by === "" ? "another write" : by} replaced ${
          things.labelOf(write)
        }, although ` +
        `its client had not seen it.`,
      at: write.endedAt,
    }],
    messages: [],
    remedy: {
      text: "with dotted version vectors",
      scenario: { ...scenario, config: { ...scenario.config, mode: "dvv" } },
    },
  };
}

function whySuspected(timeline: Timeline, { at, text, node }: Mark): Explanation {
  // In another run the same suspicion may come a little later.
  const countIn = ({ marks }: Timeline) =>
    marks.filter((mark) => mark.text === text && mark.at <= at + AFTERMATH_US).length;
  const words = text.split(" ");
  const cause = smallestCause(timeline, {
    from: at,
    to: at,
    nodes: timeline.finished.simulation.machines.map(({ id }) => id)
      .filter((id) => id !== node && words.includes(id)),
    isGone: (other) => countIn(other) < countIn(timeline),
  });
  const sentences = [{ text: `${text}, because calls failed or heartbeats were late.`, at }];
  return blame(timeline.scenario, sentences, cause);
}

// Changing the scenario ---------------------------------------------------------------------------

/** Adds the cause to what happened. Only a cause that another run has confirmed gets a remedy. */
function blame(
  scenario: Scenario,
  happened: readonly Sentence[],
  { faults, other }: Cause,
): Explanation {
  const lead = other === null
    ? "This run is too long to test causes. The most likely one"
    : faults.length === 1
    ? "The cause"
    : "One of the causes";
  const causes = faults.length === 0
    ? [{ text: "No fault was found to cause it.", at: happened[0]?.at ?? 0 }]
    : faults.map((fault) => ({
      text: `${lead}: ${
        faultSentence(fault).replace(/^(For|The|An?|Up) /, (word) => word.toLowerCase())
      }.`,
      at: fault.atMs * 1_000,
    }));
  const text = `without ${faults.length === 1 ? "this fault" : `these ${faults.length} faults`}`;
  return {
    sentences: [...happened, ...causes],
    messages: [],
    remedy: other === null ? null : { text, scenario: withoutFaults(scenario, faults) },
  };
}

/** The scenario with another form of one listed operation; null if the operation is not listed. */
function changed(
  scenario: Scenario,
  { startedAt, client, key }: Operation,
  text: string,
  change: (operation: ScriptedOperation) => ScriptedOperation,
): Explanation["remedy"] {
  const { workload } = scenario;
  if (workload.kind !== "script") return null;
  const index = workload.operations.findIndex((each) =>
    each.atUs === startedAt && each.client === client && each.key === key
  );
  const operation = workload.operations[index];
  if (operation === undefined) return null;
  const listed = change(operation);
  const operations = workload.operations.with(index, listed);
  // A later operation may need a longer run.
  const durationMs = Math.max(scenario.durationMs, Math.ceil(listed.atUs / 1_000) + SPARE_MS);
  return { text, scenario: { ...scenario, durationMs, workload: { ...workload, operations } } };
}
