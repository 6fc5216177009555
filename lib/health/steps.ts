/**
 * The next step that each finding advises. Tests carry out these words:
 * `lib/simulation/advice_test.ts`, and `tests/recovery/advice_long_test.ts` for the states that
 * need real processes.
 *
 * The steps are ordered so that following them never leads in a circle:
 *
 * 1. A member that is out of service has a step of its own.
 * 2. Every step that needs such a member says to fix that member first.
 * 3. The step for ranges that are lost or in doubt also waits until all copying has ended. No other
 *    step leads to `accept-loss`.
 */
import { W_MIN } from "../dynamo/recovery/doubts.ts";
import type { NodeId } from "../dynamo/types/ids.ts";
import { listed, wordFor } from "../text/format.ts";
import { areTombstonesMany } from "./backlog_words.ts";
import { lackingIn } from "./health.ts";
import { startsOf } from "./losses.ts";
import { disksAtRisk } from "./removals.ts";
import { UPGRADE_STEP } from "./releases.ts";
import { apartStep, mismatchStep, reuseStep } from "./restores.ts";
import { SAVE_KEYS, sentences, type Situation } from "./situation.ts";
import type { WarningCode } from "./warnings.ts";

/** Returns the next step for a finding about `nodes`, in words. */
type Step = (nodes: readonly NodeId[], situation: Situation) => string;

const JOIN_FLAGS = "--peers (or --join)";

function renew(code: WarningCode): Step {
  return (nodes, situation) =>
    `Replace the certificate${situation.paths(nodes, code)}, and send SIGHUP. If the new one is ` +
    "self-signed or has a new issuer, first add that to --ca on all nodes, and send them SIGHUP.";
}

function fixFirst(nodes: readonly NodeId[]): string {
  return `First fix ${listed(nodes)}: see ` +
    `${wordFor(nodes.length, "its finding", "their findings")}.`;
}

/**
 * Wraps a step that needs all members. While members are out of service, the result says to fix
 * those members first.
 */
function onceAllServe(step: Step): Step {
  return (nodes, situation) =>
    situation.outOfService.length > 0 ? fixFirst(situation.outOfService) : step(nodes, situation);
}

const wait: Step = onceAllServe(() => "Wait, and stop no node until this has ended.");

/** The step for members that are short of room for keys. Tombstones need no memory, but time. */
const makeRoom: Step = (nodes, situation) => {
  const raise = `${oneByOne(nodes)} with a higher --keys-max, and with the memory for it.`;
  const wouldReapingHelp = nodes.some((id) => {
    const { keys = 0, deletedKeys, keysMax } = situation.view.members.get(id) ?? {};
    const deleted = deletedKeys ?? 0;
    return areTombstonesMany(deleted, keys) && keys - deleted < (keysMax ?? Infinity);
  });
  if (!wouldReapingHelp) return `Restart ${raise}`;
  return `${reapSooner(nodes, situation)} If that is not enough, restart ${raise}`;
};

const reapSooner: Step = (nodes, situation) => {
  const others = situation.outOfService.filter((id) => !nodes.includes(id));
  if (others.length > 0) return fixFirst(others);
  if (situation.warnings(["reaping-overdue"]).length > 0) return "First see reaping-overdue.";
  const { reapIntervalMs = 1, tombstoneGraceMs = Infinity } = situation.asker.config;
  const restart = "restart all members, one at a time, with a";
  if (reapIntervalMs === 0) {
    return `To let the tombstones go, ${restart} --reap-interval-ms above 0.`;
  }
  const longer = reapIntervalMs > tombstoneGraceMs ? "--reap-interval-ms" : "--tombstone-grace-ms";
  return `To let the tombstones go sooner, ${restart} shorter ${longer}.`;
};

/** Returns the commands that make all owners equal. */
function repairIn(situation: Situation): string {
  // A repair needs Merkle trees, and nodes without anti-entropy keep none.
  return situation.asker.config.antiEntropyIntervalMs === 0
    ? situation.exportAndImport()
    : situation.admin("repair");
}

/** Wraps the step for overdue work, which an operator's pause of anti-entropy may explain. */
function unlessPaused(step: Step): Step {
  return (nodes, situation) => {
    const paused = nodes.filter((id) => situation.view.members.get(id)?.antiEntropy?.paused);
    return paused.length === 0
      ? step(nodes, situation)
      : `End the pause: send {"pause": false} to POST /anti-entropy of ${listed(paused)}.`;
  };
}

