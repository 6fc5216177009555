/**
 * `/membership`: membership changes, in two steps. A request with `plan: true` says what would move
 * and changes nothing. A request with the `planId` commits the plan, unless the membership has
 * changed since. All requests need the cluster's secret.
 *
 * Before a join is planned, the new node is called at its address. It must accept the cluster's
 * secret, have the same initial configuration, and not be too old. It reports its own id.
 */
import { ConfigError } from "../../lib/dynamo/types/config.ts";
import type { Member, NodeId } from "../../lib/dynamo/types/ids.ts";
import type {
  MembershipAct,
  MembershipPlan,
  Newcomer,
} from "../../lib/dynamo/types/membership_plan.ts";
import { MAY_BE_TOO_OLD } from "../../lib/health/releases.ts";
import { disksAtRisk, forceNeeded } from "../../lib/health/removals.ts";
import type { Shape } from "../../lib/node_api/routes.ts";
import { copyWarnings } from "../host/fitness.ts";
import { type Identity, initialConfigDifference, parseIdentity } from "../host/node_identity.ts";
import type { NodeService } from "../host/node_service.ts";
import { isLoopback } from "../http/access.ts";
import { ProblemError, problemOf } from "../http/problems.ts";
import { askNode, OneShotCallError } from "../rpc/one_shot_call.ts";
import { askReplica } from "./ask_replica.ts";
import type { JsonRoutes } from "./json_route.ts";
import { askMembers } from "./member_reports.ts";

type ActKind = MembershipAct["kind"];
type Plan = Shape<"Plan">;
type Commit = { readonly planId: string };
type NewNode = Exclude<Shape<"JoinRequest">, Commit>;

/** The number of recent plans that are remembered. The replica keeps as many plans. */
const PLANS_MAX = 16;

const EXAMPLE_URL = "http://127.0.0.1:9106";

/** Returns the fields that the routes of all four membership changes share. */
function changeRoute<Example>(summary: string, description: string, example: Example) {
  return {
    access: "secret",
    summary,
    description:
      `${description} With \`plan: true\` the answer says what would move, and nothing changes. With ` +
      "`planId` alone that plan is committed. Send it to the node that made the plan.",
    body: { example: { plan: true, ...example }, required: true },
    answers: {
      200: "The plan",
      400: "Malformed or out of range",
      404: "There is no such plan any more",
      409: "The change is not possible, or the membership has changed since it was planned",
      503: "The node is starting or stopping",
    },
    needsReady: true,
  } as const;
}

export function membershipRoutes(service: NodeService): JsonRoutes {
  const plans = new Plans(service);
  return {
    // A node without a cluster answers this route in `process/waiting_server.ts`.
    "POST /init": {
      access: "secret",
      summary: "Create the cluster of the nodes that wait with `--peers`, as `admin init` does",
      answers: {
        200: "The node has a cluster",
        409: "A listed node has a sign that its cluster exists",
        503: "A listed node does not answer yet, or this node is starting or stopping",
      },
      needsReady: true,
      handle: () => ({ created: false }),
    },
    "POST /membership/join": {
      ...changeRoute(
        "Let a node join",
        "The node must be running, and have been started for this cluster.",
        { url: EXAMPLE_URL },
      ),
      handle: async ({ body }) =>
        "planId" in body
          ? plans.commit("join", body)
          : plans.make({ kind: "join", ...await identifyNewNode(service, "join", body, null) }),
    },
    "POST /membership/leave": {
      ...changeRoute("Let a node leave", "The node hands its data over, and serves until then.", {
        node: "n1",
      }),
      handle: ({ body }) =>
        "planId" in body
          ? plans.commit("leave", body)
          : plans.make({ kind: "leave", node: body.node }),
    },
    "POST /membership/remove": {
      ...changeRoute(
        "Remove a dead node",
        "Its data is copied from the other owners. It needs `force` if W members would then be " +
          "down, refilling or missing, or if it is the last owner of a range, which is then lost.",
        { node: "n1" },
      ),
      handle: ({ body }) =>
        "planId" in body ? plans.commit("remove", body) : plans.make(
          { kind: "remove", node: body.node, ...body.force && { force: true } },
          body.force,
        ),
    },
    "POST /membership/replace": {
      ...changeRoute(
        "Replace a dead node by a new one",
        "Removes the dead node; the new one joins and takes its tokens. It needs `force` if W " +
          "members would then be down, refilling or missing.",
        { node: "n1", url: EXAMPLE_URL },
      ),
      handle: async ({ body }) => {
        if ("planId" in body) return plans.commit("replace", body);
        const { node } = body;
        const newcomer = await identifyNewNode(service, "replace", body, service.memberOf(node));
        return plans.make({ kind: "replace", node, ...newcomer }, body.force);
      },
    },
    "GET /membership/transfers": {
      access: "secret",
      summary: "The progress of membership changes",
      answers: { 200: "The progress as this node knows it" },
      handle: () => showTransfers(service),
    },
  };
}

