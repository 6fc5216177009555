/** Says what limits a throughput, and offers the change that lifts that limit. */
import { CLIENTS_MAX } from "../../simulation/workload/workload_plan.ts";
import { formatCount } from "../../text/format.ts";
import { rounded, type Row } from "../experiment.ts";
import type { Limit } from "../figures/limit.ts";
import { placeOf } from "../questions/varied.ts";
import type { Hint, ParsedQuestion, Remedy } from "./hints.ts";

const WORDS: Readonly<Record<Limit, string>> = {
  "rate": "the offered rate, not by the nodes",
  "clients": "the number of clients, which each wait for their answer",
  "nodes": "the nodes",
  "busiest node": "the busiest node, while others have time to spare",
  "links": "the bandwidth of the links",
  "failures": "the requests that fail",
  "late answers": "answers that come late, which matter less in a longer load",
  "failures or links": "the requests that fail, or by the bandwidth of the links",
  "clients or links": "the number of clients, or by the bandwidth of the links",
  "clients or machine": "the number of clients, or by the machine that runs the nodes",
};
const PLACES_NAMED_MAX = 4;
/** A remedy offers this multiple of the clients that would just keep the busiest node busy. */
const CLIENTS_MARGIN = 4;
/** A throughput needs about this many operations of each client to be measured well. */
const OPERATIONS_PER_CLIENT = 60;
/** The events that one request may have waiting at a node. */
const EVENTS_PER_REQUEST = 4;

/** Returns one note for each limit that occurs. `limits` has a row for each finished point. */
export function limitNotes(parsed: ParsedQuestion, limits: readonly Row[] = []): Hint[] {
  if (!parsed.asksKind("throughput")) return [];
  return [...Map.groupBy(limits, ({ limitedBy }) => limitedBy as Limit)].map(([limit, rows]) => {
    const places = rows.map((row) => placeOf(row, parsed.definition.varied));
    const more = places.splice(PLACES_NAMED_MAX).length;
    const where = rows.length === limits.length
      ? "The"
      : `At ${places.join("; ")}${more > 0 ? ` and ${more} more` : ""}, the`;
    const isLiftable = ["rate", "clients"].includes(limit);
    return {
      text: `${where} throughput is limited by ${WORDS[limit]}.`,
      remedy: isLiftable ? remedyFor(parsed, rows) : undefined,
      isNote: true,
    };
  });
}

/** Returns a hint if the nodes have a capacity, but the load is too light to feel it. */
export function idleHint(parsed: ParsedQuestion, limits: readonly Row[]): Hint | null {
  if (!parsed.first.capacity || limits.some(({ busy }) => !(Number(busy) < 50))) return null;
  return { text: "No node works even half of the time.", remedy: remedyFor(parsed, limits) };
}

/**
 * Returns a load that keeps the nodes busy at all these points. By Little's law, that takes the
 * requests in progress divided by the share of the time in which the busiest node works. There is
 * no such load for nodes without a capacity.
 */
function remedyFor(parsed: ParsedQuestion, limits: readonly Row[]): Remedy | undefined {
  const { workload, capacity } = parsed.first;
  if (!capacity || workload.kind !== "mix" || workload.trace || workload.curve) return undefined;
  if (parsed.varies("workload.rate", "workload.clients", "workload.think")) return undefined;
  const needed = limits.map(({ inProgress, busy }) => 100 * Number(inProgress) / Number(busy));
  const clients = Math.ceil(rounded(CLIENTS_MARGIN * Math.max(...needed), 2));
  if (!(clients <= CLIENTS_MAX)) return undefined;
  const atLeast = (path: string, present: number, wanted: number): Remedy["set"] =>
    present < wanted && !parsed.varies(path) ? { [path]: [wanted] } : {};
  return {
    label: `Let ${formatCount(clients)} clients ask without a pause`,
    set: {
      ...workload.rate !== undefined && { "workload.rate": [] },
      ...workload.rate === undefined && workload.openLoop && { "workload.openLoop": [] },
      ...workload.think !== "0" && { "workload.think": [] },
      "workload.clients": [clients],
      ...atLeast("workload.operations", workload.operations, OPERATIONS_PER_CLIENT * clients),
      ...atLeast("capacity.queueMax", capacity.queueMax, EVENTS_PER_REQUEST * clients),
    },
  };
}