const merge: Step = ([id], situation) =>
  "Ask both clusters for their status, and keep the one with your data. To give up the one at " +
  `the address of ${id}, keep clients away from it, and save its keys with ` +
  `${situation.admin(SAVE_KEYS, id)}. Stop all its nodes, and ` +
  "keep their directories. Start each on the member's own disk or on an empty one, with the " +
  `other cluster's ${JOIN_FLAGS}. Once they are ready, run ` +
  `${situation.admin("import --in FILE", id)} with the saved file. ` +
  "To keep both clusters, give this one other ports.";

const startAgain: Step = (nodes, situation) => {
  const { view: { ranges, members }, asker: { config: { r, w } } } = situation;
  const them = nodes.length === 1 ? "it" : "them";
  const one = nodes.length === 1 ? "it" : "one";
  const isAtRisk = nodes.some((id) => disksAtRisk(situation.view, id)) ||
    ranges.some((range) =>
      range.primaries.some((id) => nodes.includes(id)) &&
      situation.unreliableOwnersOf(range).length >= Math.min(w, W_MIN, range.primaries.length)
    );
  const mayRemove = !isAtRisk && situation.cuts.size === 0 &&
    members.size - nodes.length >= Math.max(r, w);
  return sentences(
    `Start ${listed(nodes)} again, or restart ${them} if stuck.`,
    `If ${one} refuses to start, do what its log says before you touch its disk.`,
    isAtRisk && `Only ${wordFor(nodes.length, "its disk", "their disks")} may have some writes, ` +
        "so discard none.",
    "If a disk is gone for good, start its node on an empty one.",
    mayRemove &&
      `To go on without a node, run ${situation.admin(`remove ${nodes[1] ? "ID" : nodes[0]}`)}.`,
    isAtRisk && 'If machines are gone, see "Most machines are gone" in docs/recovery.md.',
  );
};

const completeRestore: Step = (_, situation) => {
  const nodes = situation.membersIn("restoring");
  const { view: { members }, asker: { config: { r, w } } } = situation;
  const states = nodes.flatMap((id) => members.get(id)?.recovery ?? []);
  // A node with a misspelt name or the wrong disk waits for all other nodes. So the node with
  // the shortest list knows best which members are really missing.
  const [shortest] = states.toSorted((a, b) => a.waitingFor.length - b.waitingFor.length);
  const restoring = shortest?.restoring ?? "";
  const awaited = shortest?.waitingFor ?? [];
  if (awaited.length === 0) return "Wait a moment. If it lasts, all disks are empty, or one fails.";
  const down = awaited.filter((id) => !members.get(id));
  const absent = awaited.filter((id) => members.get(id)?.recovery.restoring !== restoring);
  const mismatch = mismatchStep(restoring, absent.length === 0 ? awaited : [], situation);
  if (mismatch !== "") return mismatch;
  return sentences(
    `To restore all nodes, start ${listed(absent)} with --restored ${restoring}, on the ` +
      "snapshots of this backup.",
    "If a snapshot is gone for good, start its node on an empty disk.",
    down.length === 1 && members.size > Math.max(r, w) &&
      !down.some((id) => disksAtRisk(situation.view, id)) &&
      `To go on without ${down[0]}, run ${situation.admin(`remove ${down[0]}`, nodes[0])}.`,
  ) + `\nIf you did not mean to restore all nodes, restart ${listed(nodes)} without the flag.`;
};

/**
 * Wraps a step so that it gives way to a restore. While any node waits for a restore, the result
 * says to start the other nodes with the restore's name.
 */
function unlessRestoring(step: Step): Step {
  return (nodes, situation) => {
    const isRestoring = situation.membersIn("restoring").length > 0;
    return isRestoring ? completeRestore(nodes, situation) : step(nodes, situation);
  };
}

const RESTORE_AGAIN = "If you have just restored all nodes from snapshots, stop them, put the " +
  "snapshots back, and start each with --restored and a new name. That gives up the writes since.\n";

function lacksSnapshots({ view }: Situation): boolean {
  return [...view.members.values()].some((report) => report?.recovery.lacksSnapshots);
}

