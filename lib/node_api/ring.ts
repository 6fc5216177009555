/** The schemas of the answers of `/ring` and `/ring/{key}`. */
import * as z from "zod";
import type { Partitioning, Token } from "../dynamo/ring/ring_state.ts";
import {
  type FieldsOf,
  flag,
  integer,
  members,
  nodeId,
  nodeIds,
  number,
  position,
  text,
} from "./fields.ts";

export const Ring = z.object({
  ringVersion: text(),
  n: integer(),
  partitioning: text() as z.ZodType as z.ZodType<Partitioning>,
  partitions: integer(),
  zoneRule: z.literal("rounds")
    .describe(
      "Present if a key's owners are spread over zones in rounds, which matters above N = 3",
    )
    .exactOptional(),
  members: members("Members and leaving nodes, which may still own ranges"),
  tokens: z.array(
    z.object({ position, owner: nodeId, epoch: integer() } satisfies FieldsOf<Token>),
  ),
  ranges: z.array(z.object({
    index: integer(),
    start: position,
    end: position,
    share: number("Its share of the ring, 0 to 1"),
    primaries: nodeIds(),
    epoch: integer("Starts at 1 and grows with every change of an owner"),
  })),
  segments: z.array(z.object({
    start: position,
    owners: nodeIds(),
    epoch: integer(),
    slots: z.array(integer())
      .describe("The slot of each owner, which its successor inherits; 0, 1, 2, … if missing")
      .exactOptional(),
  })).describe(
    "After a membership change: the current owners, until all data has moved to the owners that the " +
      "tokens name",
  ).exactOptional(),
});

export const Place = z.object({
  key: text(),
  hash: position,
  partition: integer(),
  preferenceList: z.array(z.object({ id: nodeId, url: text(), primary: flag() })),
  ringVersion: text(),
});
