/** Turns a node's `GET /status` into what the pages show of it. */
import type { NodeStatus } from "../../contract/api.ts";
import type { NodeStatus as StatusAnswer } from "../../lib/node_api/routes.ts";

/** A node's status, and the time at which it was received. */
export interface KnownStatus {
  readonly status: NodeStatus;
  readonly at: number;
}

export function statusOf(answer: StatusAnswer, before: KnownStatus | undefined): KnownStatus {
  const { uptimeMs, keys, bytesOnDisk, requests, memory, hints, peers, warnings } = answer;
  const { liveKeys, deletedKeys, keysMax } = answer;
  const counts = { liveKeys, deletedKeys, keysMax };
  const at = Date.now();
  const served = requests.served - (before?.status.requests.served ?? 0);
  const seconds = before === undefined ? 0 : (at - before.at) / 1_000;
  // The difference is negative after a restart, because the node counts from 0 again.
  const servedPerSecond = seconds > 0 && served >= 0 ? served / seconds : 0;
  const repairs = {
    ...answer.antiEntropy,
    keysRepaired: answer.counters.keysRepaired,
    comparedBytes: bytesOf(answer.traffic, (name) => name.startsWith("tree.")),
    copiedBytes: bytesOf(answer.traffic, (name) => name.endsWith("/repair")),
  };
  const shown = {
    uptimeMs,
    keys,
    ...counts,
    bytesOnDisk,
    requests,
    memory,
    hints,
    peers,
    warnings,
  };
  const { ready, dataId, memberStatus, recovery, refusesCopies, claimed } = answer;
  const { kvAccess, warningCodes, config: { r, w, pr, pw, sloppy } } = answer;
  const config = { r, w, pr, pw, sloppy };
  const report = { ready, dataId, memberStatus, recovery, refusesCopies, claimed, config };
  return { at, status: { ...shown, ...report, kvAccess, warningCodes, repairs, servedPerSecond } };
}

function bytesOf(
  traffic: StatusAnswer["traffic"],
  isCounted: (name: string) => boolean,
): number {
  return Object.entries(traffic).filter(([name]) => isCounted(name))
    .reduce((sum, [, { sentBytes, receivedBytes }]) => sum + sentBytes + receivedBytes, 0);
}
