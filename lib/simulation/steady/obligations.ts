/**
 * Lists what a cluster's background work still has to do, such as a write that an owner lacks. Each
 * such *obligation* must be met within a bound of `lib/health/time_bounds.ts`, which `watch.ts`
 * checks.
 *
 * An obligation is a sentence. Two surveys return the same sentence for as long as the obligation
 * is open, and a sentence names the version that it is about. So new writes of a key neither hide
 * an old obligation nor look like one.
 */
import type { Replica } from "../../dynamo/replica.ts";
import type { ClusterConfig } from "../../dynamo/types/config.ts";
import type { StoredRecord } from "../../dynamo/types/records.ts";
import { sameDot, type Version, versioning } from "../../dynamo/versions/versions.ts";
import { US_PER_MS } from "../../faults/link_rules.ts";
import * as bounds from "../../health/time_bounds.ts";
import { isKeyLost } from "../healing.ts";
import { textOf } from "../record/holding.ts";
import { activeReplicasOf } from "../world/running.ts";
import type { World } from "../world/world.ts";

/** A kind of background work that has a time limit. */
export type Duty = "outage" | "move" | "comparison" | "witnessing" | DiskDuty;
/** The duties whose obligations can be read off the disks. */
type DiskDuty = "repair" | "scrub" | "reaping" | "handoff";

/** The open obligations of one duty, and the time within which each must be met. */
export interface Obligations {
  readonly duty: Duty;
  readonly open: readonly string[];
  readonly withinMs: number;
}

/** Lists the members that are dead or frozen, but that a running member still believes up. */
export function outagesUnnoticed(world: World): Obligations {
  const silent = world.machines.filter(({ isUp, isPaused }) => !isUp || isPaused)
    .map(({ id }) => id);
  const open = activeReplicasOf(world.machines)
    .filter(({ self, diskSuspicion }) => !silent.includes(self) && diskSuspicion === null)
    .flatMap((replica) =>
      silent.filter((id) => replica.membership.isActive(id) && !replica.suspects(id))
        .map((id) => `${replica.self} believes that ${id} is up, although it is dead or frozen`)
    );
  return { duty: "outage", open, withinMs: bounds.detectionMs(world.initialConfig.config) };
}

/** Lists the members that wait for ranges to move, or for their disks to be checked or refilled. */
export function movesUnfinished(world: World): Obligations {
  const open = activeReplicasOf(world.machines).flatMap(({ self, ring, recovery: { status } }) => [
    ...ring.steps.length > 0 ? [`${self} has ranges that must still move`] : [],
    ...status !== "settled" ? [`the disk of ${self} is ${status}`] : [],
  ]);
  const withinMs = open.length === 0 ? 0 : bounds.moveMs(world.initialConfig.config, sizeOf(world));
  return { duty: "move", open, withinMs };
}

/**
 * Lists the obligations of all work that is turned on. Every member must be running, and no range
 * may be moving. This reads every record of every disk.
 */
export function upkeepLeft(world: World): Obligations[] {
  const { knobs, initialConfig: { config } } = world;
  const size = sizeOf(world);
  const found = surveyDisks(world);
  const missed = found.repair.length;
  const repairMs = bounds.repairMs(config, size, knobs, missed);
  const handoffMs = bounds.handoffMs(config, size, knobs, found.handoff.length);
  const withinMs = {
    repair: repairMs,
    comparison: repairMs,
    scrub: bounds.scrubMs(config, size, knobs),
    // A stand-in's copy keeps a tombstone from being reaped. And the age of a tombstone is the
    // difference between two nodes' clocks.
    reaping: bounds.reapingMs(config, size, knobs, missed) + clockSpreadMs(world) +
      (found.handoff.length > 0 ? handoffMs : 0),
    handoff: handoffMs,
    witnessing: bounds.witnessingMs(config, knobs),
  };
  const open = { ...found, comparison: comparisonsDue(world), witnessing: countsUnsaved(world) };
  return dutiesOn(world, config)
    .map((duty) => ({ duty, open: open[duty], withinMs: withinMs[duty] }));
}

/** Returns the duties that the settings turn on, and that the cluster's state does not suspend. */
function dutiesOn(world: World, config: ClusterConfig): Exclude<Duty, "outage" | "move">[] {
  const withoutTrees = ["witnessing", ...config.hintedHandoff ? ["handoff"] as const : []] as const;
  if (config.antiEntropyIntervalMs === 0) return [...withoutTrees];
  // Nothing is reaped while a range is lost or in doubt (hole 3). The checker `honest-health`
  // judges whether the nodes are right to say so.
  const hasLoss = activeReplicasOf(world.machines).some(({ recovery }) =>
    recovery.neverComplete !== undefined || recovery.doubtful !== undefined
  );
  const canReap = config.reapIntervalMs > 0 && !hasLoss && (config.hintedHandoff || !config.sloppy);
  return [
    ...withoutTrees,
    "repair",
    "comparison",
    ...config.scrubIntervalMs > 0 ? ["scrub"] as const : [],
    ...canReap ? ["reaping"] as const : [],
  ];
}

