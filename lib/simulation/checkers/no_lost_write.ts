/**
 * Checker: no acknowledged write is lost. At the end, every owner has each acknowledged put of the
 * history, or a write that supersedes it (`causality.ts`).
 *
 * For example, the stand-ins n4 and n5 acknowledge a put, and discard it before any owner has it.
 * Each owner then gives a finding.
 *
 * A put passes if a delete may have removed it, even a delete whose outcome is indeterminate. But
 * such a delete explains a loss only if some disk has stored a tombstone since the put began.
 * Otherwise one unanswered delete without a context would excuse all later losses of its key.
 *
 * If faults destroyed W copies before a repair, the loss is still a finding, which the budget
 * excuses.
 */
import { positionOf } from "../../dynamo/ring/position.ts";
import type { Holding } from "../healing.ts";
import type { DestroyedCopy } from "../record/copy_log.ts";
import { STORED_VALUE, storedKeysOf } from "../scenario/stored_keys.ts";
import type { Operation } from "../workload/history.ts";
import { Deleted } from "./causality.ts";
import { isExact, labelOf, readable, writesIn } from "./checker.ts";
import type { Checker, Evidence, Finding } from "./checker.ts";
import { isRefillOverdue } from "./copies.ts";

export const noLostWrite: Checker = {
  name: "no-lost-write",
  about: "at the end, every owner has each acknowledged write or one that supersedes it",
  asserted: isExact,
  check(evidence) {
    const { history, causality, writes, final, record } = evidence;
    const findings: Finding[] = [];
    let examined = 0;
    // On real processes, and in experiments that keep no record, the nodes are not watched. A
    // tombstone may then have been stored at any time.
    const isWatched = evidence.news.entriesOf("start").length > 0;
    const lastTombstones = new Map(record.tombstoneCommits?.map(({ key, at }) => [key, at]));
    for (const [key, { puts, deletes }] of writes) {
      const deleted = new Deleted(causality, deletes.filter((each) => each.outcome !== "failed"));
      const surelyDeleted = new Deleted(causality, deletes.filter((each) => each.outcome === "ok"));
      const lastTombstoneAt = isWatched ? lastTombstones.get(key) ?? -1 : Infinity;
      const isDeleted = (put: Operation): boolean =>
        surelyDeleted.has(put) || (deleted.has(put) && put.startedAt <= lastTombstoneAt);
      for (const holding of readable(final.get(key))) {
        const held = new Set(writesIn(holding, history));
        const superseded = causality.pastOf(held);
        for (const put of puts) {
          if (put.outcome !== "ok") continue;
          examined++;
          if (held.has(put.id) || superseded.has(put.id) || isDeleted(put)) continue;
          const destroyed = record.copies.excused.get(put.id);
          const message = destroyed !== undefined
            ? describeLoss(put, destroyed, evidence)
            : `${labelOf(put)} was acknowledged by ${put.acks.join(", ")}, but ` +
              `${holding.node} has neither it nor a write that supersedes it`;
          findings.push({ message, key, operations: [put.id, ...held], about: [put.id] });
        }
      }
    }
    const stored = storedKeysOf(evidence.scenario.stored);
    const required = new Set(stored.filter((key) => mustSurvive(key, evidence)));
    const excusedKeys = stored.filter((key) => !required.has(key) && isGone(key, evidence));
    const { w } = evidence.scenario.config;
    return {
      examined: examined + stored.length,
      findings: findings.concat([...required].flatMap((key) => withoutStored(key, evidence))),
      storedLosses: excusedKeys.map((key) => ({
        message: `${key}, stored at the start, is lost, which W=${w} allows`,
        key,
      })),
    };
  },
};

/**
 * True if a key that the scenario stored at the start must survive. Such a key is treated as a put
 * that W owners acknowledged before the run, so it must survive unless W copies were destroyed. The
 * log does not follow its repairs, so all copies destroyed during the run are added up, plus one
 * for each removed node.
 */
function mustSurvive(key: string, { record, news, scenario }: Evidence): boolean {
  const owners = record.registers.ownersDuring(positionOf(key), 0, Infinity);
  const destroyed = (record.unwrittenDestroyed.get(key) ?? 0) + news.removals.length;
  return destroyed < Math.min(scenario.config.w, ...owners.map((list) => list.length));
}

function isStored({ siblings }: Holding): boolean {
  return siblings?.some(({ value }) => value === STORED_VALUE) ?? false;
}

function isGone(key: string, { final }: Evidence): boolean {
  return !final.get(key)?.some(isStored);
}

function withoutStored(key: string, evidence: Evidence): Finding[] {
  return readable(evidence.final.get(key))
    .filter((holding) => !isStored(holding))
    .map(({ node }) => ({ message: `${key} was stored at the start, but ${node} lacks it`, key }));
}

const FATES: Readonly<Record<DestroyedCopy["how"], string>> = {
  wiped: "lost its disk",
  restored: "got an earlier disk",
  damaged: "had the record damaged",
  disowned: "was removed",
};

function describeLoss(
  put: Operation,
  destroyed: readonly DestroyedCopy[],
  evidence: Evidence,
): string {
  const fates = destroyed
    .map(({ node, how, at }) => `${node} ${FATES[how]} at ${Math.round(at / 1_000)} ms`);
  const isOverdue = destroyed.some(({ at }) => isRefillOverdue(put.key, at, evidence));
  const why = isOverdue ? "as a refill was long overdue" : `which W=${put.options.w} allows`;
  return `${labelOf(put)} is lost, ${why}: ${fates.join(", ")}`;
}
