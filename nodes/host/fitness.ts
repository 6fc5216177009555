/** Whether a cluster can do what its users expect: keep several copies, and meet its quorums. */
import type { Ring } from "../../lib/dynamo/ring/ring.ts";
import type { ClusterConfig } from "../../lib/dynamo/types/config.ts";
import type { NodeId } from "../../lib/dynamo/types/ids.ts";
import type { Warning } from "../../lib/health/warnings.ts";
import { plural } from "../../lib/text/format.ts";

/** Warns if a cluster of so many members keeps fewer copies than people would assume. */
export function copyWarnings({ n, r, w }: ClusterConfig, members: number): Warning[] {
  if (n === 1 && members > 1) {
    const text =
      `N is 1: each key is on only one of the ${members} members, and is lost with that member's ` +
      "disk";
    return [{ code: "single-copy", text }];
  }
  if (members >= n) return [];
  const failing = members < Math.max(r, w) ? `, and requests need R=${r} and W=${w} of them` : "";
  const text = `N is ${n}, but the cluster has only ${plural(members, "member")}: ` +
    `there are fewer than ${n} copies of each key${failing}`;
  return [{ code: "too-few-members", text }];
}

/** Some of the keys that a warning speaks of. Without `namesKeys`, it names none of them. */
function forExample(keys: Iterable<string>, namesKeys: boolean): string {
  const shown = Iterator.from(keys).take(3).map((key) => `'${key.slice(0, 60)}'`).toArray();
  return namesKeys ? `, for example ${shown.join(", ")}` : "";
}

/** Warns of keys whose damaged records were given up. */
export function lostRecordWarnings(keys: ReadonlySet<string>, namesKeys: boolean): Warning[] {
  if (keys.size === 0) return [];
  const count = plural(keys.size, "damaged record was", "damaged records were");
  const text = `${count} given up${forExample(keys, namesKeys)}. No owner had a readable copy, ` +
    "so gets of such a key can fail";
  return [{ code: "record-lost", text }];
}

/** Warns of keys with many siblings. */
export function siblingWarnings(
  { siblingsWarn }: ClusterConfig,
  crowded: readonly string[],
  namesKeys: boolean,
): Warning[] {
  if (crowded.length === 0) return [];
  const count = plural(crowded.length, "key has", "keys have");
  const text = `${count} ${siblingsWarn} siblings or more${forExample(crowded, namesKeys)}`;
  return [{ code: "many-siblings", text }];
}

/**
 * Why the default quorums cannot be met for some key by the members that are `up`; null if they can.
 * Those that are `refilling` take writes, but count for no read.
 */
export function whyNoQuorum(
  { r, w, pr, pw, sloppy }: ClusterConfig,
  ring: Ring,
  up: ReadonlySet<NodeId>,
  refilling: readonly NodeId[] = [],
): string | null {
  const whyNotUp = whyTooFew(Math.max(r, w), Math.max(pr, pw), sloppy, ring, up);
  if (whyNotUp !== null || refilling.length === 0) return whyNotUp;
  const whyNoRead = whyTooFew(r, pr, sloppy, ring, up.difference(new Set(refilling)));
  return whyNoRead && `${whyNoRead}, as the disks of ${refilling.join(", ")} are being refilled`;
}

function whyTooFew(
  needed: number,
  primaries: number,
  sloppy: boolean,
  ring: Ring,
  up: ReadonlySet<NodeId>,
): string | null {
  const ownersNeeded = Math.max(primaries, sloppy ? 0 : needed);
  for (const range of ring.ranges) {
    const owners = ring.primaries(range);
    const ownersUp = owners.filter((id) => up.has(id)).length;
    // A stand-in takes the place of an owner, so there are never more replicas than owners.
    const replicas = Math.min(owners.length, up.size);
    if (replicas < needed) {
      return `the default quorums need ${needed} replicas: some keys have ${replicas} within reach`;
    }
    if (ownersUp < ownersNeeded) {
      return `the default quorums need ${ownersNeeded} owners: some keys have ${ownersUp} within reach`;
    }
  }
  return null;
}
