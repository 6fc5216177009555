/**
 * `/anti-entropy`: makes a node compare its data with the other owners at once, or pauses its
 * scheduled comparisons. These routes need the cluster's secret.
 */
import { ConfigError, requireInteger } from "../../lib/dynamo/types/config.ts";
import type { Shape } from "../../lib/node_api/routes.ts";
import type { NodeService } from "../host/node_service.ts";
import { problem, problemOf } from "../http/problems.ts";
import { askReplica } from "./ask_replica.ts";
import type { JsonRoutes } from "./json_route.ts";
import { readQuery, TargetError, text } from "../../lib/node_api/http/request_target.ts";

const TREE_PARAMETERS = {
  leavesOf: text(8_192, "Ranges whose leaves to answer too, by number, separated by commas"),
};

export function antiEntropyRoutes(service: NodeService): JsonRoutes {
  return {
    "POST /anti-entropy": {
      access: "secret",
      summary: "Compare with the co-owners now, or pause and resume anti-entropy",
      description:
        "Compares every range, or with `range` or `key` only one, and answers when it is done. With " +
        "`pause` alone it compares nothing. A restart resumes anti-entropy.",
      body: { example: { key: "greeting" } },
      answers: {
        200: "The results, and the state of anti-entropy",
        400: "Malformed, or anti-entropy is switched off",
        421: "The node does not own the range",
        503: "The trees are still being built, or too many requests wait",
      },
      needsReady: true,
      handle: ({ body }) => compare(service, body),
    },
    "GET /anti-entropy/trees": {
      access: "secret",
      summary: "The Merkle trees of the ranges that this node owns",
      description:
        "Where two owners of a range have different roots, their leaves show about how many keys differ.",
      query: TREE_PARAMETERS,
      answers: {
        200: "Roots, and the leaves of the given ranges",
        400: "Malformed, or anti-entropy is switched off",
        503: "The trees are still being built",
      },
      needsReady: true,
      handle: ({ query }) => showTrees(readQuery(query, TREE_PARAMETERS).leavesOf ?? "", service),
    },
  };
}

/** Returns this node's Merkle roots and the requested leaves, for comparing with other owners'. */
function showTrees(leavesOf: string, service: NodeService): Shape<"Trees"> | Response {
  const { config, replica } = service;
  if (config.antiEntropyIntervalMs === 0) {
    throw new ConfigError("antiEntropyIntervalMs is 0, so this node keeps no trees");
  }
  if (!/^(\d{1,6}(,\d{1,6})*)?$/.test(leavesOf)) {
    const shown = leavesOf.slice(0, 60);
    throw new TargetError(
      `leavesOf must be numbers of ranges, such as 3,17: current value is '${shown}'`,
    );
  }
  const { trees, ring: { grid } } = replica;
  const owned = trees.ranges.flatMap((range) => {
    const tree = trees.tree(grid, range);
    return tree === undefined ? [] : [[range, tree] as const];
  });
  if (!trees.ready) return problem("not-ready", "the trees are still being built");
  const wanted = new Set(leavesOf === "" ? [] : leavesOf.split(",").map(Number));
  return {
    grid,
    ranges: owned.map(([range, tree]) => [range, tree.root()]),
    leaves: owned.filter(([range]) => wanted.has(range)).flatMap(([range, tree]) =>
      tree.leafHashes().map(([leaf, hash]) => [range, leaf, hash] as const)
    ),
  };
}

/**
 * Runs anti-entropy: `{}` for all ranges, `{range}` or `{key}` for one, `{pause}` alone for none.
 */
async function compare(
  service: NodeService,
  { range, key, pause }: Shape<"AntiEntropyRequest">,
): Promise<Shape<"AntiEntropy"> | Response> {
  const { rangeCount } = service.replica.membership.ring;
  if (range !== undefined) requireInteger("range", range, 0, rangeCount - 1);
  let one: { range: number } | { key: string } | null = null;
  if (range !== undefined) one = { range };
  else if (key !== undefined) one = { key };
  const order = pause === undefined ? { exchange: one ?? {} } : { exchange: one, pause };
  const reply = await askReplica(service, { method: "anti-entropy", ...order });
  if (reply.status === "error") return problemOf(reply.error);
  const { status: _, state, ...outcome } = reply;
  return { ...outcome, ...state };
}
