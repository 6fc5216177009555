/**
 * Proposes changes of a scenario that may make an anomaly go away. Each is only a guess until a
 * replay confirms it.
 */
import type { ClusterConfig } from "../../dynamo/types/config.ts";
import { formatSpan, plural } from "../../text/format.ts";
import type { Scenario } from "../scenario/scenario.ts";
import { type Operation, precedes } from "../workload/history.ts";
import type { ScriptedOperation } from "../workload/workload_plan.ts";
import { type Change, firstHalfOf, placeOf } from "./cause.ts";
import { withRoomFor } from "./room.ts";
import type { Timeline } from "./timeline.ts";

export interface Remedy {
  /** Describes the remedy, in words that complete "the run …". */
  readonly text: string;
  readonly scenario: Scenario;
}

const TIMEOUT_FACTOR = 10;
/**
 * The time that a later writer waits after an earlier write's acknowledgement, so that the other
 * owners can store that write too.
 */
const SPARE_US = 20_000;

/** Proposes repeating the read with each larger R, up to N. */
export function largerReads(timeline: Timeline, read: Operation): Change[] {
  const { r } = read.options;
  const reasons = [`the read waited for only ${plural(r, "answer")}`];
  return Array.from({ length: timeline.scenario.config.n - r }, (_, i) => r + 1 + i)
    .flatMap((r) => {
      const text = `in which the read waits for ${plural(r, "answer")}`;
      return changed(timeline, read, { text, reasons }, { options: { r } });
    });
}

/** Proposes a longer timeout for a request that has timed out. */
export function longerTimeout(timeline: Timeline, operation: Operation): Change[] {
  const { startedAt, endedAt, options } = operation;
  if (endedAt - startedAt < options.timeoutMs * 1_000) return [];
  const timeoutMs = TIMEOUT_FACTOR * options.timeoutMs;
  const text = `in which the request may take ${formatSpan(timeoutMs)}`;
  const reasons = [`its timeout of ${formatSpan(options.timeoutMs)} was too short`];
  return changed(timeline, operation, { text, reasons }, { options: { timeoutMs } });
}

/**
 * Proposes that the later of two writers waits for the earlier write, and reads before it writes.
 */
export function readingFirst(
  timeline: Timeline,
  [earlier, later]: readonly [Operation, Operation],
  writer: string,
): Change[] {
  const after = (Number.isFinite(earlier.endedAt) ? earlier.endedAt : earlier.startedAt) + SPARE_US;
  const first = firstHalfOf(later, timeline);
  const { startedAt } = first;
  const reasons = [
    ...startedAt < after
      ? [`the two ${precedes(earlier, first) ? "were too close" : "overlapped"} in time`]
      : [],
    ...later.act === "update" ? [] : [`${writer} did not read just before writing`],
  ];
  const waiting = { act: "update", atUs: Math.max(startedAt, after) } as const;
  const text = `in which ${writer} writes after the other write, and first reads`;
  const fromAll = {
    text: `${text} from all owners`,
    reasons: [...reasons, `${writer} had not heard from all owners`],
  };
  const options = { r: timeline.scenario.config.n, sloppy: false };
  return [
    ...reasons.length === 0 ? [] : changed(timeline, later, { text, reasons }, waiting),
    ...changed(timeline, later, fromAll, { ...waiting, options }),
  ];
}

/**
 * Proposes a safe value for each of the scenario's settings under which nodes lose writes by
 * design.
 */
export function saferSettings({ scenario }: Timeline): Change[] {
  const { mode, durability } = scenario.config;
  const set = (text: string, reason: string, config: Partial<ClusterConfig>): Change[] => [
    { text, reasons: [reason], apply: (old) => ({ ...old, config: { ...old.config, ...config } }) },
  ];
  const ofMode = mode === "lww"
    ? "nodes keep only the write with the latest timestamp"
    : "plain vector clocks can misjudge which write saw which";
  const ofBuffer = "nodes acknowledge a write before it is on disk";
  return [
    ...mode === "dvv" ? [] : set("with dotted version vectors", ofMode, { mode: "dvv" }),
    ...durability === "commit"
      ? []
      : set("without buffered writes", ofBuffer, { durability: "commit" }),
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

/**
 * Returns a change that sets these fields of one scripted operation, or nothing if the script does
 * not list the operation.
 */
function changed(
  timeline: Timeline,
  operation: Operation,
  words: Omit<Change, "apply">,
  fields: Partial<ScriptedOperation>,
): Change[] {
  const { workload } = timeline.scenario;
  const place = placeOf(operation, timeline);
  if (workload.kind !== "script" || place === -1) return [];
  const old = workload.operations[place] as ScriptedOperation;
  const listed = { ...old, ...fields, options: { ...old.options, ...fields.options } };
  const script = { ...workload, operations: workload.operations.with(place, listed) };
  const apply = (scenario: Scenario) => withRoomFor({ ...scenario, workload: script }, listed);
  return [{ ...words, apply }];
}
