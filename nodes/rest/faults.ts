/**
 * `/faults`: sets the faults that a node injects into itself. These routes need the cluster's
 * secret, and a node that was started with `--allow-faults`.
 */
import type { Shape } from "../../lib/node_api/routes.ts";
import { type FaultSettings, NO_FAULTS, readFaults } from "../faults/fault_settings.ts";
import type { Faults } from "../faults/faults.ts";
import type { NodeService } from "../host/node_service.ts";
import { problem } from "../http/problems.ts";
import type { RouteTable } from "./api_route.ts";
import type { JsonRoutes } from "./json_route.ts";

/** Returns the routes of `/faults`. They must be wrapped with {@link ifFaultsAllowed}. */
export function faultRoutes(service: NodeService): JsonRoutes {
  const faults = service.faults as Faults;
  const set = (settings: FaultSettings) => {
    faults.set(settings);
    return shown(faults);
  };
  const members = () => service.members.map(({ id }) => id);
  const peers = () => members().filter((id) => id !== service.self.id);
  const answers = {
    200: "The faults now, and what they have done",
    403: "The node was started without --allow-faults",
  } as const;
  return {
    "GET /faults": {
      access: "secret",
      summary: "The faults that the node injects",
      answers,
      handle: () => shown(faults),
    },
    "PUT /faults": {
      access: "secret",
      summary: "Set the faults that the node injects",
      description:
        "Replaces all faults. A field that is left out means no such fault, and no body none at all.",
      body: { example: { drop: 0.1 } },
      answers: { ...answers, 400: "Malformed or out of range" },
      handle: ({ body }) => set(readFaults(body, peers(), members())),
    },
    "DELETE /faults": {
      access: "secret",
      summary: "End all faults",
      answers,
      handle: () => set(NO_FAULTS),
    },
  };
}

/** Without `--allow-faults`, makes the routes refuse every request unread. They stay documented. */
export function ifFaultsAllowed(service: NodeService, routes: RouteTable): RouteTable {
  if (service.faults !== null) return routes;
  const handle = () =>
    problem("faults-not-allowed", `node ${service.self.id} was started without --allow-faults`);
  return Object.fromEntries(
    Object.entries(routes).map(([name, route]) => [name, { ...route, handle }]),
  );
}

function shown(faults: Faults): Shape<"Faults"> {
  const { dropped, refused, held, delayed, duplicated } = faults.linkCounters;
  const onLinks = {
    linkMessagesDropped: dropped,
    linkMessagesRefused: refused,
    linkMessagesHeld: held,
    linkMessagesDelayed: delayed,
    linkMessagesDuplicated: duplicated,
  };
  return { ...faults.settings, injected: { ...faults.injected, ...onLinks } };
}
