/**
 * The contract of a node's JSON routes: handlers, callers and `/openapi.json` all follow this
 * table.
 *
 * Any code may import this file, even in a browser, because it only names the schemas and does not
 * load them.
 */
import type { SchemaName, Sent, Shape } from "./schemas.ts";
import type { NodeStatus } from "./status.ts";

export type { NodeStatus, Shape };

/** For each route, the names of the schemas of its request body and of its 200 answer. */
export const JSON_ROUTES = {
  "GET /status": { answer: "Status" },
  "GET /latencies": { answer: "Latencies" },
  "GET /health": { answer: "Alive" },
  "GET /ready": { answer: "Ready" },
  "GET /ring": { answer: "Ring" },
  "GET /ring/{key}": { answer: "Place" },
  "GET /debug/keys": { answer: "KeyPage" },
  "GET /debug/keys/{key}": { answer: "HeldRecord" },
  "POST /anti-entropy": { body: "AntiEntropyRequest", answer: "AntiEntropy" },
  "GET /anti-entropy/trees": { answer: "Trees" },
  "POST /init": { answer: "Init" },
  "POST /membership/join": { body: "JoinRequest", answer: "Plan" },
  "POST /membership/leave": { body: "LeaveRequest", answer: "Plan" },
  "POST /membership/remove": { body: "RemoveRequest", answer: "Plan" },
  "POST /membership/replace": { body: "ReplaceRequest", answer: "Plan" },
  "GET /membership/transfers": { answer: "Transfers" },
  "POST /membership/accept-loss": { body: "AcceptLossRequest", answer: "AcceptedLoss" },
  "GET /backup/records": { answer: "RecordPage" },
  "POST /backup/records": { body: "RecordBatch", answer: "MergeOutcome" },
  "POST /backup/lookup": { body: "KeyBatch", answer: "HeldVersions" },
  "GET /faults": { answer: "Faults" },
  "PUT /faults": { body: "FaultRequest", answer: "Faults" },
  "DELETE /faults": { answer: "Faults" },
} as const satisfies Record<string, { readonly body?: SchemaName; readonly answer: SchemaName }>;

/** The query parameters of the routes that take any. Callers may leave each of them out. */
interface Queries {
  "GET /ready": { quorum: boolean; started: boolean };
  "GET /debug/keys": { prefix: string; limit: number; after: string };
  "GET /anti-entropy/trees": { leavesOf: string };
  "GET /backup/records": { from: string; to: string; since: string };
}

type Routes = typeof JSON_ROUTES;

/** For each route, the type of its `answer`, and of its `query` and `body` if it takes them. */
export type NodeApi = {
  readonly [R in keyof Routes]:
    & { readonly answer: Shape<Routes[R]["answer"]> }
    & (R extends keyof Queries ? { readonly query: Readonly<Partial<Queries[R]>> } : unknown)
    & (Routes[R] extends { body: infer B extends SchemaName } ? { readonly body: Sent<B> }
      : unknown);
};