/**
 * Wraps the step for missing disks. If the disks look like a restore that lacked its flag or some
 * of its snapshots, the result first advises restoring again.
 */
function withRestoreAdvice(step: Step): Step {
  return (nodes, situation) => {
    const { losses: { missing }, view: { members } } = situation;
    const older = new Set([
      ...missing.filter(({ id, dataId }) => members.get(id)?.dataId === dataId).map(({ id }) => id),
      ...situation.warnings(["outdated-store"]).map(([id]) => id),
    ]);
    return (older.size > 1 || lacksSnapshots(situation) ? RESTORE_AGAIN : "") +
      step(nodes, situation);
  };
}

/**
 * Returns the members that should be started on their earlier disks. A survivor that took over a
 * removed node's ranges is not listed, because it has no earlier disk with those ranges. Nor is a
 * member that has set its earlier disk aside as outdated, because it cannot start on that disk.
 */
function awaitedMembers(situation: Situation): string[] {
  const { view: { ranges, members }, losses: { lost, missing } } = situation;
  const lacks = lackingIn(members);
  // With N=1, and for ranges that a release up to 0.3.0 has lost, nodes name no missing disks. The
  // owners of the lost ranges are used instead.
  const named = missing.length > 0
    ? missing.filter(({ id, dataId, removed }) => !removed && members.get(id)?.dataId !== dataId)
    : lost.waitingFor.filter((id) =>
      ranges.every(({ start, primaries }) => !primaries.includes(id) || lacks(id, start))
    ).map((id) => ({ id }));
  const refusing = situation.warnings(["outdated-store"]).map(([id]) => id);
  return [...new Set(named.map(({ id }) => id))].filter((id) => !refusing.includes(id));
}

/** Returns the commands that merge each outdated store of these members. */
function mergeOutdated(nodes: readonly NodeId[], situation: Situation, choice: string): string {
  return nodes.flatMap((id) => {
    const paths = situation.filesOf(id, "outdated-store");
    return (paths.length > 0 ? paths : [undefined]).map((path) => {
      const where = path ? `on ${id}` : `(FILE is the file that the warning of ${id} names)`;
      return `${situation.exportAndImport(path ?? "FILE", choice)} ${where}`;
    });
  }).join(", then ");
}

/**
 * The step for every loss and possible loss. Nothing is reaped while disks are missing, so all
 * keys of a missing disk can be imported safely. Older data could bring deleted keys back, so it is
 * imported with `--only-lost`.
 */
const bringDisksBack: Step = onceAllServe((_, situation) => {
  const copying = situation.membersIn("recovering");
  if (
    copying.length > 0 ||
    situation.view.ranges.some(({ primaries }) => hasRemovedOwner(primaries, situation))
  ) {
    return "Wait until the copying has ended, and run status again.";
  }
  const isLate = lacksSnapshots(situation);
  const awaited = isLate ? [] : awaitedMembers(situation);
  const merging = `${situation.exportAndImport("FILE")} (FILE is the store in it)`;
  const outdated = [...new Set(situation.warnings(["outdated-store"]).map(([id]) => id))];
  // An outdated store is older than the disk that a doubt waits for. It is better than nothing only
  // for a lost range.
  const outdatedStep = situation.losses.lost.starts.length === 0
    ? "leave it out"
    : `run ${mergeOutdated(outdated, situation, "--only-lost")}`;
  const rest = sentences(
    isLate && "Start no node on a snapshot that the restore lacked. If one has set it aside as " +
        `outdated${situation.paths(outdated, "outdated-store")}, merge that file.`,
    outdated.length > 0 && !isLate && `An outdated file is no such disk: ${outdatedStep}.`,
    startsOf(situation.losses).length > 0 &&
      "Import your last export too, if you have not, with " +
        `${situation.admin("import --only-lost --in FILE")}. ` +
        "In lost ranges, older data can bring back keys that were deleted since.",
  ) +
    `\nLast, ${situation.admin("accept-loss")} ` +
    "gives up for good the writes that are still missing.";
  if (awaited.length === 0) {
    return `Merge each missing disk that you can read, with ${merging}. ${rest}`;
  }
  return `If you have the earlier disk of ${listed(awaited).replace(" and ", " or ")}, and its ` +
    "node has not refused it: stop that one node, move the directory of its present store" +
    `${situation.paths(awaited)} aside, and start it on the earlier disk. ` +
    "Merge the directory that you moved, which has the writes since, with " +
    `${merging}. Then run status again.\nOtherwise merge each missing disk that you can read in ` +
    `the same way. ${rest}`;
});

