/** The schemas of the requests and answers of `/anti-entropy`. */
import * as z from "zod";
import { utf8Length } from "../dynamo/requests/request_options.ts";
import type { AntiEntropyState, ExchangeReport, LastExchange } from "../dynamo/types/admin.ts";
import { KEY_BYTES_MAX } from "../dynamo/types/config.ts";
import {
  type FieldsOf,
  flag,
  integer,
  map,
  nodeId,
  nodeIds,
  number,
  request,
  text,
} from "./fields.ts";

export const AntiEntropyRequest = request({
  // The handler checks the bounds, because only it knows how many ranges the ring has.
  range: z.int("a whole number")
    .meta({ description: "Compare only this range of the ring", minimum: 0 }),
  key: z.string(`text of 1 to ${KEY_BYTES_MAX} bytes of UTF-8`).min(1).max(KEY_BYTES_MAX)
    .refine((key) => utf8Length(key) <= KEY_BYTES_MAX)
    .describe("Compare only the range that this key is in"),
  pause: flag("Pause or resume scheduled comparisons; without range or key, compare nothing"),
}).partial().refine(
  ({ range, key }) => range === undefined || key === undefined,
  "give range or key, not both: a key stands for the range that it is in",
).meta({ not: { required: ["range", "key"] } });

export const Exchange = z.object(
  {
    peer: nodeId,
    startedAt: number("µs since 1970"),
    tookUs: number(),
    ranges: integer("Ranges whose trees were compared"),
    rangesDiffering: integer(),
    keysRepaired: integer(),
    keysFailed: integer(),
    completed: flag("false: the peer did not answer or refused"),
  } satisfies FieldsOf<ExchangeReport>,
);

const lastExchange = z.object(
  {
    ...Exchange.shape,
    succeededAt: number(
      "When a comparison of all shared ranges last ended without a failed key, in µs since 1970; " +
        "null if none has since the node's start",
    ).nullable(),
    failure: text(
      "What broke this comparison off: the code of the peer's refusal, `no-answer`, `ring-moved` " +
        "or `own-disk`; null if it completed",
    ).nullable(),
  } satisfies FieldsOf<LastExchange>,
);

export const antiEntropyState = z.object(
  {
    paused: flag(),
    ready: flag("Whether the trees have been built"),
    underWay: nodeId.nullable().describe("The peer of the comparison in progress"),
    last: map(lastExchange, "The last comparison with each peer"),
    scrubbedAt: number(
      "When the scrub last finished a pass over the node's ranges, in µs since 1970; null if it " +
        "has not since the node's start",
    ).nullable(),
    hasScrubFailed: flag("Whether the scrub has failed to read a range since then"),
  } satisfies FieldsOf<AntiEntropyState>,
);

export const AntiEntropy = antiEntropyState.extend({
  exchanges: z.array(Exchange).describe("The comparisons of this request"),
  unreachable: nodeIds("Co-owners that are believed down and were not compared"),
});

export const Trees = z.object({
  grid: text("Ranges have the same numbers, and trees the same leaves, where this is equal"),
  ranges: z.array(z.tuple([integer(), text()])).meta({
    description: "The number of each range that the node owns, and the root of its tree",
    example: [[3, "8f14e45fceea167a"]],
  }),
  leaves: z.array(z.tuple([integer(), integer(), text()])).describe(
    "Range, leaf and hash: the leaves that are not empty, of the ranges that were asked for",
  ),
});
