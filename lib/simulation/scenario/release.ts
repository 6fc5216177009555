/**
 * A run repeats exactly only within one release, because a change of the protocol changes its trace.
 * So a saved run names its release, and a replay under another one says so.
 */
import packageJson from "../../../package.json" with { type: "json" };

export const RELEASE: string = packageJson.version;

/**
 * The fields that releases up to 0.2.0 always saved, without a `release` field. A file written by
 * hand rarely has them all.
 */
const ALWAYS_SAVED =
  "format version name seed nodes spares config network disk workload durationMs convergeWithinMs faults"
    .split(" ");

/**
 * Returns a warning for the user who replays a valid scenario file that another release saved.
 * Returns null if this release saved the file, or if it was written by hand.
 */
export function releaseNote(file: unknown): string | null {
  const fields = file as Readonly<Record<string, unknown>>;
  const release = fields["release"] ?? null;
  if (release === RELEASE) return null;
  if (release === null && !ALWAYS_SAVED.every((name) => name in fields)) return null;
  const saver = release === null ? "an earlier release" : `release ${release}`;
  return `This run was saved by ${saver}, and this is ${RELEASE}, so its trace may differ.`;
}