interface Planned {
  readonly act: MembershipAct;
  readonly isForced: boolean;
}

class Plans {
  private readonly recent = new Map<string, Planned>();

  constructor(private readonly service: NodeService) {}

  async make(act: MembershipAct, isForced = false): Promise<Plan | Response> {
    const { service, recent } = this;
    const reply = await askReplica(service, { method: "membership.plan", act });
    if (reply.status === "error") return problemOf(reply.error);
    const [oldest] = recent.keys();
    if (recent.size >= PLANS_MAX && oldest !== undefined) recent.delete(oldest);
    recent.set(reply.plan.planId, { act, isForced });
    return { ...describePlan(reply.plan, service), atRisk: await this.riskOf({ act, isForced }) };
  }

  async commit(kind: ActKind, { planId }: Commit): Promise<Plan | Response> {
    const planned = this.recent.get(planId);
    if (planned !== undefined && planned.act.kind !== kind) {
      const { kind } = planned.act;
      throw new ConfigError(`plan '${planId}' is for ${kind}: commit it at /membership/${kind}`);
    }
    const atRisk = planned && await this.riskOf(planned);
    const reply = await askReplica(this.service, { method: "membership.commit", planId });
    if (reply.status === "error") return problemOf(reply.error);
    this.recent.delete(planId);
    return { committed: true, ...describePlan(reply.plan, this.service), atRisk };
  }

  /**
   * Returns the nodes whose disks may have the only copies of writes after a forced removal or
   * replacement. Throws if there are such nodes, and the change is not forced.
   */
  private async riskOf({ act, isForced }: Planned): Promise<NodeId[] | undefined> {
    if (act.kind !== "remove" && act.kind !== "replace") return undefined;
    const { service } = this;
    const atRisk = disksAtRisk(await askMembers(service), act.node, service.replica.smallestW);
    if (atRisk === undefined || isForced) return atRisk;
    throw new ProblemError("act-refused", forceNeeded(act.kind, act.node, atRisk), {
      definite: true,
    });
  }
}

async function showTransfers(service: NodeService): Promise<Shape<"Transfers"> | Response> {
  const reply = await askReplica(service, { method: "membership.transfers" });
  if (reply.status === "error") return problemOf(reply.error);
  const { status: _, ...state } = reply;
  // Show only statuses that are on disk: a launcher kills a node as soon as it shows as left.
  const members = service.membership.entries()
    .map(({ member, memberStatus }) => ({ ...member, memberStatus }));
  return { ...state, members };
}

