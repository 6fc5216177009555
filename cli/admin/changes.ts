/**
 * `admin join`, `leave`, `remove` and `replace`: each shows its plan, asks the operator, and
 * commits the plan.
 */
import { onceBelievedDown } from "../../cluster/client/cluster_client.ts";
import { asFailure, ClusterError } from "../../cluster/client/cluster_error.ts";
import { survey } from "../../cluster/client/loss.ts";
import type { ActName, PlanFields } from "../../lib/client/node_requests.ts";
import { isPlanOutdated } from "../../lib/dynamo/membership/act_refusals.ts";
import { disksAtRisk, forceNeeded } from "../../lib/health/removals.ts";
import { risksOf } from "../../lib/health/risks.ts";
import type { Shape } from "../../lib/node_api/routes.ts";
import { formatBytes, formatShare, plural } from "../../lib/text/format.ts";
import type { Access } from "./access.ts";
import { memberNamed } from "../../cluster/client/members.ts";
import { askerOf } from "./findings.ts";
import { ruleWarnings } from "./one_at_a_time.ts";
import { isConfirmed, log, print, report, table, wrapped } from "./output.ts";

export interface ChangeFlags {
  readonly weight?: number;
  readonly zone?: string;
  readonly force?: boolean;
  readonly yes?: boolean;
  readonly dryRun?: boolean;
}

type Plan = Shape<"Plan">;

export async function change(
  access: Access,
  act: ActName,
  { weight, zone, force, yes = false, dryRun = false }: ChangeFlags,
  subject: Pick<PlanFields, "node" | "url">,
): Promise<number> {
  const cluster = await access.members();
  if (subject.node !== undefined) memberNamed(cluster, subject.node);
  // A plan can be committed only by the member that made it.
  const planner = cluster.reached.find(({ id, status }) => status.ready && id !== subject.node) ??
    cluster.reached[0];
  const dead = cluster.unreached.find(({ id }) => id === subject.node)?.id;
  const isDead = dead !== undefined;
  if (isDead && act !== "leave" && planner.status.peers[dead]?.up) {
    log(`${dead} does not answer: waiting until ${planner.id} has noticed that`);
  }
  const makePlan = () => access.plan(planner.url, act, { ...subject, weight, zone, force });
  const answer = await onceBelievedDown(makePlan, () => isDead);
  const found = await survey(access, cluster);
  const goes = subject.node ?? null;
  const asker = askerOf(access, found);
  // A planner of 0.7.0 does not count the disks at risk, so this command counts them too.
  const atRisk = goes === null || act === "leave"
    ? undefined
    : answer.atRisk ?? disksAtRisk(found.view, goes, asker.config.w);
  if (goes !== null && atRisk !== undefined && force !== true) {
    throw new ClusterError("failed", forceNeeded(act, goes, atRisk));
  }
  const warnings = [
    ...risksOf(found.view, asker, { ...answer, act, goes, atRisk }),
    ...await ruleWarnings(access, found, act, goes),
  ];
  const plan = { ...answer, warnings: [...answer.warnings ?? [], ...warnings] };
  const lines = describe(act, subject, plan);
  if (!access.isJson) print(...lines);
  if (dryRun) {
    report(access.isJson, { ...plan, committed: false }, ["Dry run: nothing has changed."]);
    return 0;
  }
  if (!yes) await confirm(access.isJson ? lines : []);
  // The planner refuses the commit while it believes that the dead node is up. With `--yes` the
  // command waits until that belief has ended. Without `--yes` it does not wait, as the node may
  // really have returned while the operator was answering the question.
  const commit = () => access.commit(planner.url, act, plan.planId);
  await onceBelievedDown(commit, () => isDead && yes).catch(explainCommit);
  report(access.isJson, { ...plan, committed: true }, [
    plan.ranges === 0
      ? "Committed. No data moves."
      : "Committed. The data moves in the background: `transfers --watch` follows it.",
  ]);
  return 0;
}

function describe(act: ActName, { node, url }: PlanFields, plan: Plan): string[] {
  const newcomer = `${plan.act.member?.id} at ${url}`;
  const title = {
    join: `${newcomer} joins`,
    leave: `${node} hands its data over and leaves`,
    remove: `${node} is removed; writes that only it has are lost`,
    replace: `${newcomer} replaces ${node}; writes that only ${node} has are lost`,
  }[act];
  const { before, after } = plan.balance;
  const shares = ["SHARE NOW", "SHARE AFTER"];
  const rows = Object.keys({ ...before, ...after }).map((id) => [
    id,
    ...[before[id], after[id]].map((each) => each === undefined ? "-" : formatShare(each.share)),
  ]);
  return [
    `Plan: ${title}.`,
    "",
    ...table(["NODE", ...shares], rows, shares),
    "",
    `To be copied: ${plural(plan.copies, "range")}, about ${plural(plan.keys, "key")} ` +
    `(${formatBytes(plan.bytes)}).`,
    ...plan.warnings.flatMap((warning) => wrapped(`Warning: ${warning}.`)),
  ];
}

/**
 * Asks the operator whether to commit the plan, and throws unless the answer is yes. `lines` and
 * the question go to standard error.
 */
export async function confirm(lines: readonly string[]): Promise<void> {
  if (!Deno.stdin.isTerminal()) {
    throw new ClusterError(
      "refused",
      "nothing has changed, as there is no terminal to ask in: give --yes to commit the plan, or " +
        "--dry-run to only see it",
    );
  }
  log(...lines);
  if (await isConfirmed("Commit this plan?")) return;
  throw new ClusterError("failed", "cancelled: nothing has changed");
}

/** Rethrows the error of a commit, with a sentence on whether the change may have been made. */
function explainCommit(error: unknown): never {
  const { message, kind, code, request } = asFailure(error);
  let advice = "The plan may have been committed: look at `status`";
  if (isPlanOutdated({ code })) {
    advice = "Nothing has changed: run the command again for a new plan";
  } else if (request?.definite) advice = "Nothing has changed";
  throw new ClusterError(kind, `${message}. ${advice}`);
}
