/**
 * Finds all members of a cluster from any of its nodes, and asks each for its state.
 *
 * One node's list of members may be old, or the node may be no member at all. So every node that any
 * list names is asked, and the lists are put to a vote.
 */
import { z } from "zod";
import type { NodeId } from "../../lib/dynamo/types/ids.ts";
import { EXIT_REFUSED } from "../../cli/options.ts";
import { type Access, AdminError, asFailure, EXIT_UNWELL } from "../../cli/admin/access.ts";

const MEMBER_STATUS = z.enum(["member", "leaving", "left", "removed"]);

/** What is used of `GET /status`. Nodes of earlier releases leave out the optional fields. */
const STATUS = z.object({
  id: z.string(),
  cluster: z.string(),
  clusterId: z.string().optional(),
  // Only the releases 0.1.0 do not tell their version.
  version: z.string().default("0.1.0"),
  ready: z.boolean(),
  config: z.looseObject({
    n: z.number(),
    r: z.number(),
    w: z.number(),
    pr: z.number(),
    pw: z.number(),
  }),
  ringVersion: z.string(),
  memberStatus: MEMBER_STATUS.nullish(),
  recovery: z.object({
    status: z.string(),
    waitingFor: z.array(z.string()),
    neverComplete: z.array(z.string()).optional(),
  }),
  refusesCopies: z.boolean().optional(),
  claimed: z.boolean().optional(),
  members: z.array(z.object({
    id: z.string(),
    url: z.string(),
    dataId: z.string().optional(),
    memberStatus: MEMBER_STATUS,
  })),
  keys: z.number(),
  bytesOnDisk: z.number().nullable(),
  hints: z.record(z.string(), z.number()),
  peers: z.record(z.string(), z.object({ up: z.boolean() })),
  antiEntropy: z.object({ ready: z.boolean() }),
  warnings: z.array(z.string()),
});

export type NodeStatus = z.infer<typeof STATUS>;

interface Known {
  readonly id: NodeId;
  /** Where it answered; otherwise where the members know it. */
  readonly url: string;
  readonly isLeaving: boolean;
}

export type ReachedMember = Known & { readonly status: NodeStatus };
type UnreachedMember = Known & { readonly failure: AdminError };

export interface Cluster {
  /** All members, also those that are leaving, sorted by id. */
  readonly members: readonly (ReachedMember | UnreachedMember)[];
  readonly reached: readonly [ReachedMember, ...ReachedMember[]];
  readonly unreached: readonly UnreachedMember[];
}

type Answers = Map<string, NodeStatus | AdminError>;

/** Throws {@link AdminError} if no member answers, or if the URLs lead to different clusters. */
export async function findMembers(
  access: Access,
  urls: readonly string[] = access.urls,
): Promise<Cluster> {
  const answers: Answers = new Map();
  const askAll = (all: readonly string[]) =>
    Promise.all(all.map(async (url) => [url, await statusAt(access, url)] as const));
  for (const [url, answer] of await askAll(urls)) answers.set(url, answer);
  const [first, ...others] = statusesIn(answers);
  if (first === undefined) throw noAnswer([...answers.values()] as AdminError[]);
  const stranger = others.find(([, status]) => !isSameCluster(first[1], status));
  if (stranger !== undefined) {
    const message = `${first[0]} and ${stranger[0]} are nodes of different clusters`;
    throw new AdminError(message, EXIT_REFUSED);
  }
  for (;;) {
    const named = statusesIn(answers).flatMap(([, { members }]) => members.filter(isActive));
    const unasked = new Set(named.map(({ url }) => url).filter((url) => !answers.has(url)));
    if (unasked.size === 0) return clusterOf(answers);
    for (const [url, answer] of await askAll([...unasked])) {
      const belongs = answer instanceof AdminError || isSameCluster(first[1], answer);
      answers.set(url, belongs ? answer : unwell(`${url} is a node of another cluster`));
    }
  }
}

