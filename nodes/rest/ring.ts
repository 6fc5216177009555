/** `/ring`: shows which nodes own which keys. Clients may cache it until `ringVersion` changes. */
import { positionOf } from "../../lib/dynamo/ring/position.ts";
import type { Shape } from "../../lib/node_api/routes.ts";
import type { NodeService } from "../host/node_service.ts";
import type { JsonRoutes } from "./json_route.ts";
import { keyIn } from "../../lib/node_api/http/request_target.ts";

const RING_PREFIX = "/ring/";

export function ringRoutes(service: NodeService): JsonRoutes {
  return {
    "GET /ring": {
      access: "open",
      summary: "The partition table",
      answers: { 200: "The whole ring" },
      handle: () => ringTable(service),
    },
    "GET /ring/{key}": {
      access: "open",
      summary: "The nodes of a key",
      answers: {
        200: "Its position and preference list",
        400: "Malformed key",
      },
      handle: ({ path }) => placeOf(service, keyIn(path, RING_PREFIX)),
    },
  };
}

/**
 * Returns the ring's state, from which a client can find any key's nodes, and a table of ranges.
 */
function ringTable({ membership }: NodeService): Shape<"Ring"> {
  const { ring } = membership;
  const { partitioning, partitions, tokens, segments, zoneRule } = ring.state;
  return {
    ringVersion: ring.version,
    n: ring.n,
    partitioning,
    partitions,
    ...zoneRule && { zoneRule },
    members: membership.entries().filter(({ member }) => membership.isActive(member.id))
      .map(({ member, memberStatus }) => ({ ...member, memberStatus })),
    tokens,
    // `segments` exists only after a membership change, while owners may differ from the tokens'.
    ...(segments === undefined ? {} : { segments }),
    ranges: Array.from({ length: ring.rangeCount }, (_, index) => ({
      ...ring.range(index),
      share: ring.shareOf(index),
      primaries: ring.primaries(index),
      epoch: ring.epochOf(index),
    })),
  };
}

function placeOf({ membership: { ring }, urlOf }: NodeService, key: string): Shape<"Place"> {
  const partition = ring.rangeOfKey(key);
  const primaries = ring.primaries(partition);
  return {
    key,
    hash: positionOf(key),
    partition,
    preferenceList: ring.preferenceList(partition).map((id) => ({
      id,
      url: urlOf(id) as string,
      primary: primaries.includes(id),
    })),
    ringVersion: ring.version,
  };
}
