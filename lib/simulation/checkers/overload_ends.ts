/**
 * Checker: an overload ends when its cause does. A cluster can keep itself overloaded:
 *
 * 1. A burst of puts fills n2's queue, so n2 answers late.
 * 2. Coordinators turn to stand-ins, which later deliver hints to n2.
 * 3. The burst ends, but this extra work keeps the answers late, which causes more extra work.
 *
 * Such a cluster is always busy, so the run itself cannot tell how high the clients' load is. The
 * same requests are therefore run again, with the same faults, on nodes of unlimited capacity. The
 * steps that a node takes there are its load, including background work. That run also shows which
 * share of the requests is slow for other reasons, and that share passes.
 *
 * Time is counted in request timeouts, from the start of the run.
 */
import { endOf } from "../../faults/faults.ts";
import { US_PER_MS } from "../../faults/link_rules.ts";
import type { Scenario } from "../scenario/scenario.ts";
import { withScript } from "../scenario/script.ts";
import type { Operation } from "../workload/history.ts";
import { type Capacity, stepUsOf } from "../world/capacity.ts";
import { always, type Checker } from "./checker.ts";
import { rightRefusals } from "./refusals.ts";

/**
 * The time that a cluster gets to recover, in request timeouts. Once the busiest node's load has
 * been at most `LOAD_MAX` for this long, at most `SLOW_SHARE_MAX` of the requests may be slow.
 */
export const RECOVERY_TIMEOUTS = 10;
const LOAD_MAX = 0.7;
const SLOW_SHARE_MAX = 0.05;
/**
 * The length of a *span*, in request timeouts. The requests of one span are judged together, if
 * there are at least `REQUESTS_MIN` of them.
 */
export const SPAN_TIMEOUTS = 5;
const REQUESTS_MIN = 100;

export const overloadEnds: Checker = {
  name: "overload-ends",
  about: `after ${RECOVERY_TIMEOUTS} timeouts at ${percent(LOAD_MAX)} of the capacity or less, ` +
    "requests are fast again",
  asserted: always,
  check(evidence) {
    const { scenario, history: { operations }, rerun } = evidence;
    const { capacity, ...unlimited } = scenario;
    if (capacity === undefined || rerun === undefined) return { examined: 0, findings: [] };
    const { timeoutMs, patienceMs } = scenario.config;
    if (capacity.queueMax * stepUsOf(capacity) > patienceMs * US_PER_MS) {
      return notExamined("a full queue takes longer than patienceMs");
    }
    const isRightlyRefused = rightRefusals(evidence);
    const slowShare = (requests: readonly Operation[], ms: number): number =>
      requests.filter((each) => isSlow(each, ms, isRightlyRefused)).length /
      Math.max(1, requests.length);
    if (slowShare(operations, patienceMs) === 0) return notExamined("no request was slow");
    const load = new Load(scenario, capacity);
    const others = load.spansOf(rerun(withScript(unlimited, operations), load).operations);
    const calm = [...load.spansOf(operations)]
      .filter(([start, requests]) => requests.length >= REQUESTS_MIN && load.hasCalmedBy(start))
      .map(([start, requests]) => ({ start, requests, level: load.levelAt(start) }));
    if (calm.length === 0) {
      return notExamined(
        `no overload was followed by ${RECOVERY_TIMEOUTS} calm timeouts and ${REQUESTS_MIN} requests` +
          (scenario.faults.length > 0 ? "; no time during a fault is calm" : ""),
      );
    }
    const due = calm.filter(({ level }) => level <= LOAD_MAX);
    const levels = (due.length > 0 ? due : calm).map(({ level }) => level);
    const note = `the busiest node's load was up to ${percent(Math.max(...levels))}`;
    if (due.length === 0) return notExamined(note);
    const findings = due.flatMap(({ start, requests, level }) => {
      const slow = slowShare(requests, patienceMs);
      // The comparison run has no queues. A request that takes half of `patienceMs` there already
      // counts as slow, because ordinary queueing may add the other half.
      if (slow <= slowShare(others.get(start) ?? [], patienceMs / 2) + SLOW_SHARE_MAX) return [];
      const startMs = start * timeoutMs;
      const message = `${percent(slow)} of ${requests.length} requests from ${startMs} ms on ` +
        `failed or took over ${patienceMs} ms, ` +
        `after ${RECOVERY_TIMEOUTS} timeouts at a load of ${percent(level)}`;
      return [{ message }];
    });
    return {
      examined: due.reduce((sum, { requests }) => sum + requests.length, 0),
      findings,
      note,
    };
  },
};

function notExamined(why: string) {
  return { examined: 0, findings: [], note: `not examined: ${why}` };
}

