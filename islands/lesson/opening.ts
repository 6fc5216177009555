/** The instant that a lesson shows beside its question: the scene is set, but nothing is decided. */
import type { RunView } from "../time_machine/protocol.ts";
import { keysToShow } from "../time_machine/scene.ts";
import type { Lesson } from "./lesson.ts";

/** Trees need many keys, and the one that an owner has missed is usually written last. */
export function picturedKey(picture: Lesson["picture"], run: RunView): string | undefined {
  return picture === "merkle" ? run.replication.versions.at(-1)?.key : keysToShow(run)[0];
}

/**
 * In virtual µs. Unless the lesson names the instant, it is just before the first write of the pictured
 * key is answered. A stop, or a mark other than a fault, may tell the outcome. So the opening does not
 * pass the first one, except in pictures that have nothing to draw without a version.
 */
export function openingOf(
  { picture, opensAtMs }: Lesson,
  run: RunView,
  firstStopUs: number,
): number {
  if (opensAtMs !== null) return Math.round(opensAtMs * 1_000);
  const { marks, operations, replication: { versions } } = run;
  const item = picturedKey(picture, run);
  const first = versions.find(({ key }) => key === item);
  const answeredUs = operations.find(({ id }) => id === first?.write)?.endedAt ?? Infinity;
  const effectUs = marks.find(({ kind }) => kind !== "fault")?.at ?? Infinity;
  // The picture of quorums would call that write unacknowledged.
  const setUs = picture === "quorums" ? answeredUs : answeredUs - 1;
  const atUs = Math.min(setUs, firstStopUs, effectUs - 1);
  return picture === "versions" || picture === "merkle" ? Math.max(atUs, first?.at ?? 0) : atUs;
}
