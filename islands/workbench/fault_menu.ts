/** The faults that the workbench's menu adds, each with the settings without which it would mislead. */
import { rounded } from "../../lib/experiments/experiment.ts";
import type { Figure } from "../../lib/experiments/figures/figures.ts";
import { DURATION_MS_MAX } from "../../lib/faults/faults.ts";
import type { Scenario } from "../../lib/simulation/scenario/scenario.ts";
import { axisOf, withFigures, withFittingPlots } from "./plot_choice.ts";
import { listOf, type Question, valueAt, valuesAt, withField, withoutField } from "./question.ts";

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

/** `usual` is the question's scenario with its defaults. */
export function withFault(question: Question, name: FaultName, usual?: Scenario): Question {
  const { fault, figure, needs = {} }: Entry = FAULT_MENU[name];
  const added = fault(placeIn(question, usual));
  let next: Question = { ...question, faults: [...listOf(question.faults), added] };
  if ("by" in added) next = { ...next, spares: [...listOf(question.spares), { id: added.by }] };
  for (const [path, value] of Object.entries(needs)) {
    // A balancer would send the clients of one region to all others.
    const given = [path, ...path in RUNNING_NODES ? ["workload.zone"] : []];
    const isGiven = given.some((each) => valuesAt(question, each).some(Boolean));
    if (!isGiven) next = withField(next, path, value);
  }
  return axisOf(next) === null ? withFigures(next, [figure]) : next;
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
function placeIn(question: Question, usual: Scenario | undefined): Place {
  const named = listOf(question.faults).flatMap(({ node, from }) => node ?? from);
  const ids = usual?.nodes.map(({ id }) => id) ?? [];
  const numbers = (name: string): number[] =>
    [valueAt(usual, `workload.${name}`) ?? 0, ...valuesAt(question, `workload.${name}`)]
      .map(Number);
  const [rate, clients] = [Math.max(...numbers("rate")), Math.max(...numbers("clients"))];
  // Without a rate, this guesses 100 requests a second for each client. A run warns if it was wrong.
  const loadMs = 1_000 * Math.min(...numbers("operations")) / (rate || 100 * clients) || 10_000;
  const fromMs = Math.max(...numbers("startMs")) + Math.max(...numbers("warmUpMs"));
  const taken = [...ids, ...listOf(question.spares).map(({ id }) => id)];
  let spare = 1;
  while (taken.includes(`s${spare}`)) spare++;
  return {
    node: ids.find((id) => !named.includes(id)) ?? ids[0] ?? "n1",
    spare: `s${spare}`,
    cutOff: usual?.nodes[0]?.zone ?? (ids.length > 4 ? 2 : 1),
    atMs: fromMs + rounded(0.3 * loadMs, 2),
    forMs: rounded(0.4 * loadMs, 2),
  };
}