/**
 * True if one of a range's owners was removed from the cluster, and the range has no new owner yet.
 */
export function hasRemovedOwner(primaries: readonly NodeId[], { view }: Situation): boolean {
  return primaries.some((id) => !view.members.has(id));
}

function oneByOne(nodes: readonly NodeId[]): string {
  return `${listed(nodes)}${nodes.length > 1 ? ", one at a time," : ""}`;
}

/**
 * Returns the step for damaged records. The last resort is to discard the disk: if a record's key
 * is unreadable too, and no other owner has a copy, nothing can overwrite that record.
 */
function repairRecords(nodes: readonly NodeId[], situation: Situation): string {
  const discard = Math.min(situation.asker.config.n, situation.view.members.size) > 1
    ? `start ${oneByOne(nodes)} on an empty directory. Wait for "Healthy" after each start, and ` +
      "keep the old directory"
    : `run ${situation.admin(SAVE_KEYS)}, and import the saved file into ` +
      "a new cluster. Keep the old directories";
  const repair = situation.asker.hasRepaired
    ? "If the warning stays, no other owner has a copy."
    : `Run ${situation.admin("repair")}: other owners that have a copy then replace the record.\n` +
      "If the warning stays, none has a copy.";
  return `${repair} Run ${situation.admin("import --in FILE")} with your last ` +
    "export, which lacks the key's later changes. If the warning names the key, add --key: an " +
    "old export brings other keys back that were deleted since.\n" +
    `If it still stays, the key is lost. To be rid of its record, ${discard}.`;
}

/**
 * The next step for each code of a finding. The order of the codes is the order of their gravity.
 */
