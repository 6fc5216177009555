import assert from "node:assert/strict";
import type { LinkedRun } from "../../islands/time_machine/link.ts";
import { type Lesson, readLesson } from "../../islands/lesson/lesson.ts";
import { stopsOf } from "../../islands/lesson/stops.ts";
import { judge, type Step, type Task } from "../../islands/lesson/task.ts";
import { FAULT_MS, nodeFault, TIMED_ACTS } from "../../islands/time_machine/edits.ts";
import type { RunView } from "../../islands/time_machine/protocol.ts";
import { timeMachine } from "../../islands/stage/testing/time_machine.ts";
import { UNCHANGED } from "../../islands/time_machine/time_machine.ts";
import { EXERCISES, LESSONS } from "./lessons.ts";

/** Returns the lesson's run after a student has taken these steps in the page's Change tab. */
async function runOf(
  { scenario, mutant }: Lesson,
  steps: readonly Step[] = [],
  handEdited: Partial<LinkedRun> = {},
): Promise<RunView> {
  const { machine, settled } = timeMachine();
  const after = async (change: () => void) => {
    change();
    await settled();
    if (machine.refusal.value !== null) throw new Error(machine.refusal.value);
    return machine.main.value as RunView;
  };
  let run = await after(() => machine.open(scenario, { ...UNCHANGED, mutant, ...handEdited }));
  for (const step of steps) {
    // As on the page, a step after the end of the run is taken at its end.
    machine.goTo(step.atMs * 1_000);
    const [nodes, atMs] = [run.processes.slice(1), (machine.at.value + 1) / 1_000];
    run = await after(() => {
      if ("key" in step) {
        const { atMs: _atMs, act, key, node, item, ...quorums } = step;
        machine.addRequest(act, key, node, item, quorums);
      } else machine.addFault(nodeFault(step.act, step.node, nodes, atMs, step.forMs));
    });
  }
  return run;
}

const ALL = [...LESSONS, ...EXERCISES];
const lessonOf = (id: string) => ALL.find((each) => each.id === id) as Lesson;
const EDITS = ALL.flatMap((lesson) =>
  lesson.task?.kind === "edit" ? [{ lesson, id: lesson.id, task: lesson.task }] : []
);

/**
 * Parses a step from its action, node and time, and an optional item or duration, such as "put n1
 * 40 tea".
 */
function stepOf(text: string): Step {
  const [act, node, at, more] = text.split(" ");
  const rest = TIMED_ACTS.includes(act)
    ? { forMs: Number(more ?? FAULT_MS) }
    : { key: "cart", ...(more?.startsWith("r=") ? { r: Number(more.slice(2)) } : { item: more }) };
  return { act, node, atMs: Number(at), ...rest } as Step;
}

Deno.test("now you: the unchanged run misses the goal, and the solution reaches it", async () => {
  for (const lesson of ALL.filter(({ hints }) => hints.length === 0)) {
    const { id, task } = lesson;
    assert.ok(task !== null, id);
    const run = await runOf(lesson);
    assert.equal(judge(task, run).met, false, id);
    if (task.kind === "question") {
      const met = task.answers.map((_, i) => i).filter((i) => judge(task, run, i).met);
      assert.deepEqual(met, [task.right], id);
      continue;
    }
    const verdict = judge(task, await runOf(lesson, task.solution));
    assert.deepEqual([verdict.met, verdict.text], [true, task.done], id);
  }
});

Deno.test("now you: half a solution does not reach the goal", async () => {
  for (const { lesson, id, task } of EDITS) {
    for (const step of task.solution) {
      const rest = task.solution.filter((each) => each !== step);
      assert.equal(judge(task, await runOf(lesson, rest)).met, false, `${id} without ${step.act}`);
    }
  }
});

Deno.test("now you: pressing every button with its defaults does not reach the goal", async () => {
  for (const { lesson, id, task } of EDITS) {
    assert.ok(task.allows !== null, id);
    const steps = task.allows.flatMap(({ act, nodes, item }) =>
      nodes.map((node) => stepOf(`${act} ${node} ${task.atMs} ${item ?? ""}`.trim()))
    );
    const { met, text } = judge(task, await runOf(lesson, steps));
    assert.equal(met, false, id);
    assert.doesNotMatch(text, /does not allow/, id);
  }
});

Deno.test("now you: a change that the task does not offer spoils even the solution", async () => {
  for (const { lesson, id, task } of EDITS) {
    // The first extra step is the default in the time machine's form.
    for (const extra of ["put n1 75", "pause n1 75"]) {
      const { met, text } = judge(task, await runOf(lesson, [...task.solution, stepOf(extra)]));
      assert.equal(met, false, id);
      assert.match(text, /^The task does not allow this (put through|pause of) n1/, id);
    }
  }
});

