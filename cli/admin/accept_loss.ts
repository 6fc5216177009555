/** `admin accept-loss`: show what is lost, ask, and give the missing data up on each owner. */
import { setTimeout as sleep } from "node:timers/promises";
import type { Loss } from "../../lib/dynamo/health.ts";
import type { Position } from "../../lib/dynamo/ring/position.ts";
import { extentOf } from "../../nodes/host/loss.ts";
import { EXIT_REFUSED } from "../options.ts";
import { type Access, AdminError, asFailure, EXIT_UNWELL } from "./access.ts";
import { CHANGE_TIMEOUT_MS, type ChangeFlags, confirm } from "./changes.ts";
import { lossFields, survey } from "./loss.ts";
import { type Cluster, findAgain, findMembers } from "../../cluster/client/members.ts";
import { print, report } from "./output.ts";

const POLL_MS = 200;
/** The command gives up after so long without progress. */
const STALL_MS = 15_000;

export async function acceptLoss(
  access: Access,
  { yes = false, dryRun = false }: ChangeFlags,
): Promise<number> {
  access.requireSecret();
  const { cluster, loss } = await survey(access, await findMembers(access));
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
  cluster: Cluster,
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
      throw new AdminError(`still lost: ${extentOf(starts.length, share)}. ${why}`, EXIT_UNWELL);
    }
    failures = await sendToOwners(access, cluster, new Set(due));
  }
}

/** Returns why owners have failed. Throws if the input is to blame, such as a wrong secret. */
async function sendToOwners(
  access: Access,
  { reached }: Cluster,
  due: ReadonlySet<Position>,
): Promise<string[]> {
  const timeoutMs = Math.max(access.timeoutMs, CHANGE_TIMEOUT_MS);
  const answers = await Promise.all(reached.map(({ url, status: { recovery } }) => {
    const ranges = recovery.neverComplete?.filter((start) => due.has(start)) ?? [];
    const order = { method: "POST", json: { ranges }, timeoutMs } as const;
    return ranges.length > 0 && access.ask(url, "/membership/accept-loss", order).catch(asFailure);
  }));
  const failures = answers.filter((answer) => answer instanceof AdminError);
  const refusal = failures.find(({ exitCode }) => exitCode === EXIT_REFUSED);
  if (refusal !== undefined) throw refusal;
  return failures.map(({ message }) => message);
}