function surveyDisks(world: World): Record<DiskDuty, string[]> {
  const found: Record<DiskDuty, string[]> = { repair: [], scrub: [], reaping: [], handoff: [] };
  const { ring } = world;
  for (const { self } of activeReplicasOf(world.machines)) {
    const { disk } = world.machine(world.indexOf(self));
    for (const key of disk.keys()) {
      const record = disk.peek(key);
      const owners = ring.primariesOfKey(key);
      const isOwner = owners.includes(self);
      // Only a client's read can find a damaged record whose key no disk can tell.
      if (isOwner && disk.isDamaged(key) && !isKeyLost(world, key)) {
        found.scrub.push(`the record of ${key} on ${self} is damaged`);
      }
      if (!record || record.siblings.length === 0) continue;
      const hasValue = record.siblings.some(({ value }) => value !== null);
      if (!isOwner || record.hintFor !== undefined) {
        found.handoff.push(`${self} holds ${nameOf(record)} for other nodes`);
      } else if (!hasValue) found.reaping.push(`${self} has the tombstone ${nameOf(record)}`);
      if (!isOwner) continue;
      for (const owner of owners) {
        if (owner === self) continue;
        for (const { dot } of versionsLackedBy(world, owner, record)) {
          found.repair.push(`the owner ${owner} lacks the write ${textOf(dot)} of ${key}`);
        }
      }
    }
  }
  // A write that one owner lacks is found on each of the other owners.
  return { ...found, repair: [...new Set(found.repair)] };
}

/** Returns the record's versions that the owner neither has nor has replaced. */
function versionsLackedBy(
  world: World,
  owner: string,
  { key, siblings }: StoredRecord,
): readonly Version[] {
  const theirs = world.machine(world.indexOf(owner)).disk.peek(key);
  // A damaged record is the scrub's duty. And an owner without a record needs no tombstone: it may
  // have reaped the tombstone already.
  if (theirs === null) return [];
  if (theirs === undefined) return siblings.filter(({ value }) => value !== null);
  const others = siblings.filter(({ dot }) =>
    !theirs.siblings.some((each) => sameDot(each.dot, dot))
  );
  if (others.length === 0) return [];
  const merged = versioning(world.initialConfig.config.mode).merge(theirs.siblings, siblings);
  return others.filter(({ dot }) => merged.some((each) => sameDot(each.dot, dot)));
}

function nameOf({ key, siblings }: StoredRecord): string {
  return `${siblings.map(({ dot }) => textOf(dot)).join(" ")} of ${key}`;
}

/**
 * Lists, for each member and co-owner, that their next comparison is due. The sentence changes with
 * each comparison that succeeds. Without this duty, one owner's exchanges would hide that another
 * owner's have stopped.
 */
function comparisonsDue(world: World): string[] {
  return activeReplicasOf(world.machines).flatMap((replica) => {
    const { last } = replica.stats().antiEntropy;
    return replica.ring.coOwnersOf(replica.self).map((peer) => {
      const report = last[peer];
      const isGood = report?.completed === true && report.keysFailed === 0;
      const since = isGood ? ` since ${report.startedAt} µs by its clock` : "";
      return `${replica.self} has finished no comparison with ${peer}${since}`;
    });
  });
}

/**
 * Lists the counts of peers' writes that are out of date on the members' disks. After a restart of
 * all nodes, only these counts can expose a backup (rule 3 of the fault budget).
 */
function countsUnsaved(world: World): string[] {
  return activeReplicasOf(world.machines).flatMap(({ self, membership }) =>
    (world.machine(world.indexOf(self)).disk.document?.peers ?? []).flatMap(({ id, writes }) => {
      const present = world.machine(world.indexOf(id)).replica?.life.writes ?? 0;
      return membership.isActive(id) && writes < present
        ? [`the disk of ${self} knows of only ${writes} writes on that of ${id}`]
        : [];
    })
  );
}

/** Returns the largest numbers that any member has. */
function sizeOf(world: World): bounds.NodeSize {
  const members = activeReplicasOf(world.machines);
  const most = (count: (replica: Replica) => number): number => Math.max(0, ...members.map(count));
  return {
    keys: most(({ self }) => world.machine(world.indexOf(self)).disk.size),
    ranges: most(({ self, ring }) => ring.rangesOf(self).length),
    coOwners: most(({ self, ring }) => ring.coOwnersOf(self).length),
    peers: members.length - 1,
  };
}

function clockSpreadMs({ machines }: World): number {
  const offsets = machines.map(({ clockOffsetUs }) => clockOffsetUs);
  return (Math.max(...offsets) - Math.min(...offsets)) / US_PER_MS;
}
