/** `admin transfers`: shows how far the data has moved after a change of the membership. */
import { setTimeout as sleep } from "node:timers/promises";
import { ClusterError } from "../../cluster/client/cluster_error.ts";
import { type Survey, survey } from "../../cluster/client/loss.ts";
import type { TransfersState } from "../../lib/dynamo/types/admin.ts";
import { findingsOf } from "../../lib/health/findings.ts";
import { formatAbout, plural } from "../../lib/text/format.ts";
import { type Access, EXIT_UNWELL } from "./access.ts";
import { askerOf, findingLines, lossFields } from "./findings.ts";
import { findAgain, type Members } from "../../cluster/client/members.ts";
import { report, table } from "./output.ts";

const POLL_MS = 500;
/** While nothing changes, `--watch` repeats its line at this interval. */
const SILENCE_MS = 10_000;

interface Transfers {
  readonly done: boolean;
  /**
   * The number of transfers still to be made. A transfer changes one owner of one range. Once none
   * is left, {@link readWithCopies} puts the number of ranges still being copied here.
   */
  readonly left: number;
  /** The transfers that a receiving node has begun. */
  readonly moving: TransfersState["moves"];
  readonly leaving: readonly string[];
  /** The members that do not answer. */
  readonly unreachable: readonly string[];
  /**
   * The warnings of the members that are to receive data, such as a full disk, each as `ID:
   * warning`.
   */
  readonly warnings: readonly string[];
}

/**
 * Returns the state of the cluster's transfers. Every member is asked, as only a receiver knows its
 * own progress, and some members may not know of a change yet.
 */
export async function readTransfers(access: Access, cluster: Members): Promise<Transfers> {
  const answers = await access.askEach(cluster.reached, "GET /membership/transfers");
  const states = [...answers.values()].flatMap((each) => each instanceof ClusterError ? [] : each);
  if (states.length === 0) throw answers.get(cluster.reached[0].id);
  const silent = cluster.reached.filter(({ id }) => answers.get(id) instanceof ClusterError);
  const left = Math.max(...states.map((state) => state.left));
  const leaving = cluster.members.filter(({ isLeaving }) => isLeaving).map(({ id }) => id);
  const receivers = new Set(states.flatMap(({ moves }) => moves.map(({ to }) => to)));
  return {
    done: left === 0 && leaving.length === 0,
    left,
    moving: states.flatMap(({ moves }) => moves.filter(({ phase }) => phase !== "waiting")),
    leaving,
    unreachable: [...cluster.unreached, ...silent].map(({ id }) => id),
    warnings: cluster.reached.filter(({ id }) => receivers.has(id))
      .flatMap(({ id, status }) => status.warnings.map((warning) => `${id}: ${warning}`)),
  };
}

export async function transfers(
  access: Access,
  { watch = false }: { readonly watch?: boolean },
): Promise<number> {
  const cluster = await access.members();
  if (watch) return await follow(access, cluster);
  const state = await readWithCopies(access, cluster);
  const found = await survey(access, cluster);
  const header = ["RANGE", "FROM", "TO", "PHASE", "KEYS"];
  const rows = state.moving.map(({ range, from, to, phase, keys }) =>
    [range, from ?? "-", to ?? "-", phase, keys.toLocaleString("en")].map(String)
  );
  report(access.isJson, { ...state, ...lossFields(found.losses) }, [
    ...rows.length === 0 ? [] : [...table(header, rows, ["RANGE", "KEYS"]), ""],
    progressLine(state, null),
    ...adviceLines(access, found),
  ]);
  return !state.done && state.unreachable.length > 0 ? EXIT_UNWELL : 0;
}

/** Implements `--watch`: prints a line whenever the state changes, until all transfers are done. */
async function follow(access: Access, cluster: Members): Promise<number> {
  let start = { left: -1, atMs: 0 };
  let last = { left: 0, facts: "", atMs: 0 };
  let advised = "";
  for (;;) {
    const state = await readWithCopies(access, cluster);
    const { left, done } = state;
    const atMs = performance.now();
    // If more transfers are left than before, the membership has changed again, and the estimate
    // starts anew.
    if (start.left < 0 || left > last.left) start = { left, atMs };
    const made = start.left - left;
    const projectedMs = made > 0 ? Math.round(left * (atMs - start.atMs) / made) : null;
    const msLeft = done ? 0 : projectedMs;
    const facts = progressLine(state, null);
    const isStuck = facts === last.facts;
    if (!isStuck || atMs - last.atMs >= SILENCE_MS) {
      // When nothing moves, an estimate from earlier progress would mislead. The findings are shown
      // instead, as they may give the cause.
      const estimate = isStuck ? null : msLeft;
      if (done) cluster = await findAgain(access, cluster);
      const found = done || isStuck ? await survey(access, cluster) : null;
      const advice = found === null ? [] : adviceLines(access, found);
      const losses = done && found !== null && lossFields(found.losses);
      report(access.isJson, { ...state, msLeft: estimate, ...losses }, [
        progressLine(state, estimate),
        ...`${advice}` === advised ? [] : advice,
      ]);
      if (found !== null) advised = `${advice}`;
      last = { left, facts, atMs };
    }
    if (done) return 0;
    await sleep(POLL_MS);
    cluster = await findAgain(access, cluster);
  }
}

/**
 * Returns the lines of the findings that matter while data moves: a damaged record, which can hold
 * a transfer up, and all grave findings but "copying", which this command reports itself.
 */
function adviceLines(access: Access, found: Survey): string[] {
  const findings = findingsOf(found.view, askerOf(access, found));
  return findingLines(
    findings.filter(({ code, grave }) => grave ? code !== "copying" : code === "record-unreadable"),
  );
}

/**
 * Like {@link readTransfers}, but afterwards also counts the ranges that the surviving owners still
 * copy from each other when a removed owner has no successor. These copies are ignored while a
 * member is down: they would wait for that member, and this command should not.
 */
export async function readWithCopies(access: Access, cluster: Members): Promise<Transfers> {
  const state = await readTransfers(access, cluster);
  if (!state.done) return state;
  const { reached, unreached } = await findAgain(access, cluster);
  const left = reached.map(({ status }) => status.recovery)
    .reduce((sum, { status, ranges }) => status === "settled" ? sum + ranges : sum, 0);
  // Until every member has answered for its disk, the next removal would need force.
  const isChecked = reached.every(({ status }) => status.recovery.unchecked === undefined);
  return unreached.length > 0 ? state : { ...state, left, done: left === 0 && isChecked };
}

function progressLine(
  { done, left, leaving, unreachable }: Transfers,
  msLeft: number | null,
): string {
  const silent = `No answer from ${unreachable.join(", ")}`;
  if (done) return `No transfers are left.${unreachable.length > 0 ? ` ${silent}.` : ""}`;
  return [
    `${plural(left, "transfer")} left${msLeft ? `, about ${formatAbout(msLeft)}` : ""}.`,
    ...leaving.length > 0 ? [`Leaving: ${leaving.join(", ")}.`] : [],
    ...unreachable.length > 0 ? [`${silent}: some transfers may wait for that.`] : [],
  ].join(" ");
}
