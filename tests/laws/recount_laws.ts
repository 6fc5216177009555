/**
 * Laws that recompute figures from the clients' history, without the product's checkers and
 * tallies.
 */
import { figuresWhere } from "../../lib/experiments/figures/figures.ts";
import type { Operation } from "../../lib/simulation/workload/history.ts";
import { figure } from "./answer.ts";
import { type Claim, exactly, type Law, meanOf, near, percentileOf, sdOf } from "./law.ts";
import { isServed, latencyMs, type Replay, type Request } from "./replay.ts";

/** Computes a figure of the kind `latency` from its name alone: `p999` is the share 0.999. */
function recountedLatency(name: string, latencies: readonly number[]): number {
  if (name === "mean") return meanOf(latencies);
  if (name === "sd") return sdOf(latencies);
  if (!/^p\d{2,}$/.test(name)) throw new Error(`The latency ${name} needs a recount`);
  return percentileOf(latencies, Number(`0.${name.slice(1)}`));
}

export const servedRecount: Law = {
  name: "operations, served, siblings and the latencies equal a recount",
  domain: "every question",
  claims(answer) {
    const all = answer.replays().flatMap(({ measured }) => measured);
    return ["get", "put", "delete", "all"].flatMap((kind) => {
      const requests = all.filter(({ last }) => kind === "all" || last.kind === kind);
      const served = requests.filter(isServed);
      const gets = served.filter(({ last }) => last.kind === "get");
      const latencies = served.map(latencyMs);
      const equals = (name: string, expected: number): Claim =>
        near(`${kind} ${name}`, figure(answer, kind, name), expected, 1e-9);
      return [
        exactly(`${kind} operations`, figure(answer, kind, "operations") || 0, requests.length),
        equals("served", 100 * served.length / requests.length),
        equals("siblings", meanOf(gets.map(({ last }) => last.returned.length))),
        ...figuresWhere(({ kind }) => kind === "latency").map((name) =>
          equals(name, recountedLatency(name, latencies))
        ),
      ];
    });
  },
};

export const staleRecount: Law = {
  name: "stale equals a recount from the order of events",
  domain: "every question with a get that succeeded",
  claims(answer) {
    const gets = answer.replays().flatMap(
      answer.scenario.config.mode === "lww" ? judgeByTime : judgeGets,
    );
    const stale = 100 * gets.filter((isStale) => isStale).length / gets.length;
    return [near("get stale", figure(answer, "get", "stale"), stale)];
  },
};

/**
 * Returns, for each measured get that succeeded, whether an acknowledged write came wholly between
 * the returned write and the get. That is the rule of the mode `lww`.
 */
function judgeByTime({ operations, measured, precedes }: Replay): boolean[] {
  const hasEndedBefore = (write: Operation, later: Operation): boolean =>
    write.outcome === "ok"
      ? precedes(write, later)
      : operations.some((get) => get.returned.includes(write.id) && precedes(get, later));
  function isStale({ first, last }: Request): boolean {
    const writes = operations.filter(({ kind, key }) => kind !== "get" && key === last.key);
    const sources = writes.filter((each) =>
      last.returned.length > 0
        ? last.returned.includes(each.id)
        : each.kind === "delete" && each.outcome !== "failed" && !precedes(last, each)
    );
    return writes.some((write) =>
      write.outcome === "ok" && precedes(write, first) &&
      sources.every((source) => hasEndedBefore(source, write))
    );
  }
  return measured.filter((each) => each.last.kind === "get" && isServed(each)).map(isStale);
}

/**
 * Returns, for each measured get that succeeded, whether it missed a write that was acknowledged
 * earlier.
 */
function judgeGets({ operations, measured, precedes }: Replay): boolean[] {
  const allWrites = operations.filter(({ kind }) => kind !== "get");
  const pasts = new Map<number, ReadonlySet<number>>();
  for (const { id, parents } of allWrites) {
    pasts.set(id, new Set(parents.flatMap((parent) => [parent, ...pasts.get(parent) ?? []])));
  }
  const replaces = (later: Operation, earlier: Operation): boolean =>
    pasts.get(later.id)?.has(earlier.id) === true;
  const isAcknowledgedBefore = (write: Operation, later: Operation): boolean =>
    write.outcome === "ok" && precedes(write, later);
  // A delete without a context must remove the puts before it, and may remove those that overlap it.
  const mustRemove = (write: Operation, put: Operation): boolean =>
    write.blind ? isAcknowledgedBefore(put, write) : replaces(write, put);
  const mayRemove = (write: Operation, put: Operation): boolean =>
    write.blind ? !isAcknowledgedBefore(write, put) : replaces(write, put);

  function isStale({ first, last }: Request): boolean {
    const writes = allWrites.filter(({ key }) => key === last.key);
    const returned = writes.filter(({ id }) => last.returned.includes(id));
    const acknowledged = writes.filter((each) => isAcknowledgedBefore(each, first));
    const deletes = writes.filter((each) =>
      each.kind === "delete" && each.outcome !== "failed" && !precedes(last, each)
    );
    return acknowledged.some((write) => {
      if (returned.some((value) => mustRemove(write, value))) return true;
      const isSeen = returned.some((value) => value === write || replaces(value, write));
      return write.kind === "put" && !isSeen && !deletes.some((each) => mayRemove(each, write));
    });
  }

  return measured.filter((each) => each.last.kind === "get" && isServed(each)).map(isStale);
}
