/**
 * Schemas of the API for faults. A *fault order* is a request to inject a fault. It resembles a
 * fault in a scenario, but names a node and has no times. See also `schemas.ts`.
 */
import { z } from "@hono/zod-openapi";
import { DIRECTIONS, DISK_FAULTS, LINK_FAULTS, NODE_ACTS } from "../../contract/api.ts";
import { Fields, ScenarioError } from "../../lib/config/fields.ts";
import { type FaultName, kindsNamed } from "../../lib/faults/fault_aliases.ts";
import { FAULT_KINDS, FAULTS, LINK_KINDS } from "../../lib/faults/fault_table.ts";
import { needsBackup } from "../../lib/faults/fault_traits.ts";
import { readFault } from "../../lib/faults/read_fault.ts";
import { DISK_SLOW_MS_MAX } from "../../lib/node_api/limits.ts";
import { suggestion } from "../../lib/text/suggestion.ts";
import { ClusterParams, formatValue, mustBe, numberFrom, oneOf, text } from "./schemas.ts";

const node = text("node", 64).openapi({ description: "A node's id", example: "n1" });
const ms = numberFrom("ms", 1, DISK_SLOW_MS_MAX);
const probability = numberFrom("probability", 0, 1);

/** The fields that select a network link. `node` is one end of it. */
const link = {
  node,
  peer: text("peer", 64).optional().openapi({
    description: "The other end of the link; by default every other node",
    example: "n4",
  }),
  direction: oneOf("direction", DIRECTIONS).default("both").openapi({
    description: "`out`: only messages that `node` sends; `in`: only messages that it gets",
  }),
};

const OWN_KINDS = [...LINK_FAULTS, ...DISK_FAULTS];
/** The scenarios' kinds of link faults for which `FaultBody` has no dedicated schema. */
const FURTHER_KINDS = LINK_KINDS.filter((kind) =>
  kind !== "partition-oneway" && !OWN_KINDS.flatMap(kindsNamed).includes(kind)
);
const KINDS = [...OWN_KINDS, ...FURTHER_KINDS];
const NAMES = [...new Set([...OWN_KINDS, ...LINK_KINDS, ...OWN_KINDS.flatMap(kindsNamed)])];

/**
 * Returns a schema that accepts the dashboard's name of a fault or a scenario's name for it. Both
 * become the dashboard's name, which the API's clients expect in responses.
 */
function named<Name extends FaultName>(name: Name) {
  return z.enum([name, ...kindsNamed(name)]).transform(() => name);
}

const NOT_IN_ORDERS = ["from", "to", "atMs", "forMs"];

/**
 * Rewrites the list of known fields in a scenario's error message, so that it lists the fields of a
 * fault order.
 */
function forOrders(message: string): string {
  return message.replace(/(?<=known fields here are )[^:]*/, (names) => {
    const own = names.split(", ").filter((name) => !NOT_IN_ORDERS.includes(name));
    return [...own, ...Object.keys(link)].sort().join(", ");
  });
}

const FurtherLinkFault = z.looseObject({ kind: z.enum(FURTHER_KINDS), ...link })
  .superRefine(({ node: _node, peer: _peer, direction: _direction, ...fields }, context) => {
    try {
      for (const name of NOT_IN_ORDERS.filter((name) => name in fields)) {
        new Fields("", fields).fail(name, "left out, as an order names a node and has no times");
      }
      readFault(new Fields("", { ...fields, atMs: 0, forMs: 0 }), []);
    } catch (error) {
      if (!(error instanceof ScenarioError)) throw error;
      context.addIssue({ code: "custom", path: [error.field], message: forOrders(error.message) });
    }
  }).openapi({ description: "Has the fields of this kind in a scenario, without times and ends" });

/**
 * If `name` is a kind of fault in scenarios, returns why this request cannot cause it, and which
 * request can. Returns null for any other name.
 */
export function whyNoOrder(name: unknown): string | null {
  const kind = FAULT_KINDS.find((each) => each === name);
  if (kind === undefined) return null;
  const { simulatorOnly, group } = FAULTS[kind];
  if (simulatorOnly !== null) return simulatorOnly;
  if (NAMES.includes(kind)) return "it lasts until it is ended, so it is a POST to faults";
  if (kind === "accept-loss") {
    return "it is a request of its own, POST to accept-loss below the cluster";
  }
  if (group === "membership") {
    return "it changes the members, which POST nodes, DELETE nodes/{node} and POST nodes/{node}/replace do";
  }
  if (kind === "crash" || NODE_ACTS.some((act) => act === kind)) {
    return `it acts on a process, so it is a POST to nodes/{node}/${kind}`;
  }
  return needsBackup(kind) || kind === "unmount"
    ? "the dashboard keeps no copy of a disk"
    : "only a scenario or a soak can inject it";
}

export const FaultBody = z.discriminatedUnion("kind", [
  z.strictObject({
    kind: named("cut"),
    ...link,
    side: z.array(text("side", 64), { error: "side must be a list of nodes" }).optional().openapi({
      description: "Further nodes that are cut off together with `node`: a split into two sides",
      example: ["n2"],
    }),
  }),
  z.strictObject({
    kind: z.literal("partition-oneway").transform(() => "cut" as const),
    ...link,
    direction: oneOf("direction", ["out", "in"]).default("out"),
  }),
  z.strictObject({
    kind: z.literal("delay"),
    ...link,
    ms: ms.openapi({ description: "How much longer each message takes" }),
  }),
  z.strictObject({
    kind: z.literal("loss"),
    ...link,
    probability: probability.openapi({ description: "The probability that a message is lost" }),
  }),
  z.strictObject({
    kind: named("slow-disk"),
    node,
    ms: ms.openapi({ description: "How much longer each access takes" }),
  }),
  z.strictObject({ kind: named("full-disk"), node }),
  z.strictObject({
    kind: named("failing-disk"),
    node,
    probability: probability.openapi({ description: "The probability that an access fails" }),
  }),
  FurtherLinkFault,
], {
  error: (issue) => {
    const kind = (issue.input as { readonly kind?: unknown } | null)?.kind;
    const why = whyNoOrder(kind);
    if (why !== null) return `Cannot inject ${kind}: ${why}`;
    const hint = typeof kind === "string" ? suggestion(kind, NAMES) : "";
    const message = `kind must be one of ${NAMES.join(", ")}: it is ${formatValue(kind)}`;
    return hint === "" ? message : `${message}.${hint}`;
  },
}).openapi("FaultOrder");

export const FaultParams = ClusterParams.extend({
  fault: z.string().regex(/^\d{1,9}$/, mustBe("fault", "the number of a fault")).openapi({
    example: "1",
  }),
});

export const ActiveFaultSchema = z.looseObject({
  id: z.number().openapi({ description: "Numbered from 1 within the cluster" }),
  since: z.number().openapi({ description: "ms since 1970" }),
  kind: z.enum(KINDS),
  node: z.string(),
}).openapi("ActiveFault");
