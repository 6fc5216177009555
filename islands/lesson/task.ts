/**
 * The "Now you" of a lesson, and its verdict. A task is a change of the run that must reach a goal, or
 * a question that is answered by looking at the run.
 */
import type { Fields } from "../../lib/config/fields.ts";
import { parseScenario } from "../../lib/simulation/scenario/scenario.ts";
import { operationsOf } from "../../lib/simulation/scenario/script.ts";
import { MARK_KINDS } from "../../lib/simulation/time_machine/marks.ts";
import type { Act } from "../../lib/simulation/workload/workload_plan.ts";
import { TIMED_ACTS } from "../time_machine/edits.ts";
import type { OperationView, RunView } from "../time_machine/protocol.ts";
import { ALL_ACTS, type Control, controlOf, forbiddenIn, type Given } from "./controls.ts";
import { type Choice, choiceOf, isGiven, MS_MAX, sentenceOf, textsOf } from "./parts.ts";
import { isOfKind } from "./stops.ts";

/** Requests that succeeded, and the marks of a run. */
const FINDINGS = ["get", "put", "delete", ...MARK_KINDS] as const;
const LIST_MAX = 8;
const COUNT_MAX = 1_000_000;

/** Something that must happen in the changed run a number of times. */
interface Condition {
  readonly find: typeof FINDINGS[number];
  /** The node that was asked, or that the mark concerns; null for any. */
  readonly node: string | null;
  /** When the request began, or when the mark is. */
  readonly fromMs: number;
  readonly untilMs: number;
  /** How many versions a get returned; null for any number. */
  readonly versions: number | null;
  /** A text that one of those versions contains, or their merge if the get has a rule; null for any. */
  readonly item: string | null;
  /** Only the student's requests count, and marks about them. */
  readonly yours: boolean;
  /** Only what begins after the previous condition was met counts. */
  readonly after: boolean;
  /** How many nodes replied to the request, and which ones may have; null for any. */
  readonly replies: number | null;
  readonly repliers: readonly string[] | null;
  readonly atLeast: number;
  readonly atMost: number;
  /** The verdict while the condition does not hold. */
  readonly otherwise: string;
}

/** One change by hand: a request, or a disturbance of a node. */
export type Step =
  & { readonly atMs: number; readonly node: string }
  & (
    | {
      readonly act: Act;
      readonly key: string;
      readonly item?: string;
      readonly r?: number;
      readonly w?: number;
    }
    | { readonly act: typeof TIMED_ACTS[number]; readonly forMs: number }
  );

export type Task =
  & {
    readonly text: string;
    /** The verdict when the task is done. */
    readonly done: string;
    /** The instant at which the student begins; null for where the run stands. */
    readonly atMs: number | null;
  }
  & (
    | {
      readonly kind: "edit";
      /** All must hold. The first that does not gives the verdict. */
      readonly goal: readonly Condition[];
      readonly solution: readonly Step[];
      /** Null allows every change. */
      readonly allows: readonly Control[] | null;
      readonly given: Given;
    }
    /** `otherwise` is the verdict for a wrong answer: it says where to look. */
    | ({ readonly kind: "question"; readonly otherwise: string } & Choice)
  );

interface Verdict {
  readonly met: boolean;
  readonly text: string;
  /** When the last condition of an edit came to hold, virtual µs. */
  readonly at?: number;
}

type JudgedRun = Pick<RunView, "scenario" | "marks" | "operations">;

/** An edit is judged by the run as it is, and a question by the index of the chosen answer. */
export function judge(task: Task, run: JudgedRun, answer: number | null = null): Verdict {
  if (task.kind === "question") {
    const met = answer === task.right;
    return { met, text: met ? task.done : task.otherwise };
  }
  const forbidden = task.allows && forbiddenIn(run.scenario, task.given, task.allows);
  if (forbidden) {
    return { met: false, text: `The task does not allow ${forbidden}. Start again without it.` };
  }
  const times = [0];
  for (const condition of task.goal) {
    const previous = times.at(-1) ?? 0;
    const ends = endsOf(condition, run, condition.after ? previous : 0).toSorted((a, b) => a - b);
    if (ends.length < condition.atLeast || ends.length > condition.atMost) {
      return { met: false, text: condition.otherwise };
    }
    times.push(ends[condition.atLeast - 1] ?? previous);
  }
  return { met: true, text: task.done, at: Math.max(...times) };
}

