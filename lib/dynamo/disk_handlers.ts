/**
 * Routes the outcome of a disk access to its *user*, the part of the replica that asked for it.
 * `Outbox` finds the user from the access's id, and `HANDLERS` says what each user does with each
 * kind of outcome.
 */
import type { Afterwards } from "./membership/registry.ts";
import type { DiskUser } from "./outbox.ts";
import type { Parts } from "./parts.ts";
import { positionOf } from "./ring/position.ts";
import type { StorageCompletions } from "./storage_completions.ts";
import type { Event } from "./types/events.ts";

type Success = "loaded" | "stored" | "scanned" | "hints-scanned";
type Outcome = Success | "storage-failed";
type Handle<Kind extends Outcome> = (
  parts: Parts,
  event: Event & { kind: Kind },
  completions: StorageCompletions,
) => void;

/** One component's handlers for the outcomes of its disk accesses. Failure must be handled. */
type DiskHandler =
  & { readonly [Kind in Success]?: Handle<Kind> }
  & { readonly "storage-failed": Handle<"storage-failed"> };

const HANDLERS: Readonly<Record<DiskUser, DiskHandler>> = {
  "records": {
    "loaded": ({ node }, { id, record, full }, completions) =>
      // A full disk may have refused a write that other nodes then acknowledged. A node without
      // peers has no such writes, so it may report a key as absent even if its disk is full.
      completions.handle(
        node.records.onLoaded(id, record, node.out, node.peers.length > 0 ? full : undefined),
      ),
    "stored": ({ node }, { id, writes = 0 }, completions) => {
      // Only the store of a record updates the count of writes that gossip reports. Peers save that
      // count with their membership. If such a save raised their own reported counts, the nodes
      // would keep each other saving for ever.
      node.writes = Math.max(node.writes, writes);
      completions.handle(node.records.onStored(id, node.out));
    },
    "storage-failed": ({ node }, { id, reason, unreadable = false, full }, completions) =>
      completions.handle(node.records.onFailed(id, reason, unreadable, node.out, full)),
  },
  "registry": {
    "stored": (parts) => {
      for (const action of parts.node.registry.onSaved()) carryOut(parts, action);
      parts.recoveryDriver.onMembershipSaved();
    },
    "storage-failed": ({ node, acts }) => {
      node.registry.onSaveFailed();
      // Start the membership's timer, or an otherwise idle node would never retry the failed save.
      acts.wake();
    },
  },
  "disk-state": {
    "stored": ({ recoveryDriver }) => recoveryDriver.onSaved(),
    "storage-failed": ({ recoveryDriver }) => recoveryDriver.onSaveFailed(),
  },
  "handoff": {
    "hints-scanned": ({ handoff }, { id, places }) => handoff.runs.onScanned(id, places),
    "storage-failed": ({ handoff }, { id }) => handoff.runs.onScanFailed(id),
  },
  "trees": {
    "scanned": afterDamageCheck(({ node }, page) => {
      const { id, records, next } = page;
      if (node.trees.isBuiltBy(id)) node.census.onScanned("trees", page);
      const heard = node.records.asHeard(node.tombstones.visible(records));
      node.trees.onScanned(id, heard, next, node.out);
    }),
    "storage-failed": ({ node }, { id }) => node.trees.onScanFailed(id),
  },
  "census": {
    "scanned": ({ node }, page) => node.census.onScanned(page.id, page),
    "storage-failed": ({ node }, { id }) => node.census.onScanFailed(id),
  },
  "anti-entropy": {
    "scanned": afterDamageCheck(({ node, antiEntropy }, { id, records, next }) =>
      antiEntropy.onScanned(id, node.tombstones.visible(records), next)
    ),
    "storage-failed": ({ antiEntropy }, { id }) => antiEntropy.onScanFailed(id),
  },
  "reaping": {
    "scanned": afterDamageCheck(({ reaping }, { id, records, next }) =>
      reaping.onScanned(id, records, next)
    ),
    "storage-failed": ({ reaping }, { id }) => reaping.onScanFailed(id),
  },
  "range-receiver": {
    "scanned": afterDamageCheck(({ node, rangeReceiver }, { id, records, next }, damage) => {
      if (node.out.guard("key-unknown", !damage.areKeysKnown)) rangeReceiver.listings.refuse(id);
      rangeReceiver.onScanned(id, records, damage.keys, next);
    }),
    "storage-failed": ({ rangeReceiver }, { id }) => rangeReceiver.onScanFailed(id),
  },
  "orphaned-replicas": {
    "scanned": afterDamageCheck(({ orphanedReplicas }, { id, records, next }) =>
      orphanedReplicas.onScanned(id, records, next)
    ),
    "storage-failed": ({ orphanedReplicas }, { id }) => orphanedReplicas.onScanFailed(id),
  },
  "lost-keys": {
    "scanned": ({ lostKeys }, page) => lostKeys.onScanned(page),
    "storage-failed": ({ lostKeys }, { id }) => lostKeys.onScanFailed(id),
  },
  "listing": {
    "scanned": afterDamageCheck(({ damagedRecords, listings }, page, damage) => {
      // A client is listing keys, so repair the damaged records now instead of in the background.
      for (const key of damage.keys) damagedRecords.recoverAfterPause(key);
      listings.scans.onScanned(page);
    }),
    "storage-failed": ({ listings }, { id, reason }) => listings.scans.onScanFailed(id, reason),
  },
  "disk-age": {
    "scanned": ({ recoveryDriver }, page) => recoveryDriver.age.onScanned(page),
    "storage-failed": ({ recoveryDriver }, { id }) => recoveryDriver.age.onScanFailed(id),
  },
};