/**
 * Counts each node's steps in the comparison run with unlimited capacity, and models the queue that
 * the node would have had with its real capacity.
 */
class Load {
  /**
   * For each node, its number of steps in each timeout-long interval, and the time at which its
   * modelled queue would be empty, in µs.
   */
  private readonly nodes = new Map<string, { readonly steps: number[]; freeAt: number }>();
  /**
   * For each timeout-long interval, the longest wait in any node's modelled queue, in µs. A wait
   * longer than `patienceMs` is an overload.
   */
  private readonly waits: number[] = [];
  private readonly timeoutUs: number;
  private readonly patienceUs: number;
  private readonly stepUs: number;
  private lastAt = 0;

  constructor(private readonly scenario: Scenario, private readonly capacity: Capacity) {
    this.timeoutUs = scenario.config.timeoutMs * US_PER_MS;
    this.patienceUs = scenario.config.patienceMs * US_PER_MS;
    this.stepUs = stepUsOf(capacity);
  }

  stepped(id: string, _event: unknown, _effects: unknown, at: number): void {
    const node = this.nodes.get(id) ?? { steps: [], freeAt: 0 };
    const timeout = Math.floor(at / this.timeoutUs);
    this.nodes.set(id, node);
    this.lastAt = at;
    node.steps[timeout] = (node.steps[timeout] ?? 0) + 1;
    this.waits[timeout] = Math.max(this.waits[timeout] ?? 0, node.freeAt - at);
    // The modelled queue drops work beyond `patienceMs`, so it drains as soon as the load falls.
    if (node.freeAt - at <= this.patienceUs) node.freeAt = Math.max(at, node.freeAt) + this.stepUs;
  }

  /**
   * Groups the clients' requests by the first timeout of their span. Leaves out those that may fail
   * or be slow in a correct cluster:
   * - requests with a shorter timeout than the configured one;
   * - requests in a burst that by itself causes a wait of half of `patienceMs`;
   * - refusals in a burst that by itself can fill a queue.
   */
  spansOf(operations: readonly Operation[]): Map<number, Operation[]> {
    const { requestsMax, timeoutMs } = this.scenario.config;
    const fullUs = Math.min(this.capacity.queueMax, requestsMax) * this.stepUs;
    const timeoutOf = ({ startedAt }: Operation) => Math.floor(startedAt / this.timeoutUs);
    const judged = operations.filter((each) => {
      const waitUs = this.waits[timeoutOf(each)] ?? Infinity;
      return !each.healing && each.options.timeoutMs >= timeoutMs &&
        waitUs < this.patienceUs / 2 && (waitUs < fullUs || each.reason !== "overloaded");
    });
    return Map.groupBy(judged, (each) => timeoutOf(each) - timeoutOf(each) % SPAN_TIMEOUTS);
  }

  /**
   * True if there was an overload earlier in the run, but neither an overload nor a fault during
   * the span that begins at `start` or the recovery time before it.
   */
  hasCalmedBy(start: number): boolean {
    const from = start - RECOVERY_TIMEOUTS;
    const to = start + SPAN_TIMEOUTS;
    const last = this.waits.slice(0, to).findLastIndex((us) => us > this.patienceUs);
    const { faults, config: { timeoutMs } } = this.scenario;
    return last >= 0 && last < from &&
      !faults.some((fault) => fault.atMs < to * timeoutMs && endOf(fault) > from * timeoutMs);
  }

  /**
   * Returns the busiest node's load in the span that begins at `start`, or in the recovery time
   * before it if that is higher.
   */
  levelAt(start: number): number {
    return Math.max(
      this.busiest(start - RECOVERY_TIMEOUTS, start),
      this.busiest(start, start + SPAN_TIMEOUTS),
    );
  }

  private busiest(from: number, to: number): number {
    const steps = [...this.nodes.values()].map(({ steps }) =>
      steps.slice(from, to).reduce((sum, each) => sum + each, 0)
    );
    const us = Math.min(to * this.timeoutUs, this.lastAt) - from * this.timeoutUs;
    return Math.max(...steps) * this.stepUs / us;
  }
}

/**
 * True if the request failed or took longer than `ms`. A right refusal for too many siblings is not
 * counted, because it says nothing about load.
 */
function isSlow(request: Operation, ms: number, isRight: (refused: Operation) => boolean): boolean {
  const { outcome, reason, startedAt, endedAt } = request;
  const hasFailed = outcome !== "ok" && !(reason === "too-many-siblings" && isRight(request));
  return hasFailed || endedAt - startedAt > ms * US_PER_MS;
}

function percent(share: number): string {
  return `${Math.round(100 * share)}%`;
}
