/**
 * Builds the marks for what nodes do about missed writes: hints, read repair, Merkle trees and
 * recovery.
 */
import type { Observation } from "../../dynamo/types/observations.ts";
import { plural } from "../../text/format.ts";
import type { RecordedNote } from "./recorder.ts";

/**
 * Returns, in words, the value that a node holds as a hint for a key at the time `at`; null if that
 * is not known.
 */
type Held = (node: string, key: string, at: number) => string | null;

interface RepairMark {
  readonly at: number;
  readonly kind: "hint" | "handoff" | "repair";
  readonly text: string;
  readonly node: string;
  readonly operations: readonly number[];
  readonly key?: string;
}

export function repairMarkOf(note: RecordedNote, held: Held): RepairMark[] {
  if (!("observation" in note)) return [];
  const { at, node, observation } = note;
  const text = textOf(node, observation, (key) => {
    const value = held(node, key, at);
    return value === null ? key : `${key} (${value})`;
  });
  if (text === null) return [];
  let kind: RepairMark["kind"] = "repair";
  if (observation.type === "hint-stored") kind = "hint";
  else if (observation.type === "hint-delivered") kind = "handoff";
  const key = "key" in observation ? { key: observation.key } : {};
  return [{ at, kind, text, node, operations: [], ...key }];
}

function textOf(
  node: string,
  observation: Observation,
  withValue: (key: string) => string,
): string | null {
  switch (observation.type) {
    case "hint-stored":
      return `${node} keeps ${withValue(observation.key)} as a hint for ${observation.for}`;
    case "hint-delivered": {
      const { key, to } = observation;
      const meant = to === observation.for ? "" : `, as ${observation.for} stayed away`;
      return `${node} has delivered its hint of ${withValue(key)} to ${to}${meant}`;
    }
    case "read-repair":
      return observation.to === node
        ? `Read repair: ${node} updates its own copy of ${observation.key}`
        : `Read repair: ${node} updates the copy of ${observation.key} on ${observation.to}`;
    case "anti-entropy": {
      const { peer, ranges, rangesDiffering, keysRepaired } = observation;
      if (keysRepaired === 0) return null;
      return `${node} compared Merkle trees with ${peer}: ${rangesDiffering} of ` +
        `${plural(ranges, "range")} differed, ${plural(keysRepaired, "key")} repaired`;
    }
    case "dot-reused":
      return `${node} keeps two versions of ${observation.key} that have the same dot`;
    case "reverted":
      return `${node} finds that it was put back to a snapshot with its memory, and starts again`;
    case "recovering":
      return `${node} finds that its disk lacks data, and copies it from the other owners`;
    case "caught-up":
      return `${node} has finished refilling its disk`;
    default:
      return null;
  }
}
