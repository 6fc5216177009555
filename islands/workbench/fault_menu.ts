/**
 * The faults that the "Add a fault" menu offers, each with the settings that it needs for a
 * meaningful result.
 */
import { rounded } from "../../lib/experiments/experiment.ts";
import type { Figure } from "../../lib/experiments/figures/figures.ts";
import { DURATION_MS_MAX } from "../../lib/faults/faults.ts";
import type { Scenario } from "../../lib/simulation/scenario/scenario.ts";
import { axisOf, withFigures, withFittingPlots } from "./plot_choice.ts";
import { listOf, objectOf, type Question, valuesAt, withField, withoutField } from "./question.ts";

/**
 * The estimated timing of the load over all points: the latest start of the measurement (`fromMs`),
 * the longest warm-up, and the shortest duration (`forMs`).
 */
export type LoadTimes = Readonly<Record<"fromMs" | "warmUpMs" | "forMs", number>>;

/**
 * The parts of a checked question that place a fault: its first scenario, and the timing of its
 * load.
 */
interface Checked {
  readonly scenario: Scenario;
  readonly load: LoadTimes;
}

/** The nodes and times that a new fault gets. */
interface FaultPlacement {
  readonly node: string;
  readonly spare: string;
  /**
   * The side that a partition cuts off: the name of a region, or a number of nodes that is a
   * minority.
   */
  readonly cutOff: string | number;
  readonly atMs: number;
  readonly forMs: number;
}

interface MenuEntry {
  readonly fault: (place: FaultPlacement) => Question;
  /**
   * The figure to plot with this fault, if the question has plotted only latency distributions so
   * far.
   */
  readonly figure: Figure;
  /**
   * The settings to add with the fault, by path. They do not overwrite a value that the question
   * already sets, unless it is 0 or false.
   */
  readonly needs?: Question;
}

const UNKNOWN_LOAD = { fromMs: 0, warmUpMs: 0, forMs: 10_000 };
const WHOLE_LOAD = { atMs: 0, forMs: DURATION_MS_MAX };
/** Sends clients only to running nodes. A request to a dead node would fail with any N, R and W. */
const RUNNING_NODES = { "workload.routing": "balancer" };
/** Turns gossip on, which nodes need to change the membership and to detect unreachable peers. */
const GOSSIP = { "config.gossipIntervalMs": 200 };
/**
 * The settings for replacing a node. The preload writes every key, so that there is data to copy.
 */
const REPLACEMENT_SETTINGS = { ...RUNNING_NODES, ...GOSSIP, "workload.preload": true };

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
    needs: REPLACEMENT_SETTINGS,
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
} satisfies Record<string, MenuEntry>;

export type FaultName = keyof typeof FAULT_MENU;

export function withFault(question: Question, name: FaultName, checked: Checked | null): Question {
  const { fault, figure, needs = {} }: MenuEntry = FAULT_MENU[name];
  const { scenario, load = UNKNOWN_LOAD } = checked ?? {};
  const startMs = startAfterPreload(question, checked);
  const fromMs = startMs === null ? load.fromMs : startMs + load.warmUpMs;
  const added = fault(placeFault(question, scenario, { ...load, fromMs }));
  let next: Question = { ...question, faults: [...listOf(question.faults), added] };
  if (startMs !== null && Number(added.atMs) > 0) {
    next = withField(next, "workload.startMs", startMs);
  }
  if ("by" in added) next = { ...next, spares: [...listOf(question.spares), { id: added.by }] };
  for (const [path, value] of Object.entries(needs)) {
    // Clients in a region keep their routing, because a balancer would send them to all regions.
    const given = [path, ...path in RUNNING_NODES ? ["workload.zone"] : []];
    const isGiven = given.some((each) => valuesAt(question, each).some(Boolean));
    if (!isGiven) next = withField(next, path, value);
  }
  return axisOf(next) === null ? withFigures(next, [figure]) : next;
}

/**
 * Returns a fixed start time for a load that has a preload. By default such a load starts when the
 * preload ends, which is known too roughly to time a fault. So the start is set well after the
 * estimated end. Returns null if no start is needed, or if moving the load would make it miss an
 * existing fault.
 */
function startAfterPreload(question: Question, checked: Checked | null): number | null {
  const { preload, startMs } = objectOf(checked?.scenario.workload);
  const hasTimedFault = listOf(question.faults).some(({ atMs }) => Number(atMs) > 0);
  if (checked === null || !preload || startMs || hasTimedFault) return null;
  return Math.ceil(rounded(4 * (checked.load.fromMs - checked.load.warmUpMs), 1));
}

/**
 * Removes a fault and its spare node. If no fault remains, it also removes each setting that has
 * the value that the menu gives it.
 */
export function withoutFault(question: Question, index: number): Question {
  const spare = listOf(question.faults)[index]?.by;
  const isLast = listOf(question.faults).length === 1;
  const menuPaths = Object.entries(isLast ? REPLACEMENT_SETTINGS : {})
    .filter(([path, value]) => valuesAt(question, path).join() === `${value}`)
    .map(([path]) => path);
  const removed = [`faults[${index}]`, ...menuPaths].reduce(withoutField, question);
  const rest = withFittingPlots(removed, question);
  if (spare === undefined) return rest;
  return { ...rest, spares: listOf(rest.spares).filter(({ id }) => id !== spare) };
}

/**
 * Places a new fault: on the first node that has no fault yet, and in the middle 40% of the
 * shortest load.
 */
function placeFault(
  question: Question,
  scenario: Scenario | undefined,
  load: LoadTimes,
): FaultPlacement {
  const named = listOf(question.faults).flatMap(({ node, from }) => node ?? from);
  const ids = scenario?.nodes.map(({ id }) => id) ?? [];
  const taken = [...ids, ...listOf(question.spares).map(({ id }) => id)];
  let spare = 1;
  while (taken.includes(`s${spare}`)) spare++;
  return {
    node: ids.find((id) => !named.includes(id)) ?? ids[0] ?? "n1",
    spare: `s${spare}`,
    cutOff: scenario?.nodes[0]?.zone ?? (ids.length > 4 ? 2 : 1),
    atMs: Math.round(load.fromMs + rounded(0.3 * load.forMs, 2)),
    forMs: rounded(0.4 * load.forMs, 2),
  };
}