/** Asks all members anew. The node that was given may have left since. */
export function findAgain(access: Access, { members }: Cluster): Promise<Cluster> {
  return findMembers(access, members.map(({ url }) => url));
}

/** The member with this id. Throws {@link AdminError} if there is none. */
export function memberNamed({ members }: Cluster, id: NodeId): Cluster["members"][number] {
  const member = members.find((each) => each.id === id);
  if (member !== undefined) return member;
  const ids = members.map((each) => each.id).join(", ");
  throw new AdminError(`'${id}' is not a member: the members are ${ids}`, EXIT_REFUSED);
}

/** The members that answer, but that this one believes down: the link between them is cut. */
export function cutOffFrom({ status }: ReachedMember, { reached }: Cluster): NodeId[] {
  return reached.map(({ id }) => id).filter((id) => status.peers[id]?.up === false);
}

/** The secret stays here until the server has shown that it is a node. */
async function statusAt(access: Access, url: string): Promise<NodeStatus | AdminError> {
  const answer = await access.ask(url, "/status", { isOpen: true }).catch(asFailure);
  const notNode = `${url} is not a Dynamo node: its /status is not that of a node`;
  if (answer instanceof AdminError && ![401, 404].includes(answer.refusal?.status ?? 0)) {
    return answer;
  }
  return STATUS.safeParse(answer).data ?? new AdminError(notNode, EXIT_REFUSED);
}

function clusterOf(answers: Answers): Cluster {
  const statuses = statusesIn(answers);
  const lists = new Map(statuses.map(([, { id, members }]) => [id, members]));
  const members = [...Map.groupBy([...lists.values()].flat(), ({ id }) => id)]
    .filter(([, entries]) => 2 * entries.filter(isActive).length >= entries.length)
    .sort(([a], [b]) => a.localeCompare(b, "en", { numeric: true }))
    .map(([id, entries]): Cluster["members"][number] => {
      const isLeaving = entries.some(({ memberStatus }) => memberStatus === "leaving");
      const known = entries.filter(isActive).map(({ url }) => url);
      // A given URL may be a load balancer, so it is used only if the member's own does not answer.
      const own = statuses.filter(([, status]) => status.id === id);
      const found = own.find(([url]) => known.includes(url)) ?? own[0];
      if (found !== undefined) return { id, url: found[0], isLeaving, status: found[1] };
      const url = known[0] as string;
      const answer = answers.get(url) as NodeStatus | AdminError;
      const failure = answer instanceof AdminError ? answer : unwell(`${url} is '${answer.id}'`);
      return { id, url, isLeaving, failure };
    });
  const [first, ...others] = members.filter((member) => "status" in member);
  const unreached = members.filter((member) => "failure" in member);
  if (first === undefined) throw noAnswer(unreached.map(({ failure }) => failure));
  return { members, reached: [first, ...others], unreached };
}

function statusesIn(answers: Answers): [string, NodeStatus][] {
  return [...answers].filter((entry): entry is [string, NodeStatus] =>
    !(entry[1] instanceof AdminError)
  );
}

function isActive({ memberStatus }: NodeStatus["members"][number]): boolean {
  return memberStatus === "member" || memberStatus === "leaving";
}

/** Members may differ in the cluster's id if its founder has had a new disk. They then share a member. */
function isSameCluster(a: NodeStatus, b: NodeStatus): boolean {
  if (a.cluster !== b.cluster) return false;
  if (a.clusterId !== undefined && a.clusterId === b.clusterId) return true;
  const disks = a.members.flatMap(({ dataId }) => dataId ?? []);
  return disks.length === 0 || b.members.some(({ dataId = "" }) => disks.includes(dataId));
}

function noAnswer(failures: readonly AdminError[]): AdminError {
  const exitCode = Math.max(EXIT_UNWELL, ...failures.map((failure) => failure.exitCode));
  const causes = failures.map(({ message }) => message).join("; ");
  return new AdminError(failures.length === 1 ? causes : `no member answers: ${causes}`, exitCode);
}

function unwell(message: string): AdminError {
  return new AdminError(message, EXIT_UNWELL);
}