export const STEPS = {
  "store-gone": (nodes, situation) =>
    `If the file${situation.paths(nodes)} was only renamed, rename it back. Otherwise stop no ` +
    "node, as that ends the data, until " +
    `${situation.admin(SAVE_KEYS)} has saved the keys, and you ` +
    `have a copy of the secret. Then start ${oneByOne(nodes)} on an empty directory. Once ` +
    `all members are ready, run ${situation.admin("import --in FILE")} with the saved file, and ` +
    "status again.",
  "claimed": merge,
  "other-cluster": merge,
  "displaced": merge,
  "too-old": () => `To go on, ${UPGRADE_STEP}. Replace no disk, and remove no node.`,
  "restoring": completeRestore,
  "ranges-lost": withRestoreAdvice(bringDisksBack),
  "down": unlessRestoring(startAgain),
  "waiting": unlessRestoring((nodes) =>
    `If a volume of ${listed(nodes)} is missing, stop the node, and mount the volume. A node ` +
    "whose disk is gone is refilled once it reaches a member: its log says whom it waits for."
  ),
  "storage-failing": (nodes, situation) =>
    `Make room on the disk of ${listed(nodes)}, or repair it, and delete nothing in the ` +
    `directory of its store${situation.paths(nodes)}. It goes on by itself.`,
  "refused": (nodes) =>
    `Restart ${listed(nodes)} with the secret and the certificates of the other members.`,
  "withheld": (nodes) =>
    `Restart ${listed(nodes)} with --kv-token-file or DYNAMO_KV_TOKEN. With --no-kv-token it ` +
    "serves every client instead.",
  "not-ready": (nodes, situation) => {
    const others = situation.outOfService.filter((id) =>
      !situation.membersIn("not-ready").includes(id)
    );
    return others.length > 0
      ? fixFirst(others)
      : `Wait a moment. If it lasts, do what the log of ${listed(nodes)} says before you touch ` +
        "the disk.";
  },
  "unreachable": (nodes) =>
    `Correct the URL of ${listed(nodes)} (its entry in --peers, or --url), its --host, its ` +
    "certificate or the firewall.",
  "cut-off": () =>
    "Fix the network between them, or the URL, secret or certificate that their logs name. " +
    "Replace no disk, and remove no node.",
  "copies-refused": makeRoom,
  "keys-at-limit": makeRoom,
  "too-few-members": () =>
    `Start more nodes, each with a new --id, its own --url and the cluster's ${JOIN_FLAGS}.`,
  "ranges-in-doubt": withRestoreAdvice(bringDisksBack),
  "loss-possible": withRestoreAdvice(bringDisksBack),
  "recovering": unlessRestoring(wait),
  "copying": onceAllServe((_, situation) =>
    `Wait for ${situation.admin("transfers --watch")} to end.`
  ),
  "transfer-stalled": onceAllServe((nodes) =>
    `Read the logs of ${listed(nodes)} and of the other owners, which name what fails.`
  ),
  "certificate-expired": (nodes, situation) =>
    `Check the machine's clock. ${renew("certificate-expired")(nodes, situation)}`,
  "certificate-not-yet-valid": (nodes, situation) =>
    "Correct the machine's clock, or else send SIGHUP with a certificate that has begun" +
    `${situation.paths(nodes, "certificate-not-yet-valid")}.`,
  "restore-apart": apartStep,
  "restore-name-used": reuseStep,
  "record-lost": (_, situation) =>
    `Put or delete those keys, or run ${situation.admin("import --key KEY --in FILE")} with ` +
    "your last export, which lacks their later changes. The warning and the log name the keys.",
  "record-unreadable": onceAllServe(repairRecords),
  "outdated-store": (nodes, situation) =>
    (situation.losses.lost.starts.length > 0
      ? "First fill the lost ranges: see their finding."
      : `Only if keys are missing, run ${mergeOutdated(nodes, situation, "--key KEY")}. Without ` +
        "--key or --prefix, the import also brings back the keys that were deleted since.") +
    `\nMove the file${situation.paths(nodes, "outdated-store")} elsewhere, with its -wal file ` +
    "if it has one, and keep it: it may hold the only copy of some writes.",
  "store-set-aside": (nodes, situation) =>
    `Once the cluster is healthy, delete that file${situation.paths(nodes, "store-set-aside")}, ` +
    "or move it elsewhere.",
  "clock-differs": (nodes) =>
    `Check the clock of ${listed(nodes)}. A node reads its machine's clock at its start, so ` +
    "correct the clock and then restart the node. Reaping goes on one grace time later.",
  "keys-near-limit": (nodes, situation) =>
    `${makeRoom(nodes, situation)} More nodes help too, and so do deletes once they are reaped.`,
  "repair-overdue": unlessPaused(
    onceAllServe((_, situation) =>
      `Remove the cause that the warnings name, and run ${situation.admin("repair")}. If no ` +
      "member knows a cause, look at the disks and the network, and for too much load."
    ),
  ),
  "scrub-overdue": unlessPaused((nodes) =>
    `Look at the disk of ${listed(nodes)}, or lower the load.`
  ),
  "reaping-overdue": onceAllServe((_, situation) =>
    "Remove the cause that the warnings name, or wait if it has ended. If owners differ, run " +
    `${repairIn(situation)}. If no member knows a cause, look at their disks, and check ` +
    "that all have the same --tombstone-grace-ms and --reap-interval-ms."
  ),
  "lagging": onceAllServe((_, situation) =>
    sentences(
      `Run ${repairIn(situation)}.`,
      situation.asker.config.antiEntropyIntervalMs !== 0 &&
        "If it falls behind again, look at its disk and its network.",
    )
  ),
  "single-copy": (_, situation) =>
    `N cannot change. For more copies, run ${situation.admin("export --out ./")}, and ` +
    "import the saved file into a new cluster.",
  "secret-refused": (nodes) =>
    `Give ${listed(nodes)} the secret of the other members, and send SIGHUP.`,
  "settings-differ": () => "Restart the nodes that differ, one at a time, with equal flags.",
  "many-siblings": () =>
    "Let clients read such a key, merge its values, and put the result with the read's context.",
  "dot-reused": () =>
    "Read each such key, merge its values, and put the result with the read's context. Then see " +
    '"A virtual machine was reverted" in docs/recovery.md.',
  "certificate-expiring": renew("certificate-expiring"),
  "reload-failed": () => "Correct the files before any restart, and send SIGHUP again.",
  "unknown-variable": (nodes) => `Restart ${oneByOne(nodes)} with the right name, or without it.`,
  "unknown": () => "Do what the warning says: it comes from another release.",
} as const satisfies Record<string, Step>;

export type FindingCode = keyof typeof STEPS;
