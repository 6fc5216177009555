/** The schemas of the JSON answers of `/kv` and `/debug/keys`. */
import * as z from "zod";
import type { ReplicaTrace as CoreTrace } from "../dynamo/types/client_messages.ts";
import type { Clock } from "../dynamo/versions/clock.ts";
import {
  type FieldsOf,
  flag,
  integer,
  nodeId,
  nodeIds,
  number,
  oneOf,
  position,
  text,
} from "./fields.ts";
import { TOKEN_CHARACTERS_MAX } from "./limits.ts";

export const contextToken = () =>
  z.string().regex(/^[A-Za-z0-9_-]+$/).min(1).max(TOKEN_CHARACTERS_MAX).describe(
    "Opaque: the versions that the client has seen. Send it back with the next write of the key.",
  );

export const dot = z.tuple([text(), integer()]).meta({
  description: "[actor, counter]: identifies the write of the version",
  example: ["n1/8t3938c1/1.1", 3],
});

export const clock: z.ZodType<Clock, Clock> = z.array(z.tuple([text(), integer()])).meta({
  description: "For each actor, its last write that is covered; sorted by actor",
  example: [["n1/8t3938c1/1.1", 2], ["n3/1dj1p1c9/1.1", 7]],
});

export const Version = z.object({
  contentType: text(),
  clock: clock.describe("The vector clock, sorted by actor: the versions that the writer had seen"),
  dot,
  stampUs: integer("The coordinator's time, µs since 1970"),
  value: text("The value, if it is UTF-8 text that JSON does not lengthen").exactOptional(),
  valueBase64: text("Otherwise: the value in base64").exactOptional(),
  deleted: z.literal(true).describe("A tombstone, in /debug only").exactOptional(),
  dots: z.array(dot).describe("Dots that the writer had seen and the clock does not cover")
    .exactOptional(),
});

export const ReplicaTrace = z.object(
  {
    node: nodeId,
    primary: flag(),
    outcome: oneOf(["answered", "failed", "pending"]),
    sentUs: number("µs after the coordinator received the request"),
    answeredUs: number().exactOptional(),
    dots: z.array(dot).describe("Reads: the versions that the replica had").exactOptional(),
    reason: text().exactOptional(),
  } satisfies FieldsOf<CoreTrace>,
);

export const Read = z.object({
  key: text(),
  context: contextToken(),
  siblings: z.array(Version),
  coordinator: nodeId,
  replicas: z.array(ReplicaTrace),
  note: text("Points to ?raw, if there is one value and the request also accepts any type")
    .exactOptional(),
});

export const Written = z.object({
  key: text(),
  context: contextToken(),
  coordinator: nodeId,
  acks: nodeIds("The nodes that had stored it before this answer"),
  hints: z.array(z.object({ holder: nodeId, for: nodeId }))
    .describe("The nodes among them that keep it as a hint for another node"),
  found: flag(
    "Only for a delete without a context: whether its read met a value",
  ).exactOptional(),
  siblings: integer(
    "The number of values that the write has left at its coordinator, if there are several",
  ).exactOptional(),
  rangeLost: z.literal(true).describe(
    "Only for a put with replace whose read failed with `range-lost`: an old value may " +
      "come back as a sibling",
  ).exactOptional(),
  replicas: z.array(ReplicaTrace)
    .describe("Only with Accept: application/json: what each replica did").exactOptional(),
  seen: z.object({ clock, dots: z.array(dot).describe("Beyond the clock").optional() }).describe(
    "Only with Accept: application/json: the versions that the context covers, this one included",
  ).exactOptional(),
});

export const Span = z.object({
  start: position,
  end: position.nullable().describe("Not included; null at the end of the ring"),
});

export const Listing = z.object({
  keys: z.array(text()).describe(
    "In the ring's order. There may be few or none before the last page",
  ),
  after: text().nullable().describe("Opaque: send it for the next page. Null after the last one"),
  inDoubt: z.array(Span).describe(
    "Parts of the ring that may have further keys; left out if there are none",
  ).exactOptional(),
});

const hintTargets = z.array(z.object({ node: nodeId, sinceMs: number() }))
  .describe("The nodes that the record is a hint for, and since when (ms since 1970)");

const heldKey = z.object({ key: text(), hash: position, siblings: integer() });

export const KeyPage = z.object({
  keys: z.array(heldKey),
  hints: z.array(heldKey.extend({ for: hintTargets }))
    .describe("Records kept for other nodes until they can be delivered"),
  next: text().nullable().describe("`after` of the next page"),
});

export const HeldRecord = z.object({
  key: text(),
  hash: position,
  node: nodeId,
  primary: flag(),
  actor: text().nullable(),
  hintFor: hintTargets,
  siblings: z.array(Version),
});
