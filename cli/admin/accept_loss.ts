/** `admin accept-loss`: show what is lost, ask, and give the missing data up on each owner. */
import { setTimeout as sleep } from "node:timers/promises";
import { ClusterError } from "../../cluster/client/cluster_error.ts";
import { acceptOnOwners, survey } from "../../cluster/client/loss.ts";
import type { Loss } from "../../lib/dynamo/health.ts";
import type { Position } from "../../lib/dynamo/ring/position.ts";
import { extentOf } from "../../nodes/host/loss.ts";
import type { Access } from "./access.ts";
import { type ChangeFlags, confirm } from "./changes.ts";
import { lossFields } from "./loss.ts";
import { findAgain, type Members } from "../../cluster/client/members.ts";
import { print, report } from "./output.ts";

const POLL_MS = 200;
/** The command gives up after so long without progress. */
const STALL_MS = 15_000;

export async function acceptLoss(
  access: Access,
  { yes = false, dryRun = false }: ChangeFlags,
): Promise<number> {
  const { cluster, loss } = await survey(access, await access.members());
  const warnings = cluster.unreached.map(({ id }) =>
    `${id} does not answer, so its disk is not known: start it, or remove it if it is gone for good`
  );
  const warned = warnings.map((warning) => `Warning: ${warning}`);
  const finish = (committed: boolean, ...lines: string[]): number => {
    report(access.isJson, { ...lossFields(loss), warnings, committed }, lines);
    return 0;
  };
  if (loss.starts.length === 0) return finish(false, ...warned, "No range is known to be lost.");
  const lines = [...describe(loss), ...warned];
  if (!access.isJson) print(...lines);
  if (dryRun) return finish(false, "Dry run: nothing has changed.");
  if (!yes) await confirm(access.isJson ? lines : []);
  await acceptAll(access, cluster, new Set(loss.starts));
  return finish(true, "Committed. No range is lost. `import` restores keys from an export.");
}

function describe({ starts, share, waitingFor }: Loss): string[] {
  return [
    `Plan: give up the missing data of ${extentOf(starts.length, share)}.`,
    "",
    "Keys that were written there since the loss stay. All other keys there become absent.",
    ...waitingFor.length === 0 ? [] : [
      `This cannot be undone. If an earlier disk of one of ${waitingFor.join(", ")} has these ` +
      "ranges, start its node on it instead.",
    ],
  ];
}

/**
 * Looks again before each round: a disk may have returned while the operator read the plan, and after
 * a forced removal a range has no owner until a transfer gives it one.
 */
async function acceptAll(
  access: Access,
  cluster: Members,
  planned: ReadonlySet<Position>,
): Promise<void> {
  let progress = { left: Infinity, atMs: 0 };
  for (let failures: string[] = [];; await sleep(POLL_MS)) {
    const now = await survey(access, await findAgain(access, cluster));
    ({ cluster } = now);
    const { starts, share } = now.loss;
    const due = starts.filter((start) => planned.has(start));
    // An owner that has missed the order copies from one that has got it.
    const lacking = cluster.reached.flatMap(({ status }) => status.recovery.neverComplete ?? []);
    const left = new Set([...due, ...lacking.filter((start) => planned.has(start))]).size;
    if (left < progress.left) progress = { left, atMs: performance.now() };
    if (left === 0 || performance.now() - progress.atMs > STALL_MS) {
      if (starts.length === 0) return;
      const why = due.length === 0
        ? "That was not in the plan: run the command again"
        : failures.join("; ") || "No member has taken that over yet: see `transfers`";
      throw new ClusterError("failed", `still lost: ${extentOf(starts.length, share)}. ${why}`);
    }
    failures = (await acceptOnOwners(access, cluster, due)).map(({ message }) => message);
  }
}
