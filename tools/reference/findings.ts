/** The table of the codes that `admin status` reports as findings, and that nodes raise as warnings. */
import { gravityOf } from "../../lib/health/findings.ts";
import { CONDITIONS } from "../../lib/health/health.ts";
import { type FindingCode, STEPS } from "../../lib/health/steps.ts";
import { WARNING_CODES, type WarningCode } from "../../lib/health/warnings.ts";
import { markdownTable } from "./markdown_table.ts";

type Code = FindingCode | WarningCode;

const COLUMNS = ["code", "grave", "nodes raise it", "what is wrong"];
const GRAVITY_CELLS = { always: "yes", sometimes: "sometimes", never: "no" };

/**
 * What is wrong, for each code. If `CONDITIONS` has words for a code, the row begins with those
 * words, and the text here only adds to them.
 */
const EXPLANATIONS: Readonly<Record<Code, string>> = {
  "store-gone": "The file was [deleted or replaced](#disks) while the node was running.",
  "claimed": "The member has founded [a second cluster](#a-second-cluster), and the first " +
    "cluster still lists it.",
  "other-cluster": "A member is in contact with a node of [a second cluster](#a-second-cluster).",
  "displaced": "A node of [a second cluster](#a-second-cluster) answers at a member's address.",
  "too-old": "A member runs a release older than the last one, which nodes and commands " +
    "[refuse](upgrading.md).",
  "restoring": "A [restore](recovery.md#restore-all-machines-from-snapshots) begins only when " +
    "all members have started with the same `--restored` name.",
  "ranges-lost": "Some ranges are [lost](#lost-ranges-and-ranges-in-doubt): none of their owners " +
    "has a disk on which they were ever complete.",
  "down": "The recovery guide covers the loss of [one disk](recovery.md#one-disk-is-lost), " +
    "[most machines](recovery.md#most-machines-are-gone) and " +
    "[all machines](recovery.md#all-machines-are-gone).",
  "waiting": "A node has an empty store, and has found no running member of a cluster.",
  "storage-failing": "The disk is [full or failing](#disks).",
  "refused": "The member has the wrong secret or certificate.",
  "withheld": "The member [serves no keys](security-reference.md#a-node-without-the-token) while " +
    "its peers may require a token.",
  "not-ready": "`admin status` reports this code if no other code explains why the member does " +
    "not serve.",
  "unreachable": "The member runs, but calls to its URL fail.",
  "cut-off": "Some members that are running cannot reach each other.",
  "copies-refused": "The member is so far above `--keys-max` that it refuses new keys from its " +
    "peers as well as from clients.",
  "keys-at-limit": "A member has reached `--keys-max`, and refuses new keys from clients.",
  "too-few-members": "The cluster has fewer than N members. The finding is grave if requests " +
    "fail, as they do with fewer than R or W members.",
  "ranges-in-doubt": "Some ranges are [in doubt](#lost-ranges-and-ranges-in-doubt): acknowledged " +
    "writes may be only on disks that are missing.",
  "loss-possible": "Sloppy writes of any key [may be lost](#a-possible-loss), because W disks " +
    "are missing.",
  "recovering":
    "The member's disk is not complete yet, or its peers have yet to confirm that it is.",
  "copying": "A member was removed, and its ranges are still being copied to their new owners.",
  "transfer-stalled": "The transfers of ranges to or from a member make no progress.",
  "certificate-expired": "A member's [certificate](security.md#tls) has expired. The finding is " +
    "grave if `admin` therefore cannot connect to the member.",
  "certificate-not-yet-valid": "A member's [certificate](security.md#tls) is not valid yet. The " +
    "finding is grave if `admin` therefore cannot connect to the member.",
  "restore-apart": "A restore [merged disks](#what-a-restore-merged) that were last in use at " +
    "very different times, so they may not belong to one backup.",
  "restore-name-used": "A member seems to have started on a snapshot, but its `--restored` has " +
    "[a name that was used before](#a-name-that-was-used-before), so no restore took place.",
  "record-lost": "A record was damaged, and no owner had a readable copy. Gets of the record's " +
    "key fail until the key is put, deleted or imported.",
  "record-unreadable": "A record on a member's disk is damaged. If too few owners can read the " +
    "record, [listings](http-api.md#listing-keys) stop at it.",
  "outdated-store": "A member has renamed its store and started with an empty one, because the " +
    "store was [outdated](#disks).",
  "store-set-aside": "A member has renamed its store and started with an empty one, because the " +
    "store was [damaged](#disks), or belonged to a second cluster and held no keys.",
  "clock-differs": "A member's clock is over an hour from those of most others, so " +
    "[reaping waits](guarantees.md#times-under-load).",
  "keys-near-limit": "A member holds at least 90% of the keys that `--keys-max` allows.",
  "repair-overdue": "A member's comparisons with a co-owner are " +
    "[overdue](monitoring.md#overdue-work), so missed writes may stay on fewer than N disks.",
  "scrub-overdue": "A member's scrub is [overdue](monitoring.md#overdue-work), so damage to its " +
    "disk may go unnoticed.",
  "reaping-overdue": "A member's oldest tombstone is [overdue](monitoring.md#overdue-work), so " +
    "deleted keys keep taking room.",
  "lagging":
    "A member lacks at least a tenth of its keys, and at least 20, or other members hold " +
    "that many hints for it.",
  "single-copy": "N is 1 although the cluster has several members, so each key has only one copy.",
  "secret-refused": "A member refuses the secret that `admin` sent, although other members " +
    "accept that secret.",
  "settings-differ": "The members do not all run with the same settings.",
  "many-siblings": "Some keys have many siblings, usually because clients put them without a " +
    "context.",
  "dot-reused": "Some keys have two versions under one dot, because a machine was " +
    "[reverted with its memory](recovery.md#a-virtual-machine-was-reverted).",
  "certificate-expiring": "A member's [certificate](security.md#tls) will expire soon.",
  "reload-failed": "After SIGHUP, a member could not use its files of credentials, and has kept " +
    "the old credentials.",
  "unknown-variable":
    "A member was started with a `DYNAMO_*` variable that it does not know, and " +
    "that has no effect.",
  "unknown": "A member that runs another release has a warning whose code `admin` does not know.",
  "peer-unreachable": "A node cannot call a peer although that peer is alive. `admin status` has " +
    "no finding with this code, and quotes the warning under `refused` or `cut-off`.",
};

/** Returns a row for each code: the findings, the gravest first, and then the other warnings. */
export function findingsTable(): string {
  const codes = new Set([...Object.keys(STEPS) as FindingCode[], ...WARNING_CODES]);
  return markdownTable(COLUMNS, [...codes].map(cellsOf));
}

function cellsOf(code: Code): string[] {
  const conditions: Partial<Record<Code, string>> = CONDITIONS;
  const opening = code in conditions ? `A member ${conditions[code]}. ` : "";
  return [
    `\`${code}\``,
    code in STEPS ? GRAVITY_CELLS[gravityOf(code as FindingCode)] : "–",
    WARNING_CODES.some((raised) => raised === code) ? "yes" : "no",
    opening + EXPLANATIONS[code],
  ];
}
