/**
 * Works out what a question's settings amount to: which ones equal their defaults, and what their
 * numbers imply.
 */
import { valueAt } from "../../../lib/experiments/questions/varied.ts";
import { requestsPerSecondOf } from "../../../lib/choose/load.ts";
import { ParameterError } from "../../../lib/config/parameters.ts";
import { rounded } from "../../../lib/experiments/experiment.ts";
import { readDefinition } from "../../../lib/experiments/questions/definition.ts";
import { parseScenario, type Scenario } from "../../../lib/simulation/scenario/scenario.ts";
import { formatCount, listed, shorten } from "../../../lib/text/format.ts";
import { DELAY_PATH, delayNote } from "../delay.ts";
import {
  flattened,
  type Question,
  variedOf,
  without,
  withoutField,
  withVaried,
} from "../question.ts";
import { settingsOf } from "../settings.ts";

/**
 * Returns the paths of the settings that only repeat their defaults. A default may depend on other
 * fields: `routing` defaults to `any`, but to `nearest` for clients in a region. So a setting
 * counts only if removing it also leaves the scenario unchanged.
 */
export function repeatedDefaults(experiment: Question): string[] {
  const flat = without(flattened(experiment), "plots", "checks");
  const first = withVaried(
    flat,
    variedOf(flat).map(([path, values]) => [path, [values].flat().slice(0, 1)]),
  );
  const plain = parseScenario({});
  const candidates = settingsOf(first).map(({ path }) => path).filter((path) =>
    JSON.stringify(valueAt(first, path)) === JSON.stringify(valueAt(plain, path) ?? false)
  );
  const whole = candidates.length > 0 ? scenarioText(first) : null;
  return candidates.filter((path) => scenarioText(withoutField(first, path)) === whole);
}

function scenarioText(question: Question): string | null {
  try {
    const { scenario, points: [point = {}] } = readDefinition(question);
    return JSON.stringify(scenario(point, 1));
  } catch (error) {
    if (error instanceof ParameterError) return null;
    throw error;
  }
}

/**
 * Returns the notes to show below controls, by path. `scenarios` has the scenario of every point.
 */
export function controlNotes(scenarios: readonly Scenario[]): Record<string, string | undefined> {
  const [{ capacity, config, network, workload, faults }] = scenarios as [Scenario];
  const range = (of: (scenario: Scenario) => number): string => {
    const values = scenarios.map((scenario) => rounded(of(scenario), 2));
    return [...new Set([Math.min(...values), Math.max(...values)])]
      .map((value) => value < 10 ? value : formatCount(value)).join(" to ");
  };
  const common = (of: (scenario: Scenario) => string | undefined): string | undefined => {
    const [first, ...others] = new Set(scenarios.map(of));
    return others.length === 0 ? first : undefined;
  };
  const notes: Record<string, string | undefined> = { [DELAY_PATH]: common(delayNoteOf) };
  if (capacity !== undefined) {
    const inAll = (each: Scenario): number => requestsOf(each, each.capacity?.stepsPerSecond ?? 0);
    const perNode = range((each) => inAll(each) / each.nodes.length);
    const total = range(inAll);
    notes["capacity.stepsPerSecond"] =
      `About ${perNode} requests a second a node, ${total} in all.`;
  }
  if (network.bytesPerSecond !== undefined) {
    const megabits = range((each) => 8e-6 * (each.network.bytesPerSecond ?? 0));
    notes["network.bytesPerSecond"] = `${megabits} Mbit/s between each two nodes, each way.`;
  }
  if (workload.zone === undefined) {
    notes["workload.zone"] = "A client is in the region of the node that it asks.";
  }
  faults.forEach((fault, i) => {
    if (fault.kind === "slow-node") {
      const stepMs = (each: Scenario): number => Number(valueAt(each, `faults[${i}].stepMs`));
      const slowestMs = Math.max(...scenarios.map(stepMs));
      const rate = range((each) => requestsOf(each, 1_000 / slowestMs));
      notes[`faults[${i}].stepMs`] = slowestMs === 0
        ? undefined
        : `Each message and disk access is a step, and steps queue up. At ${slowestMs} ms, the node is overloaded from about ${rate} requests a second in all.`;
    }
    if (fault.kind === "replace") {
      notes[`faults[${i}].atMs`] =
        "Even without data, the members need several rounds of gossip to agree on the change.";
    }
    if (fault.kind === "partition") {
      const side = common((each) => listed(valueAt(each, `faults[${i}].groups[0]`) as string[]));
      const who = shorten(side ?? "The first nodes", 60);
      const forms = network.zones ? "A region, or a number. " : "";
      const isFew = side && Number(fault.groups[0]?.length) < Math.max(config.r, config.w);
      const few = isFew ? " That side is too small for R or W, also with sloppy quorums." : "";
      notes[`faults[${i}].cutOff`] =
        `${forms}${who} cannot reach the others.${few} Clients reach both sides.`;
    }
  });
  return notes;
}

function delayNoteOf({ network: { latency, zones } }: Scenario): string | undefined {
  if (zones === undefined) return delayNote(latency);
  return Object.entries(zones).every(([zone, row]) => zone in row)
    ? "Not used: the matrix gives every delay."
    : "Only within a region. The matrix gives the rest.";
}

/**
 * Estimates the requests a second that the cluster can serve if each node does `stepsPerSecond`. A
 * trace or a script is assumed to be half writes.
 */
function requestsOf({ nodes, config: { n }, workload }: Scenario, stepsPerSecond: number): number {
  const isMix = workload.kind === "mix";
  const { get, update, ...writes } = isMix && !workload.trace
    ? workload.acts
    : { get: 0, update: 1 };
  const written = Object.values(writes).reduce((sum, weight) => sum + weight, update);
  const readBackShare = isMix ? workload.readBack ?? 0 : 0;
  const readBacks = written * readBackShare;
  return requestsPerSecondOf(
    stepsPerSecond,
    { nodes: nodes.length, n },
    {
      puts: written / (written + get + update + readBacks),
      routing: isMix && workload.routing === "primaries" ? "owners" : "any",
    },
  );
}
