/** Says in words which requests fail and which work (`cost.ts`), for the findings. */
import type { NodeId } from "../dynamo/types/ids.ts";
import { formatShare, listed } from "../text/format.ts";
import { type Cost, costOf, QUORUM_SETTINGS, type Quorums } from "./cost.ts";
import { conditionOf, type RangeView, shareOf } from "./health.ts";
import { sentences, type Situation } from "./situation.ts";

export function failures(
  gets: readonly RangeView[],
  puts: readonly RangeView[],
  verb: string,
): string {
  const unread = formatShare(shareOf(gets));
  const unwritten = formatShare(shareOf(puts));
  if (gets.length === 0) {
    return puts.length > 0 ? `${unwritten} of the keys ${verb} be written` : "";
  }
  const also = unread === unwritten ? " or written" : `, and ${unwritten} ${verb} be written`;
  return `${unread} of the keys ${verb} be read${puts.length > 0 ? also : ""}`;
}

/**
 * Returns the sentences that say which requests still work. They claim that gets or puts work only
 * if `isAlone`, which means that no finding of another kind makes requests fail.
 */
export function whatWorks(cost: Cost, isAlone: boolean, situation: Situation): string {
  const { unreadable, unwritable, unsure } = cost;
  const { r } = situation.asker.config;
  const getsWork = isAlone && unreadable.length === 0;
  const putsWork = isAlone && unwritable.length === 0;
  const worse = getsWork || putsWork ? worseCoordinators(cost, situation) : [];
  const gets = situation.membersIn("copies-refused").length > 0 ? "Gets of stored keys" : "Gets";
  return sentences(
    getsWork && putsWork && `${gets} and puts work.`,
    getsWork && !putsWork && `${gets} work.`,
    !getsWork && putsWork && "Puts work.",
    worse.length > 0 && `But requests that clients send to ${listed(worse)} can fail.`,
    unsure.length > 0 &&
      `For ${unreadable.length > 0 ? "another " : ""}${formatShare(shareOf(unsure))} of the ` +
        `keys, fewer than R=${r} owners answer, so a get may miss the latest write.`,
  );
}

/**
 * Returns the members through which more requests fail than the cost `usual` says. Such a member
 * still answers clients, but its peers refuse it, or it has higher quorums than the others.
 */
function worseCoordinators(usual: Cost, { view, asker }: Situation): NodeId[] {
  const failing = ({ unreadable, unwritable }: Cost): number =>
    unreadable.length + unwritable.length;
  const costsMore = (own: Quorums): boolean =>
    QUORUM_SETTINGS.some((name) => own[name] !== asker.config[name]) &&
    failing(costOf(view, own)) > failing(usual);
  return [...view.members]
    .filter(([, report]) =>
      conditionOf(report) === "refused" || costsMore(report?.config ?? asker.config)
    )
    .map(([id]) => id);
}
