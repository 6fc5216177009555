/**
 * Checks whether a cluster can do what its users expect: keep several copies, and meet its quorums.
 */
import type { Ring } from "../../lib/dynamo/ring/ring.ts";
import type { ClusterConfig } from "../../lib/dynamo/types/config.ts";
import type { NodeId } from "../../lib/dynamo/types/ids.ts";
import type { Warning } from "../../lib/health/warnings.ts";
import { plural } from "../../lib/text/format.ts";

/**
 * Returns a warning if a cluster with this many members keeps only one copy of each key, or fewer
 * than N.
 */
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

/** Returns ", for example …" with up to three of the keys, or "" unless `namesKeys` is true. */
function forExample(keys: Iterable<string>, namesKeys: boolean): string {
  const shown = Iterator.from(keys).take(3).map((key) => `'${key.slice(0, 60)}'`).toArray();
  return namesKeys ? `, for example ${shown.join(", ")}` : "";
}

/**
 * Returns a warning about the keys whose damaged records could not be repaired, if there are any.
 */
export function lostRecordWarnings(keys: ReadonlySet<string>, namesKeys: boolean): Warning[] {
  if (keys.size === 0) return [];
  const count = plural(keys.size, "damaged record was", "damaged records were");
  const text = `${count} given up${forExample(keys, namesKeys)}. No owner had a readable copy, ` +
    "so gets of such a key can fail";
  return [{ code: "record-lost", text }];
}

/** Returns a warning about the keys that have many siblings, if there are any. */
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

export function twinWarnings(keys: readonly string[], namesKeys: boolean): Warning[] {
  if (keys.length === 0) return [];
  const count = plural(keys.length, "key has", "keys have");
  const text = `${count} two versions under one dot${forExample(keys, namesKeys)}. A machine was ` +
    "probably put back to a snapshot with its memory";
  return [{ code: "dot-reused", text }];
}

/**
 * Returns the reason why the members that are `up` cannot meet the default quorums for some key, or
 * null if they can for all keys. Members that are `refilling` take writes, but their disks are not
 * trusted for reads.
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
