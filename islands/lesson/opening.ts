/**
 * Chooses the time in the run that a lesson shows beside its question: after the setup, but before
 * the outcome.
 */
import type { RunView } from "../time_machine/protocol.ts";
import { keysToShow } from "../time_machine/scene.ts";
import type { Lesson } from "./lesson.ts";

/**
 * Returns the key that the picture shows. For Merkle trees that is the key written last, because
 * such a run has many keys, and the one that an owner misses usually comes last.
 */
export function picturedKey(picture: Lesson["picture"], run: RunView): string | undefined {
  return picture === "merkle" ? run.replication.versions.at(-1)?.key : keysToShow(run)[0];
}

/**
 * Returns the time to show beside the question, in virtual µs. If the lesson does not set it, it is
 * the earliest of these, because a later time could reveal the outcome:
 *
 * - just before the first write of the pictured key is answered;
 * - the first stop;
 * - just before the first mark other than a fault.
 *
 * The pictures of versions and of Merkle trees are empty without a version, so they never open
 * before the key's first version exists.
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
  // The picture of quorums includes the answer, or it would describe the write as unacknowledged.
  const setUs = picture === "quorums" ? answeredUs : answeredUs - 1;
  const atUs = Math.min(setUs, firstStopUs, effectUs - 1);
  return picture === "versions" || picture === "merkle" ? Math.max(atUs, first?.at ?? 0) : atUs;
}
