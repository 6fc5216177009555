/** The schemas of the requests and answers of `/init` and `/membership`. */
import * as z from "zod";
import type { TransfersState } from "../dynamo/types/admin.ts";
import { NAME_PATTERN, NAME_RULE } from "../dynamo/types/config.ts";
import type { NodeShare, RangeMove } from "../dynamo/types/membership_plan.ts";
import {
  type FieldsOf,
  flag,
  givenId,
  integer,
  longList,
  map,
  Member,
  members,
  nodeId,
  number,
  oneOf,
  position,
  request,
  text,
} from "./fields.ts";
import { URL_CHARACTERS_MAX, WEIGHT_MAX } from "./limits.ts";

/** True if other nodes could call this URL: it is HTTP or HTTPS, and not a wildcard address. */
function isCallable(given: string): boolean {
  const url = URL.parse(given);
  return url !== null && given.length <= URL_CHARACTERS_MAX && /^https?:$/.test(url.protocol) &&
    !["0.0.0.0", "[::]"].includes(url.hostname);
}

const newNode = {
  url: z.string("where the node listens, such as http://127.0.0.1:9106").refine(isCallable).meta({
    description: "The new node's address; it is called there and tells its id",
    example: "http://127.0.0.1:9106",
    format: "uri",
    pattern: "^https?://",
  }),
  weight: z.number(`a number above 0, at most ${WEIGHT_MAX}`).positive().max(WEIGHT_MAX)
    .describe("Its capacity relative to the others; default 1").optional(),
  zone: z.string(NAME_RULE).regex(NAME_PATTERN)
    .optional(),
};

/** Returns the schema of a request that either plans a change with `fields`, or commits a plan. */
function planOrCommit<Shape extends z.ZodRawShape>(fields: Shape) {
  const plan = z.literal(true, "true, or planId must name a plan of this node")
    .describe("Plan the change, and say what it would move");
  const planId = z.string("the id of a plan").min(1).max(256).describe("Commit this plan");
  return z.xor([
    request({ plan, ...fields }, ["plan", "planId", ...Object.keys(fields)]),
    z.strictObject({ planId }, "give planId alone, as the plan has all other fields"),
  ]);
}

export const JoinRequest = planOrCommit(newNode);
export const LeaveRequest = planOrCommit({ node: givenId });
export const ReplaceRequest = planOrCommit({
  node: givenId,
  ...newNode,
  force: flag("Replace the node even if that can destroy acknowledged writes").optional(),
});
export const RemoveRequest = planOrCommit({
  node: givenId,
  force: flag("Remove the node even if that can destroy acknowledged writes").optional(),
});

const ownerChange = {
  range: integer(),
  from: nodeId.nullable(),
  to: nodeId.nullable(),
  start: position,
};

const shares = map(z.object(
  {
    tokens: integer(),
    ranges: integer("The ranges that the node owns"),
    share: number("Their share of the ring; the shares of all nodes add up to N"),
  } satisfies FieldsOf<NodeShare>,
));

export const Plan = z.object({
  planId: text(),
  act: z.object({
    kind: oneOf(["join", "leave", "remove", "replace"]),
    node: nodeId.optional(),
    member: Member.optional(),
    dataId: text().optional(),
    force: z.literal(true).optional(),
  }),
  moves: z.array(z.object(
    {
      ...ownerChange,
      share: number("The range's share of the ring, 0 to 1"),
    } satisfies FieldsOf<RangeMove>,
  )).describe("Each is one change of one owner of one range"),
  ranges: integer("Ranges whose owners change"),
  copies: integer("Copies of ranges that move over the network"),
  keys: integer("The keys that move, estimated from what this node stores"),
  bytes: integer("The bytes of JSON that move, estimated from what the planning node stores"),
  balance: z.object({ before: shares, after: shares }),
  committed: z.literal(true).optional(),
  lost: z.object({ ranges: integer(), share: number("Their share of the ring, 0 to 1") })
    .describe("Of a forced removal: the ranges whose last owner the node is").optional(),
  atRisk: z.array(nodeId).describe(
    "Of a forced change: the nodes that are then down, refilling or missing, if there are W of them",
  ).optional(),
  warnings: z.array(text()).describe(
    "What to know before the commit, such as keys with few copies",
  ),
});

export const Transfers = z.object(
  {
    members: members(),
    left: integer(
      "Changes of one owner that are still to be made; 0: all ranges have their new owners",
    ),
    moves: z.array(z.object(
      {
        ...ownerChange,
        epoch: integer(),
        phase: oneOf(["reading", "copying", "fencing", "closing", "saving", "advancing", "waiting"])
          .describe("On nodes other than the receiver it is always `waiting`"),
        keys: integer("Copied by this node so far"),
      } satisfies FieldsOf<TransfersState["moves"][number]>,
    )),
    orphanedReplicas: flag(
      "Whether this node still stores copies of ranges that it no longer owns",
    ),
    hints: integer("Records that this node keeps for others and has not delivered yet"),
  } satisfies FieldsOf<TransfersState>,
);

export const AcceptLossRequest = request({
  ranges: longList(
    z.array(position, "a list of starts of ranges, as in /ring")
      .describe("The starts of the ranges that are lost or in doubt"),
  ),
});

export const Init = z.object({
  created: flag("True if this request has created the cluster; false if there is one already"),
});

export const AcceptedLoss = z.object({
  accepted: z.array(position).describe(
    "Those of them that were lost on this node, or whose doubt has ended",
  ),
});