/** Returns a plan's answer, with warnings and this node's estimate of the data to be copied. */
function describePlan(plan: MembershipPlan, service: NodeService): Plan {
  const { planId, act, moves, lost, balance } = plan;
  const copied = moves.filter(({ to }) => to !== null);
  const share = copied.reduce((sum, move) => sum + move.share, 0);
  // The estimate assumes that every node stores as much as this one for its share of the ring.
  const { keys, recordBytes } = service.store.stats();
  const own = balance.before[service.self.id]?.share ?? 0;
  const estimate = (all: number) => own === 0 ? 0 : Math.round(all * share / own);
  return {
    planId,
    act,
    moves,
    ranges: new Set(moves.map(({ range }) => range)).size,
    copies: copied.length,
    keys: estimate(keys),
    bytes: estimate(recordBytes),
    lost,
    balance,
    warnings: [
      ...copyWarnings(service.config, Object.keys(balance.after).length).map(({ text }) => text),
      ..."member" in act ? loopbackWarnings(act.member, service.members) : [],
      ..."member" in act ? placementWarnings(act.member, plan, service) : [],
    ],
  };
}

/**
 * Warns if a new node would get no keys, or if its zone looks forgotten or misspelt. Such a zone
 * would count as an extra one, so two copies of a key could end up in the same real zone.
 */
function placementWarnings(
  { id, zone }: Member,
  { balance }: MembershipPlan,
  { members, config }: NodeService,
): string[] {
  const zones = [...new Set(members.flatMap((member) => member.zone ?? []))];
  const isOdd = zone === undefined
    ? zones.length > 0
    : zones.length >= config.n && !zones.includes(zone);
  const where = zone === undefined ? "has no zone" : `is the first in the zone '${zone}'`;
  return [
    ...isOdd ? [`'${id}' ${where}, and the members' are ${zones.join(", ")}: check --zone`] : [],
    ...balance.after[id]?.share ? [] : [
      `'${id}' gets no keys, as there are too few partitions: export the data, and import it into a ` +
      "cluster with more",
    ],
  ];
}

/** Warns if a remote node joins members with loopback addresses, which it could not call. */
function loopbackWarnings(joining: Member, members: readonly Member[]): string[] {
  const isLocal = ({ url }: Member) => isLoopback(new URL(url).hostname);
  if (isLocal(joining)) return [];
  return members.filter(isLocal).slice(0, 3).map(({ id, url }) =>
    `'${id}' is known as ${url}, which other machines cannot reach: restart it with --url`
  );
}

/**
 * Calls a new node to learn its identity, and checks that it may join. Its weight and zone come
 * from the request, else from the node itself, else from the `replaced` node.
 */
async function identifyNewNode(
  service: NodeService,
  kind: ActKind,
  { url: given, weight, zone }: NewNode,
  replaced: Member | null,
): Promise<Newcomer> {
  const url = new URL(given).origin;
  const refuse = (why: string) =>
    new ProblemError("act-refused", `Cannot ${kind} with the node at ${url}: ${why}`, {
      definite: true,
    });
  const identity = await identityAt(service, url, refuse);
  const difference = initialConfigDifference(
    service.initialConfig,
    service.replica.durableMembership,
    identity,
  );
  if (difference !== null) {
    throw refuse(`it is a node of another cluster, for ${difference}`);
  }
  const unfit = await service.whyUnfitPeer(url).catch((error) => {
    if (!(error instanceof OneShotCallError)) throw error;
    return error.message;
  });
  if (unfit !== null) throw refuse(unfit);
  const knownZone = zone ?? identity.zone ?? replaced?.zone;
  const member = {
    id: identity.id,
    url,
    weight: weight ?? identity.weight ?? replaced?.weight ?? 1,
    ...(knownZone === undefined ? {} : { zone: knownZone }),
  };
  const { dataId, condition } = identity;
  return condition === null ? { member, dataId } : { member, dataId, condition };
}

async function identityAt(
  { secret, ca }: NodeService,
  url: string,
  refuse: (why: string) => Error,
): Promise<Identity> {
  try {
    const identity = parseIdentity(await askNode(url, "identify", { secret, ca }));
    if (identity === null) throw refuse(`its answer is not a node's. ${MAY_BE_TOO_OLD}`);
    return identity;
  } catch (error) {
    if (!(error instanceof OneShotCallError)) throw error;
    if (!/\bHTTP 401\b/.test(error.message)) throw refuse(error.message);
    throw refuse(
      "it does not accept this cluster's secret: it belongs to another cluster, or was started " +
        "with another secret",
    );
  }
}
