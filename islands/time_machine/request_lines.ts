/** Describes the clients' requests, and their results up to a given time, for the clients' log. */
import { quotedValues } from "../../lib/simulation/time_machine/value_names.ts";
import { clientName } from "./client_names.ts";
import type { OperationView, RunView } from "./protocol.ts";

const RULES = { latest: "last writer wins", union: "the union", set: "the set" } as const;

interface RequestLine {
  readonly id: number;
  readonly key: string | undefined;
  /** When the request was sent, in virtual µs. */
  readonly at: number;
  readonly request: string;
  readonly result: string;
  readonly state: "waiting" | "ok" | "failed";
}

/**
 * Describes the latest `most` requests that had begun by `at` (virtual µs), and counts the earlier
 * ones.
 */
export function requestLines(
  { operations, scenario }: Pick<RunView, "operations" | "scenario">,
  at: number,
  most: number,
): { readonly lines: readonly RequestLine[]; readonly earlier: number } {
  const begun = operations.filter(({ startedAt, client }) => startedAt <= at && client >= 0);
  const lines = begun.slice(-most).map((operation): RequestLine => {
    const { id, key, startedAt, endedAt, outcome } = operation;
    const finalState = outcome === "ok" ? "ok" : "failed";
    const state = endedAt > at ? "waiting" : finalState;
    const result = state === "waiting" ? "waiting …" : resultOf(operation);
    return {
      id,
      key,
      at: startedAt,
      request: requestOf(operation, clientName(scenario, operation.client)),
      result,
      state,
    };
  });
  return { lines, earlier: begun.length - lines.length };
}

function requestOf(
  { id, kind, key, node, values, listing, record }: OperationView,
  client: string,
): string {
  if (listing !== undefined) return `#${id} ${client} lists ${listing.asked} via ${node}:`;
  const verb = kind === "get" ? "reads" : "deletes";
  const what = kind === "put" ? `writes ${quotedValues(values)} to` : verb;
  const way = record === null || record.coordinator === node
    ? node
    : `${node}, then ${record.coordinator}`;
  return `#${id} ${client} ${what} ${key} via ${way}:`;
}

function resultOf({ kind, outcome, values, merged, acks, reason, listing }: OperationView): string {
  if (listing?.page !== undefined) return listing.page;
  if (reason === "range-lost") {
    if (kind === "list") return "failed (a range is lost)";
    return kind === "get"
      ? "failed (no value was found, but the key’s range is lost or in doubt)"
      : "failed (the key’s range is lost or in doubt)";
  }
  if (outcome !== "ok") {
    return `${outcome === "failed" ? "failed" : "outcome unknown"} (${reason ?? "no answer"})`;
  }
  const nodes = acks.join(", ");
  if (kind !== "get") return `confirmed by ${nodes}`;
  const siblings = values.length > 1 ? `${values.length} siblings, ` : "";
  if (merged !== undefined) return `${siblings}${RULES[merged.rule]} gives “${merged.value}”`;
  return `${siblings}${quotedValues(values)} from ${nodes}`;
}
