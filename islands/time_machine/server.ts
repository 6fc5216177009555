/** The worker's side of the time machine: it runs scenarios and answers questions about them. */
import { happenedAt, instantsOf } from "./instants.ts";
import { ConfigError } from "../../lib/dynamo/types/config.ts";
import { mutantNamed } from "../../lib/simulation/mutants/mutants.ts";
import { TraceMemory } from "../../lib/simulation/report/trace.ts";
import { exportTrace } from "../../lib/simulation/report/trace_export.ts";
import { runScenario } from "../../lib/simulation/run.ts";
import { ScenarioError } from "../../lib/config/fields.ts";
import {
  parseScenario,
  parseScenarioText,
  type Scenario,
} from "../../lib/simulation/scenario/scenario.ts";
import { operationsOf } from "../../lib/simulation/scenario/script.ts";
import {
  keysWith,
  messageLabel,
  messageSentence,
  pageInWords,
  stepSentence,
} from "../../lib/simulation/time_machine/message_words.ts";
import type { RecordedMessage, RecordedStep } from "../../lib/simulation/time_machine/recorder.ts";
import { replicationOf } from "../../lib/simulation/time_machine/replication.ts";
import { withRoomFor } from "../../lib/simulation/time_machine/room.ts";
import type { Things } from "../../lib/simulation/time_machine/things.ts";
import { editable, Timeline, TimelineError } from "../../lib/simulation/time_machine/timeline.ts";
import { Why } from "../../lib/simulation/time_machine/why.ts";
import type { FaultHook } from "../../lib/simulation/world/fault_hook.ts";
import { isWrite, type Operation } from "../../lib/simulation/workload/history.ts";
import { cargoOf } from "./cargo.ts";
import { shoppersOf } from "./client_names.ts";
import { buffersOf, columnsOf, typicalUsOf } from "./messages.ts";
import type { FromWorker, MessageStory, OperationView, RunView, ToWorker } from "./protocol.ts";

/** Events between two looks at the messages of the page. */
const EVENTS_AT_ONCE = 20_000;
const CAUSES_MAX = 12;
const TRACE_ENTRIES_MAX = 1_000_000;
const LABELS_MAX = 100_000;
const OPERATIONS_MAX = 20_000;

export interface TimelineScope {
  onmessage: ((event: MessageEvent<ToWorker>) => void) | null;
  postMessage(message: FromWorker, transfer?: Transferable[]): void;
}

export class TimelineServer {
  private main: Timeline | null = null;
  private other: Timeline | null = null;
  private run = 0;

  constructor(private readonly scope: TimelineScope) {
    scope.onmessage = ({ data }) => this.onMessage(data);
  }

  private onMessage(message: ToWorker): void {
    switch (message.kind) {
      case "open":
        this.begin(message.run, () => Timeline.start(scenarioOf(message), bugOf(message.mutant)));
        break;
      case "edit":
        this.begin(message.run, () => this.edited(message.scenario), message.fork);
        break;
      case "join":
        this.other = null;
        break;
      case "frame": {
        const timeline = this[message.side];
        if (timeline === null) return;
        // The last instant shows the faults of the run, not the healing that follows it.
        const at = message.at === timeline.healedAt ? message.at - 1 : message.at;
        this.scope.postMessage({
          kind: "frame",
          request: message.request,
          frame: { ...timeline.frameAt(at), at: message.at },
          happened: happenedAt(timeline.recorder, at, timeline.things),
        });
        break;
      }
      case "trace": {
        const { main } = this;
        if (main === null) return;
        const tracer = new TraceMemory(TRACE_ENTRIES_MAX);
        runScenario(main.scenario, { json: false, tracer, ...main.hook });
        const text = exportTrace(message.format, tracer.entries);
        this.scope.postMessage({ kind: "traced", request: message.request, text });
        break;
      }
      case "explain": {
        const { main } = this;
        const mark = main?.marks[message.mark];
        const explanation = main === null || mark === undefined ? null : whyOf(main).explain(mark);
        this.scope.postMessage({ kind: "explained", request: message.request, explanation });
        break;
      }
      case "explain-served": {
        const explanation = this.main && whyOf(this.main).served(message.operation);
        this.scope.postMessage({ kind: "explained", request: message.request, explanation });
        break;
      }
      case "describe": {
        const { main } = this;
        const described = main?.recorder.messages[message.message];
        if (main === null || described === undefined) return;
        const story = storyOf(described, main.things);
        this.scope.postMessage({ kind: "described", request: message.request, story });
        break;
      }
    }
  }

  private edited(scenario: Scenario): Timeline {
    const parsed = parseScenario(scenario);
    return this.main?.edited(parsed) ?? Timeline.start(parsed);
  }

