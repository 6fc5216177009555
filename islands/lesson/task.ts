/**
 * Parses and judges the "Now you" task of a lesson. A task is either an *edit*, in which the
 * student changes the run to reach a goal, or a *question* that is answered by looking at the run.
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

/** What a condition can count: successful requests of a kind, or marks of a kind. */
const FINDINGS = ["get", "put", "delete", ...MARK_KINDS] as const;
const LIST_MAX = 8;
const COUNT_MAX = 1_000_000;

/**
 * A part of a task's goal: certain requests or marks must occur in the changed run a certain number
 * of times.
 */
interface Condition {
  readonly find: typeof FINDINGS[number];
  /** The node that the request was sent to, or that the mark concerns. Null means any node. */
  readonly node: string | null;
  /** `fromMs` and `untilMs` bound the start time of the request, or the time of the mark. */
  readonly fromMs: number;
  readonly untilMs: number;
  /** The number of versions that a get must return. Null means any number. */
  readonly versions: number | null;
  /**
   * A text that one of the get's values must contain, or their merge if the get has a merge rule.
   * Null means any.
   */
  readonly item: string | null;
  /** If true, only the student's own requests count, and marks about those requests. */
  readonly yours: boolean;
  /** If true, only requests and marks that begin after the previous condition was met count. */
  readonly after: boolean;
  /**
   * The exact number of nodes that must have replied to the request. `repliers` lists the only
   * nodes that may have replied. Null means any.
   */
  readonly replies: number | null;
  readonly repliers: readonly string[] | null;
  readonly atLeast: number;
  readonly atMost: number;
  /** The verdict that is shown while this condition is not met. */
  readonly otherwise: string;
}

/** One step of a task's sample solution: a request, or a fault on a node. */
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
    /** The verdict that is shown when the task is solved. */
    readonly done: string;
    /** The time in the run at which the student begins. If null, the run stays where it is. */
    readonly atMs: number | null;
  }
  & (
    | {
      readonly kind: "edit";
      /**
       * The conditions, all of which must be met. The first that is not met supplies the verdict.
       */
      readonly goal: readonly Condition[];
      readonly solution: readonly Step[];
      /** The changes that the student may make. Null allows every change. */
      readonly allows: readonly Control[] | null;
      readonly given: Given;
    }
    /** `otherwise` is the verdict for a wrong answer. It tells the student where to look. */
    | ({ readonly kind: "question"; readonly otherwise: string } & Choice)
  );

interface Verdict {
  readonly met: boolean;
  readonly text: string;
  /** For a solved edit, the time at which its last condition was met, in virtual µs. */
  readonly at?: number;
}

type JudgedRun = Pick<RunView, "scenario" | "marks" | "operations">;

/**
 * Judges a task: an edit by the student's changed run, and a question by the index of the chosen
 * answer.
 */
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

/** Returns the end time of each request or mark that matches the condition, in virtual µs. */
function endsOf(condition: Condition, run: JudgedRun, sinceUs: number): number[] {
  const { find, node, fromMs, untilMs, versions, item, yours, replies, repliers } = condition;
  // The simulator's own final reads, which have a negative client number, do not count.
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
  // The student's requests are those of the scenario's last client.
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

/** Parses a task. `scenario` is the lesson's scenario, which has already been validated. */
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
  // A linked lesson includes the derived field `given`. It is accepted, but recomputed from the
  // scenario.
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
