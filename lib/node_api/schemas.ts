/**
 * The schemas of all bodies in a node's API, by their names in `/openapi.json`. Generated clients
 * name their classes after these, so a name must never change.
 */
import * as z from "zod";
import { AntiEntropy, AntiEntropyRequest, Exchange, Trees } from "./anti_entropy.ts";
import * as backup from "./backup.ts";
import { FaultRequest, Faults, LinkFault } from "./faults.ts";
import { flag, type Frozen, integer, Member, nodeIds, oneOf, text } from "./fields.ts";
import {
  contextToken,
  HeldRecord,
  KeyPage,
  Listing,
  Read,
  ReplicaTrace,
  Span,
  Version,
  Written,
} from "./keys.ts";
import * as membership from "./membership.ts";
import { Place, Ring } from "./ring.ts";
import { Alive, Latencies, Ready, Status } from "./status.ts";

export const SCHEMAS = {
  Status,
  Latencies,
  Alive,
  Ready,
  Ring,
  Place,
  Member,
  ...membership,
  Read,
  Written,
  Listing,
  Span,
  Version,
  ReplicaTrace,
  KeyPage,
  HeldRecord,
  AntiEntropyRequest,
  AntiEntropy,
  Exchange,
  Trees,
  FaultRequest,
  Faults,
  LinkFault,
  ...backup,
  Anything: z.unknown(),
  Context: contextToken(),
  Problem: z.object({
    type: text(),
    title: text(),
    status: integer(),
    detail: text(),
    definite: flag(
      "Writes: true if the write certainly had no effect; false if it may exist on some replicas",
    ),
    needed: integer().optional(),
    got: integer().optional(),
    unreachable: nodeIds("Those that had failed, or not yet answered").optional(),
    context: contextToken().nullable().optional(),
    range: Span.optional(),
    skip: text().nullable().optional()
      .describe("Listings: the `after` that goes on behind `range`; null if nothing is behind it"),
  }),
  // `id` is not typed as null, because OpenAPI Generator fails on a property of only that type.
  RpcRefusal: z.object({
    jsonrpc: oneOf(["2.0"]),
    id: z.unknown().describe("Always null"),
    error: z.unknown(),
  }),
  Text: z.string(),
  Value: z.string().meta({ format: "binary" }),
};

export type SchemaName = keyof typeof SCHEMAS;

/** The TypeScript type of the named schema: an answer, or a request after validation. */
export type Shape<Name extends SchemaName> = Frozen<z.output<typeof SCHEMAS[Name]>>;

/** The TypeScript type of a request with the named schema, as a caller sends it. */
export type Sent<Name extends SchemaName> = Frozen<z.input<typeof SCHEMAS[Name]>>;