const WRONG_WAYS: readonly [id: string, steps: string, verdict: RegExp][] = [
  ["ring", "crash n1 60, get n1 65", /not allow this crash of n1/],
  ["ring", "crash n2 60, get n2 65", /not allow this get through n2/],
  ["ring", "crash n2 60, get n1 65 r=3", /not allow this get through n1/],
  ["ring", "crash n2 60 900, crash n4 60, get n1 65", /not allow this crash of n2/],
  ["ring", "crash n2 30, crash n4 30", /No get of yours/],
  ["ring", "crash n3 60, crash n5 60, get n1 65", /No get of yours/],
  ["siblings", "put n1 34 tea, get n1 7.1", /single version/],
  ["siblings", "put n1 40 tea, get n1 60", /single version/],
  ["hints", "crash n4 30", /still up/],
  ["hints", "crash n3 15", /still up/],
  ["stale", "get n2 100 r=3", /between 33 and 80/],
  ["stale", "get n2 50 r=2", /luck|between 33 and 80/],
  ["stale", "get n1 50", /not allow/],
  ["overlap", "get n2 120", /before 100 ms/],
  ["overlap", "crash n4 40", /No get of yours/],
  ["last-writer", "clock n4 2", /still returns the bread/],
  ["last-writer", "clock n1 20", /still returns the bread/],
  ["cart", "update n1 300 milk", /before 230 ms/],
  ["cart", "update n1 100 tea", /not allow/],
  ["clocks", "put-with-context n1 55 tea, get n1 75", /single version/],
  ["vector-clocks", "put-with-context n2 110 rice", /not read a cart/],
  ["vector-clocks", "put-with-context n2 110 rice, get n1 125", /since you read/],
  ["vector-clocks", "get n1 35, put-with-context n2 45 rice", /two siblings/],
  ["vector-clocks", "get n1 110, put-with-context n2 120 rice", /two siblings/],
  ["sloppy-quorum", "get n1 130", /needs one/],
  ["sloppy-quorum", "update n4 130 eggs, get n1 190", /side of n4/],
  ["sloppy-quorum", "update n4 130 eggs, get n4 190", /side of n4/],
  ["gossip", "cut n2 2700", /how long/],
  ["gossip", "cut n1 2700 1500, cut n3 2700 1500, cut n4 2700 1500, cut n5 2700 1500", /one cut/],
  ["tombstones", "wipe n1 0", /must still be put/],
  ["tombstones", "wipe n4 200, wipe n2 200", /more than one disk/],
];

Deno.test("now you: each wrong way is refused, for its own reason", async () => {
  for (const [id, steps, verdict] of WRONG_WAYS) {
    const lesson = lessonOf(id);
    const run = await runOf(lesson, steps.split(", ").map(stepOf));
    const { met, text } = judge(lesson.task as Task, run);
    assert.equal(met, false, `${id}: ${steps}`);
    assert.match(text, verdict, `${id}: ${steps}`);
  }
});

Deno.test("now you: a saved solution passes, and fails once it is edited by hand", async () => {
  const lesson = lessonOf("ring");
  const task = lesson.task as Task;
  const faults = ["n2", "n4"].map((node) => nodeFault("crash", node, [], 60, FAULT_MS));
  const get = {
    atUs: 70_000,
    client: 2,
    act: "get",
    key: "cart",
    node: "n1",
    options: {},
  } as const;
  const verdictOf = async (edit: object) =>
    judge(task, await runOf(lesson, [], { faults, operations: [{ ...get, ...edit }] }));
  assert.equal((await verdictOf({})).met, true);
  for (const edit of [{ key: "list" }, { client: 1 }, { options: { timeoutMs: 1 } }]) {
    assert.match((await verdictOf(edit)).text, /does not allow/, JSON.stringify(edit));
  }
});

Deno.test("now you: in a lesson file without `allows`, `fault` also finds a join", async () => {
  const goal = [
    { find: "fault", node: "n4", otherwise: "No." },
    { find: "put", atLeast: 2, otherwise: "No." },
  ];
  const solution = [stepOf("put n1 20 tea")];
  const task = { kind: "edit", text: "Write.", done: "Yes.", goal, solution };
  const lesson = readLesson({ ...lessonOf("join"), stops: [], shows: ["fault"], task });
  const run = await runOf(lesson, solution);
  assert.equal(judge(lesson.task as Task, run).met, true);
  assert.match(stopsOf(lesson, run.marks)[0]?.text ?? "", /n4.*join/);
});

Deno.test("stops: each is one sentence, just after something has happened", async () => {
  for (const lesson of [...LESSONS, ...EXERCISES]) {
    const { marks, instants, operations, shownUntil } = await runOf(lesson);
    const moments = [
      ...instants,
      ...operations.flatMap(({ startedAt, endedAt }) => [startedAt, endedAt]),
    ];
    assert.ok(lesson.stops.length >= 2 && lesson.stops.length <= 5, lesson.id);
    for (const { atUs, text } of stopsOf(lesson, marks)) {
      assert.ok(atUs <= shownUntil, text);
      assert.ok(moments.some((at) => at <= atUs && atUs - at <= 200), text);
      assert.match(text, /^[^.]+\.$/);
    }
  }
});

Deno.test("stops: a lesson without any stops at the first mark of each kind", async () => {
  const lesson = LESSONS.find(({ id }) => id === "gossip") as Lesson;
  const { marks } = await runOf(lesson);
  assert.deepEqual(
    stopsOf({ stops: [], shows: ["suspicion"] }, marks),
    marks.slice(0, 2).map(({ at, text }) => ({ atUs: at, text })),
  );
});