export function onDiskEvent(
  parts: Parts,
  event: Event & { kind: Outcome },
  completions: StorageCompletions,
): void {
  const user = parts.node.out.takeDiskUser(event.id);
  const handle = HANDLERS[user][event.kind] as Handle<Outcome> | undefined;
  // A disk event with an unknown id goes to the user "records", which has no handler for scans. So
  // the result of an unknown scan is ignored.
  handle?.(parts, event, completions);
}

/** The records in a scanned page that could not be read. */
interface Damage {
  readonly keys: readonly string[];
  /** False if the scan met damaged records whose unreadable keys must still be asked of peers. */
  readonly areKeysKnown: boolean;
}

/**
 * Wraps the handler of a scan with the treatment of damaged records. The wrapper rewrites each
 * damaged record that is still cached, notes the others for repair if this node owns their keys,
 * and tells the Merkle trees.
 */
function afterDamageCheck(
  handle: (parts: Parts, page: Event & { kind: "scanned" }, damage: Damage) => void,
): Handle<"scanned"> {
  return (parts, page) => {
    const { cached = [], keyless = [] } = page;
    const { records, trees, out } = parts.node;
    const lookedUp = parts.lostKeys.keysAt(keyless);
    const keys = [...page.damaged ?? [], ...lookedUp ?? []];
    for (const key of cached) records.change(key, { kind: "rewrite" }, out);
    for (const key of keys) parts.damagedRecords.noteDamaged(key);
    for (const key of [...cached, ...keys]) trees.onUnreadable(positionOf(key));
    for (const position of keyless) trees.onUnreadable(position);
    handle(parts, page, { keys, areKeysKnown: lookedUp !== null });
  };
}

/** Carries out an action that has waited for the membership to become durable. */
function carryOut(parts: Parts, action: Afterwards): void {
  const { node, gossipDriver } = parts;
  switch (action.kind) {
    case "respond":
      return node.out.respond(action.request, action.reply);
    case "spread":
      return node.registry.spread(action.state, action.to);
    case "gossip":
      return gossipDriver.compareWith(action.to);
    case "filled":
      return parts.rangeReceiver.onFilled(action.transfer);
    case "fenced":
      return parts.rangeSender.onFenced(action.mark);
    case "disk-state":
      return parts.recoveryDriver.disk.onDocumentSaved();
    case "reboot":
      return node.out.emit({ type: "reverted", reason: node.recovery.suspicion ?? "" });
    case "reconcile":
      return gossipDriver.tellDifference(action);
  }
}
