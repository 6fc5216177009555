/** The faults that the workbench's menu adds, each with the settings without which it would mislead. */
import { rounded } from "../../lib/experiments/experiment.ts";
import type { Figure } from "../../lib/experiments/figures/figures.ts";
import { DURATION_MS_MAX } from "../../lib/faults/faults.ts";
import type { Scenario } from "../../lib/simulation/scenario/scenario.ts";
import { axisOf, withFigures, withFittingPlots } from "./plot_choice.ts";
import { listOf, objectOf, type Question, valuesAt, withField, withoutField } from "./question.ts";

/** Estimates for all points together: the latest start of the measuring, its warm-up, and the shortest load. */
export type LoadTimes = Readonly<Record<"fromMs" | "warmUpMs" | "forMs", number>>;

/** `usual` is the question's scenario with its defaults. */
interface Checked {
  readonly usual: Scenario;
  readonly load: LoadTimes;
}

/** Where and when a new fault fits into the question. */
interface Place {
  readonly node: string;
  readonly spare: string;
  /** A region, or a minority of the nodes. */
  readonly cutOff: string | number;
  readonly atMs: number;
  readonly forMs: number;
}

interface Entry {
  readonly fault: (place: Place) => Question;
  /** What a question plots that has only had distributions. */
  readonly figure: Figure;
  /** By path. A question's own values stay. */
  readonly needs?: Question;
}

const UNKNOWN_LOAD = { fromMs: 0, warmUpMs: 0, forMs: 10_000 };
const WHOLE_LOAD = { atMs: 0, forMs: DURATION_MS_MAX };
/** A client that asks a dead node fails with any N, R and W. */
const RUNNING_NODES = { "workload.routing": "balancer" };
/** By gossip, members change, and nodes learn whom they cannot reach. */
const GOSSIP = { "config.gossipIntervalMs": 200 };
/** Only keys that were written have to be copied. */
const FOR_REPLACING = { ...RUNNING_NODES, ...GOSSIP, "workload.preload": true };

export const FAULT_MENU = {
  "Random crashes": {
    fault: () => ({ kind: "crash", everyMs: 1_000, downMs: 1_000 }),
    figure: "served",
    needs: RUNNING_NODES,
  },
  "A node is down": {
    fault: ({ node, atMs, forMs }) => ({ kind: "crash", node, atMs, downMs: forMs }),
    figure: "served",
    needs: RUNNING_NODES,
  },
  "A node is lost and replaced": {
    fault: ({ node, atMs, spare }) => ({ kind: "replace", node, atMs, by: spare }),
    figure: "recoverMs",
    needs: FOR_REPLACING,
  },
  "A slow node": {
    fault: ({ node }) => ({ kind: "slow-node", node, stepMs: 2, ...WHOLE_LOAD }),
    figure: "p99",
  },
  "A node's messages are late": {
    fault: ({ node }) => ({ kind: "delay", from: [node], latency: "50", ...WHOLE_LOAD }),
    figure: "p99",
  },
  "A partition": {
    fault: ({ cutOff, atMs, forMs }) => ({ kind: "partition", cutOff, atMs, forMs }),
    figure: "served",
    needs: GOSSIP,
  },
  "Lost messages": {
    fault: () => ({ kind: "loss", probability: 0.05, ...WHOLE_LOAD }),
    figure: "served",
  },
} satisfies Record<string, Entry>;

export type FaultName = keyof typeof FAULT_MENU;

export function withFault(question: Question, name: FaultName, checked: Checked | null): Question {
  const { fault, figure, needs = {} }: Entry = FAULT_MENU[name];
  const { usual, load = UNKNOWN_LOAD } = checked ?? {};
  const startMs = startAfterPreload(question, checked);
  const fromMs = startMs === null ? load.fromMs : startMs + load.warmUpMs;
  const added = fault(placeIn(question, usual, { ...load, fromMs }));
  let next: Question = { ...question, faults: [...listOf(question.faults), added] };
  if (startMs !== null && Number(added.atMs) > 0) {
    next = withField(next, "workload.startMs", startMs);
  }
  if ("by" in added) next = { ...next, spares: [...listOf(question.spares), { id: added.by }] };
  for (const [path, value] of Object.entries(needs)) {
    // A balancer would send the clients of one region to all others.
    const given = [path, ...path in RUNNING_NODES ? ["workload.zone"] : []];
    const isGiven = given.some((each) => valuesAt(question, each).some(Boolean));
    if (!isGiven) next = withField(next, path, value);
  }
  return axisOf(next) === null ? withFigures(next, [figure]) : next;
}

/**
 * A load begins when its preload ends, and that time is known too roughly to aim a fault at. So the load
 * gets a time of its own, well after the estimate. Null if it needs none, or would miss another fault then.
 */
function startAfterPreload(question: Question, checked: Checked | null): number | null {
  const { preload, startMs } = objectOf(checked?.usual.workload);
  const hasTimedFault = listOf(question.faults).some(({ atMs }) => Number(atMs) > 0);
  if (checked === null || !preload || startMs || hasTimedFault) return null;
  return Math.ceil(rounded(4 * (checked.load.fromMs - checked.load.warmUpMs), 1));
}

/** The spare goes with its fault. What else the menu sets goes with the last fault. */
export function withoutFault(question: Question, index: number): Question {
  const spare = listOf(question.faults)[index]?.by;
  const isLast = listOf(question.faults).length === 1;
  const ofMenu = Object.entries(isLast ? FOR_REPLACING : {})
    .filter(([path, value]) => valuesAt(question, path).join() === `${value}`).map(([path]) =>
      path
    );
  const rest = withFittingPlots(
    [`faults[${index}]`, ...ofMenu].reduce(withoutField, question),
    question,
  );
  if (spare === undefined) return rest;
  return { ...rest, spares: listOf(rest.spares).filter(({ id }) => id !== spare) };
}

/** A fault takes the first node that has none, and 40% of the shortest load, in its middle. */
function placeIn(
  question: Question,
  usual: Scenario | undefined,
  load: LoadTimes,
): Place {
  const named = listOf(question.faults).flatMap(({ node, from }) => node ?? from);
  const ids = usual?.nodes.map(({ id }) => id) ?? [];
  const taken = [...ids, ...listOf(question.spares).map(({ id }) => id)];
  let spare = 1;
  while (taken.includes(`s${spare}`)) spare++;
  return {
    node: ids.find((id) => !named.includes(id)) ?? ids[0] ?? "n1",
    spare: `s${spare}`,
    cutOff: usual?.nodes[0]?.zone ?? (ids.length > 4 ? 2 : 1),
    atMs: Math.round(load.fromMs + rounded(0.3 * load.forMs, 2)),
    forMs: rounded(0.4 * load.forMs, 2),
  };
}
