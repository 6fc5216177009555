/** Changes of a scenario that may make an anomaly go away. Each is a guess until a run confirms it. */
import type { ClusterConfig } from "../../dynamo/types/config.ts";
import { plural } from "../../text/format.ts";
import type { Scenario } from "../scenario/scenario.ts";
import type { Operation } from "../workload/history.ts";
import type { ScriptedOperation } from "../workload/workload_plan.ts";
import { placeOf } from "./cause.ts";
import { withRoomFor } from "./room.ts";
import type { Timeline } from "./timeline.ts";

export interface Remedy {
  /** Completes "the run …". */
  readonly text: string;
  readonly scenario: Scenario;
}

/** After a write's acknowledgement, its other replicas still have to store it. */
const SPARE_US = 20_000;

/** The same read with each larger R. */
export function largerReads(timeline: Timeline, read: Operation): Remedy[] {
  const { r } = read.options;
  return Array.from({ length: timeline.scenario.config.n - r }, (_, i) => r + 1 + i)
    .flatMap((r) =>
      changed(
        timeline,
        read,
        `in which the read waits for ${plural(r, "answer")}`,
        (listed) => ({ ...listed, options: { ...listed.options, r } }),
      )
    );
}

/** The later writer waits for the earlier write, and reads before it writes. */
export function readingFirst(
  timeline: Timeline,
  [earlier, later]: readonly [Operation, Operation],
  writer: string,
): Remedy[] {
  const after = (Number.isFinite(earlier.endedAt) ? earlier.endedAt : earlier.startedAt) + SPARE_US;
  const waiting = (listed: ScriptedOperation): ScriptedOperation => ({
    ...listed,
    act: "update",
    atUs: Math.max(listed.atUs, after),
  });
  const lead = `in which ${writer} writes after the other write, and first reads`;
  const options = { r: timeline.scenario.config.n, sloppy: false };
  return [
    ...changed(timeline, later, lead, waiting),
    ...changed(
      timeline,
      later,
      `${lead} from all owners`,
      (listed) => ({ ...waiting(listed), options: { ...listed.options, ...options } }),
    ),
  ];
}

/** The settings under which nodes lose writes by design, each set right. */
export function saferSettings({ scenario }: Timeline): Remedy[] {
  const { mode, durability } = scenario.config;
  const set = (text: string, config: Partial<ClusterConfig>) => [
    { text, scenario: { ...scenario, config: { ...scenario.config, ...config } } },
  ];
  return [
    ...mode === "dvv" ? [] : set("with dotted version vectors", { mode: "dvv" }),
    ...durability === "commit" ? [] : set("without buffered writes", { durability: "commit" }),
  ];
}

export function withStrictQuorums(scenario: Scenario): Scenario {
  const { workload, config } = scenario;
  const strict = <T extends object>(options: T) => ({ ...options, sloppy: false });
  return {
    ...scenario,
    config: strict(config),
    workload: workload.kind === "mix" ? { ...workload, options: workload.options.map(strict) } : {
      ...workload,
      operations: workload.operations.map((each) => ({ ...each, options: strict(each.options) })),
    },
  };
}

/** The scenario with another form of one operation; none if its script does not list that. */
function changed(
  timeline: Timeline,
  operation: Operation,
  text: string,
  change: (listed: ScriptedOperation) => ScriptedOperation,
): Remedy[] {
  const { scenario } = timeline;
  const { workload } = scenario;
  const place = placeOf(operation, timeline);
  if (workload.kind !== "script" || place === -1) return [];
  const listed = change(workload.operations[place] as ScriptedOperation);
  const operations = workload.operations.with(place, listed);
  const edited = { ...scenario, workload: { ...workload, operations } };
  return [{ text, scenario: withRoomFor(edited, listed) }];
}
