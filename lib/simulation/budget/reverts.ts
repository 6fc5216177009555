/**
 * Works out how long a machine that was reverted with its memory may go on without noticing that.
 * The time from its snapshot to the revert is the *lost stretch*.
 *
 * The node's heartbeat goes back with it, and then rises again. So peers can tell the node only
 * until its heartbeat has caught up with the one that they have heard. The heartbeats are the
 * code's own, and must not excuse it. This file therefore estimates them, with a wide margin:
 *
 * 1. n1 has gossiped in 20 intervals of the lost stretch.
 * 2. Peers that have heard from n1 in the last 10 of them know a heartbeat that is 10 ahead.
 * 3. n1 must know of the revert if it gossips enough with such peers within 5 intervals.
 */
import { usOf } from "../../faults/link_rules.ts";
import type { LogEntry } from "../record/fault_log.ts";
import type { Scenario } from "../scenario/scenario.ts";
import { Fact, FactReplay } from "./fact.ts";

/** With adaptive gossip, a heartbeat rises up to this many times in one configured interval. */
const ADAPTIVE_BEATS_MAX = 4;

/** Works out when a node must know that it was reverted. `revert` is the swap of its disk. */
export function revertFact(revert: LogEntry, log: readonly LogEntry[], scenario: Scenario): Fact {
  const from = knownFrom(revert, log, scenario);
  return new Fact((_, since) => Math.max(since, from));
}

/** The node's own new boot can only bring this time forward, and so shortens the excuses. */
function knownFrom(
  revert: LogEntry,
  log: readonly LogEntry[],
  scenario: Scenario,
): number {
  const later = log.slice(log.indexOf(revert) + 1).filter(({ node }) => node === revert.node);
  const end = later.find(({ kind }) => kind === "reboot" || kind === "start" || kind === "swap");
  const toldAt = toldByGossipAt(revert, log, scenario);
  if (end === undefined || toldAt < end.at) return toldAt;
  // After any other start, only the counts of starts and writes are compared. They may have caught
  // up while the reverted process ran.
  return end.kind === "reboot" ? end.at : Infinity;
}

function toldByGossipAt(revert: LogEntry, log: readonly LogEntry[], scenario: Scenario): number {
  const { node, at, diskAt: snapshotAt = at } = revert;
  const { gossipIntervalMs, adaptiveGossip } = scenario.config;
  const before = log.slice(0, log.indexOf(revert)).filter((each) => each.node === node);
  const lost = before.filter((each) => each.at >= snapshotAt);
  // A boot that has refilled its disk starts no second refill when it hears of a later boot.
  const hasLaterBoot = lost.some(({ kind }) => kind === "start" || kind === "swap");
  if (hasLaterBoot && before.some(({ kind }) => kind === "swap")) return Infinity;

  const intervalUs = usOf(gossipIntervalMs);
  const rounds = lost.filter(({ kind }) => kind === "round");
  const beats = [...Map.groupBy(rounds, (each) => Math.floor(each.at / intervalUs)).values()];
  const ahead = Math.floor(beats.length / 2);
  const caughtUpAt = at + ahead * intervalUs / 2 / (adaptiveGossip ? ADAPTIVE_BEATS_MAX : 1);
  // Peers keep a heartbeat only in memory. After the revert, the node is told by its own calls.
  const carriers = log.filter((each) =>
    each.kind === "round"
      ? each.at < at || each.node === node
      : each.kind === "start" || each.kind === "swap"
  );
  const toldAt = new FactReplay([], { node, savedAfterMs: Infinity })
    .run(beats.slice(ahead).flat(), carriers)
    .knownFrom(node, at);
  return toldAt < caughtUpAt ? toldAt : Infinity;
}