/** When each request or mark that the condition counts was over, virtual µs. */
function endsOf(condition: Condition, run: JudgedRun, sinceUs: number): number[] {
  const { find, node, fromMs, untilMs, versions, item, yours, replies, repliers } = condition;
  // The simulator's own reads, whose client is negative, do not count.
  const requests = run.operations.filter(({ kind, outcome, client, returned, values, merged }) =>
    kind === find && outcome === "ok" && client >= 0 &&
    (versions === null || returned.length === versions) &&
    (item === null ||
      (merged === undefined ? values : [merged.value]).some((value) => value.includes(item)))
  ).map((request) => ({
    at: request.startedAt,
    end: request.endedAt,
    node: request.node,
    request,
  }));
  const marks = run.marks.filter((mark) => isOfKind(mark, find)).map(({ at, node, operations }) => (
    { at, end: at, node, request: run.operations.find(({ id }) => id === operations[0]) }
  ));
  // Requests by hand come from the last client.
  const fits = (request?: OperationView) =>
    (!yours || request?.client === run.scenario.workload.clients - 1) &&
    (replies === null || request?.acks.length === replies) &&
    (repliers === null || request?.acks.every((id) => repliers.includes(id)));
  return [...requests, ...marks].filter((each) =>
    (node === null || each.node === node) && each.at >= fromMs * 1_000 &&
    each.at <= untilMs * 1_000 && (each.request?.startedAt ?? each.at) >= sinceUs &&
    fits(each.request)
  ).map(({ end }) => end);
}

/** `scenario` is the lesson's, and has been checked. */
export function readTask(fields: Fields, scenario: unknown = {}): Task {
  const kind = fields.oneOf("kind", ["edit", "question"]);
  const common = {
    text: sentenceOf(fields, "text"),
    done: sentenceOf(fields, "done"),
    atMs: isGiven(fields, "atMs") ? fields.number("atMs", 0, MS_MAX) : null,
  };
  const task: Task = kind === "question"
    ? { kind, ...common, ...choiceOf(fields), otherwise: sentenceOf(fields, "otherwise") }
    : {
      kind,
      ...common,
      goal: listOf(fields, "goal", conditionOf),
      solution: listOf(fields, "solution", stepOf),
      ...limitsOf(fields, scenario),
    };
  fields.refuseOthers();
  return task;
}

function limitsOf(fields: Fields, input: unknown) {
  const scenario = parseScenario(input);
  // A link holds a lesson as it was read, with `given`. The scenario alone decides its value.
  fields.raw("given");
  const given = { faults: scenario.faults.length, operations: operationsOf(scenario).length };
  if (!isGiven(fields, "allows")) return { allows: null, given };
  if (scenario.workload.kind !== "script") {
    fields.fail("allows", "left out, unless the scenario's workload is a script");
  }
  return { allows: listOf(fields, "allows", (each) => controlOf(each, scenario)), given };
}

function listOf<T>(fields: Fields, name: string, read: (fields: Fields) => T): T[] {
  const list = fields.objects(name, LIST_MAX, (each) => {
    const found = read(each);
    each.refuseOthers();
    return found;
  });
  return list.length > 0 ? list : fields.fail(name, "a list of at least 1 object");
}

function conditionOf(fields: Fields): Condition {
  const has = (name: string) => isGiven(fields, name);
  const find = fields.oneOf("find", FINDINGS);
  for (const name of ["versions", "item"]) {
    if (find !== "get" && has(name)) fields.fail(name, "left out, except for a get");
  }
  const fromMs = fields.number("fromMs", 0, MS_MAX, 0);
  const atLeast = fields.integer("atLeast", 0, COUNT_MAX, has("atMost") ? 0 : 1);
  return {
    find,
    node: has("node") ? sentenceOf(fields, "node") : null,
    fromMs,
    untilMs: fields.number("untilMs", fromMs, MS_MAX, MS_MAX),
    versions: has("versions") ? fields.integer("versions", 0, COUNT_MAX) : null,
    item: has("item") ? sentenceOf(fields, "item") : null,
    yours: fields.boolean("yours", false),
    after: fields.boolean("after", false),
    replies: has("replies") ? fields.integer("replies", 1, COUNT_MAX) : null,
    repliers: has("repliers") ? textsOf(fields, "repliers") : null,
    atLeast,
    atMost: fields.integer("atMost", atLeast, COUNT_MAX, COUNT_MAX),
    otherwise: sentenceOf(fields, "otherwise"),
  };
}

function stepOf(fields: Fields): Step {
  const place = { atMs: fields.number("atMs", 0, MS_MAX), node: sentenceOf(fields, "node") };
  const act = fields.oneOf("act", ALL_ACTS);
  const nodeAct = TIMED_ACTS.find((each) => each === act);
  if (nodeAct !== undefined) {
    return { ...place, act: nodeAct, forMs: fields.number("forMs", 0, MS_MAX) };
  }
  const item = fields.has("item") ? { item: sentenceOf(fields, "item") } : {};
  const quorums = ["r", "w"].filter((name) => fields.has(name))
    .map((name) => [name, fields.integer(name, 1, COUNT_MAX)]);
  const key = sentenceOf(fields, "key");
  return { ...place, act: act as Act, key, ...item, ...Object.fromEntries(quorums) };
}