  /** Runs to the end, unless another run is begun meanwhile. */
  private begin(run: number, start: () => Timeline, fork = false): void {
    this.run = run;
    const { scope } = this;
    const refuse = (error: unknown) => {
      const isExpected = error instanceof ScenarioError || error instanceof ConfigError ||
        error instanceof TimelineError;
      if (!isExpected) throw error;
      scope.postMessage({ kind: "refused", run, reason: error.message });
    };
    const advance = (timeline: Timeline) => {
      if (this.run !== run) return;
      try {
        if (timeline.advance(EVENTS_AT_ONCE)) {
          if (fork) this.other = this.main;
          this.main = timeline;
          const view = viewOf(timeline);
          scope.postMessage(
            { kind: "ready", run, view, fork },
            [...buffersOf(view.messages), view.instants.message.buffer, view.instants.event.buffer],
          );
          return;
        }
      } catch (error) {
        return refuse(error);
      }
      scope.postMessage({ kind: "progress", run, at: timeline.endAt });
      // Lets messages of the page in.
      setTimeout(() => advance(timeline), 0);
    };
    try {
      advance(start());
    } catch (error) {
      refuse(error);
    }
  }
}

function whyOf(timeline: Timeline): Why {
  return new Why(timeline, shoppersOf(timeline.scenario));
}

/** The options for nodes with that bug; null for correct nodes. */
function bugOf(name: string | null): { readonly createHook?: () => FaultHook } {
  if (name === null) return {};
  const mutant = mutantNamed(name);
  if (mutant === undefined) throw new TimelineError(`There is no bug named '${name}'`);
  return { createHook: mutant.createHook };
}

function scenarioOf(
  { scenario, faults, operations }: Extract<ToWorker, { kind: "open" }>,
): Scenario {
  const opened = editable(
    typeof scenario === "string" ? parseScenarioText(scenario) : parseScenario(scenario),
  );
  if (faults.length + operations.length === 0) return opened;
  const { workload } = opened;
  const listed = workload.kind === "script" ? workload.operations : [];
  // Parsed again: a link may hold anything.
  const changed = parseScenario({
    ...opened,
    faults: [...opened.faults, ...faults],
    workload: { ...workload, operations: [...listed, ...operations] },
  });
  return [
    ...changed.faults.slice(opened.faults.length),
    ...operationsOf(changed).slice(listed.length),
  ].reduce(withRoomFor, changed);
}

function viewOf(timeline: Timeline): RunView {
  const { scenario, recorder, finished, marks, endAt, healedAt, result, things } = timeline;
  const processes = ["clients", ...finished.simulation.machines.map(({ id }) => id)];
  const messages = columnsOf(recorder.messages, processes);
  const labelled = recorder.messages.slice(0, LABELS_MAX);
  return {
    scenario,
    processes,
    shownUntil: healedAt ?? endAt,
    marks,
    messages,
    labels: labelled.map((each) => messageLabel(each, things)),
    cargo: labelled.map((each) => cargoOf(each, timeline)),
    typicalUs: typicalUsOf(messages),
    instants: instantsOf(recorder),
    replication: replicationOf(timeline),
    traceHash: result?.traceHash ?? "",
    events: result?.events ?? 0,
    violations: (result?.violations ?? []).map(({ checker, message }) => `${checker}: ${message}`),
    holes: (result?.holes ?? []).map(({ hole, message }) => `${hole}: ${message}`),
    operations: finished.driver.history.operations.slice(0, OPERATIONS_MAX).map((each) =>
      operationView(each, timeline)
    ),
  };
}

function operationView(operation: Operation, { things, requests }: Timeline): OperationView {
  const { id, kind, key, parents, returned, node, startedAt, endedAt, outcome } = operation;
  const { act, client, acks, reason, options, listed, merge: rule } = operation;
  const writes = kind === "get" ? operation.returned : [id];
  return {
    id,
    act,
    kind,
    ...(kind === "list"
      ? { listing: { asked: keysWith(key), page: listed && pageInWords(listed) } }
      : { key }),
    parents,
    returned,
    startedAt,
    endedAt,
    begunByEnd: operation.begunByEnd,
    node,
    outcome,
    client,
    values: [...writes.flatMap((write) => things.writtenBy(write) ?? []), ...operation.foreign],
    ...(rule === undefined ? {} : { merged: { rule, value: things.merged(returned, rule) } }),
    acks,
    reason,
    needed: isWrite(operation) ? options.w : options.r,
    record: requests.of(id),
  };
}

function storyOf(message: RecordedMessage, things: Things): MessageStory {
  const causes: { at: number; text: string }[] = [];
  let cause: RecordedMessage | RecordedStep | null = message.sentBy;
  while (cause !== null && causes.length < CAUSES_MAX) {
    if ("sentBy" in cause) {
      const { from, to, sentAt } = cause;
      causes.push({ at: sentAt, text: `${from} to ${to}: ${messageSentence(cause, things)}` });
      cause = cause.sentBy;
    } else {
      const { node, at } = cause;
      // An arrival says the same as the message that follows.
      if (cause.cause === null || !("sentBy" in cause.cause)) {
        causes.push({ at, text: `${node}: ${stepSentence(cause, things)}` });
      }
      cause = cause.cause;
    }
  }
  return { text: messageSentence(message, things), lost: message.lost, causes };
}
