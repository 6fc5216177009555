/**
 * Finds all members of a cluster, starting from any of its nodes, and asks each member for its
 * status.
 *
 * One node's list of members may be outdated, or the node may be no member at all. So every node
 * that any list names is asked too. A node counts as a member if at least half of the lists that
 * name it say so.
 */
import type { NodeId } from "../../lib/dynamo/types/ids.ts";
import { whyTooOld } from "../../lib/health/releases.ts";
import type { NodeStatus } from "../../lib/node_api/routes.ts";
import { isNodeStatus } from "../../lib/node_api/status.ts";
import type { ClusterClient } from "./cluster_client.ts";
import { asFailure, ClusterError } from "./cluster_error.ts";

interface Known {
  readonly id: NodeId;
  /**
   * The URL at which the member answered. For a member that did not answer, the URL that the others
   * have for it.
   */
  readonly url: string;
  readonly isLeaving: boolean;
}

export type ReachedMember = Known & { readonly status: NodeStatus };
type UnreachedMember = Known & { readonly failure: ClusterError };

export interface Members {
  /** All members, including those that are leaving, sorted by id. */
  readonly members: readonly (ReachedMember | UnreachedMember)[];
  readonly reached: readonly [ReachedMember, ...ReachedMember[]];
  readonly unreached: readonly UnreachedMember[];
}

type StatusesByUrl = Map<string, NodeStatus | ClusterError>;

/**
 * Finds the cluster's members from the nodes at `urls`. The nodes at `down` are known not to run,
 * and are not asked. Throws {@link ClusterError} if no member answers, or if the URLs lead to
 * different clusters.
 */
export async function findMembers(
  client: ClusterClient,
  urls: readonly string[],
  down: readonly string[] = [],
): Promise<Members> {
  const answers: StatusesByUrl = new Map(down.map((url) => [url, failed(`${url} is not running`)]));
  const askAll = (all: readonly string[]) =>
    Promise.all(all.map(async (url) => [url, await statusAt(client, url)] as const));
  for (const [url, answer] of await askAll(urls)) answers.set(url, answer);
  const [first, ...others] = statusesIn(answers);
  if (first === undefined) throw noAnswer([...answers.values()] as ClusterError[]);
  const stranger = others.find(([, status]) => !isSameCluster(first[1], status));
  if (stranger !== undefined) {
    const message = `${first[0]} and ${stranger[0]} are nodes of different clusters`;
    throw new ClusterError("refused", message);
  }
  for (;;) {
    const named = statusesIn(answers).flatMap(([, { members }]) => members.filter(isActive));
    const unasked = new Set(named.map(({ url }) => url).filter((url) => !answers.has(url)));
    if (unasked.size === 0) return clusterOf(answers);
    for (const [url, answer] of await askAll([...unasked])) {
      const belongs = answer instanceof ClusterError || isSameCluster(first[1], answer);
      answers.set(url, belongs ? answer : failed(`${url} is a node of another cluster`));
    }
  }
}

/**
 * Finds the members again, starting from all known members, as the node that the user named may
 * have left since.
 */
export function findAgain(client: ClusterClient, { members }: Members): Promise<Members> {
  return findMembers(client, members.map(({ url }) => url));
}

/** Returns the member with this id. Throws {@link ClusterError} if there is none. */
export function memberNamed({ members }: Members, id: NodeId): Members["members"][number] {
  const member = members.find((each) => each.id === id);
  if (member !== undefined) return member;
  const ids = members.map((each) => each.id).join(", ");
  throw new ClusterError("refused", `'${id}' is not a member: the members are ${ids}`);
}

/**
 * Returns the members that answer us, but that the given member believes to be down. Its links to
 * them are cut.
 */
export function cutOffFrom({ status }: ReachedMember, { reached }: Members): NodeId[] {
  return reached.map(({ id }) => id).filter((id) => status.peers[id]?.up === false);
}

/**
 * Returns the status of the node at `url`, or an error that says why there is none. A node that is
 * too old counts as having none. No secret is sent, as the server may not be a node.
 */
export async function statusAt(
  client: ClusterClient,
  url: string,
): Promise<NodeStatus | ClusterError> {
  const answer = await client.ask(url, "GET /status").catch(asFailure);
  if (answer instanceof ClusterError && ![401, 404].includes(answer.request?.status ?? 0)) {
    return answer;
  }
  const notNode = `${url} is not a Dynamo node: its /status is not that of a node`;
  if (!isNodeStatus(answer)) return new ClusterError("refused", notNode);
  const tooOld = whyTooOld(url, answer.version);
  return tooOld === null ? answer : new ClusterError("refused", tooOld);
}

/**
 * Builds the list of members from the nodes' statuses. A node is a member if at least half of the
 * lists that name it have it as a member or as leaving.
 */
function clusterOf(answers: StatusesByUrl): Members {
  const statuses = statusesIn(answers);
  const lists = new Map(statuses.map(([, { id, members }]) => [id, members]));
  const members = [...Map.groupBy([...lists.values()].flat(), ({ id }) => id)]
    .filter(([, entries]) => 2 * entries.filter(isActive).length >= entries.length)
    .sort(([a], [b]) => a.localeCompare(b, "en", { numeric: true }))
    .map(([id, entries]): Members["members"][number] => {
      const isLeaving = entries.some(({ memberStatus }) => memberStatus === "leaving");
      const known = entries.filter(isActive).map(({ url }) => url);
      // The member's own URL is preferred, as a URL from the user may lead to a load balancer.
      const own = statuses.filter(([, status]) => status.id === id);
      const found = own.find(([url]) => known.includes(url)) ?? own[0];
      if (found !== undefined) return { id, url: found[0], isLeaving, status: found[1] };
      const url = known[0] as string;
      const answer = answers.get(url) as NodeStatus | ClusterError;
      const failure = answer instanceof ClusterError ? answer : failed(`${url} is '${answer.id}'`);
      return { id, url, isLeaving, failure };
    });
  const [first, ...others] = members.filter((member) => "status" in member);
  const unreached = members.filter((member) => "failure" in member);
  if (first === undefined) throw noAnswer(unreached.map(({ failure }) => failure));
  return { members, reached: [first, ...others], unreached };
}

function statusesIn(answers: StatusesByUrl): [string, NodeStatus][] {
  return [...answers].filter((entry): entry is [string, NodeStatus] =>
    !(entry[1] instanceof ClusterError)
  );
}

function isActive({ memberStatus }: NodeStatus["members"][number]): boolean {
  return memberStatus === "member" || memberStatus === "leaving";
}

/**
 * True if two nodes belong to the same cluster. The clusters' names must be equal. Their ids can
 * differ if the founding node got a new disk, so a member's disk that both know is accepted as
 * proof too. If `a` knows no member's disk, the name is enough.
 */
function isSameCluster(a: NodeStatus, b: NodeStatus): boolean {
  if (a.cluster !== b.cluster) return false;
  if (a.clusterId === b.clusterId) return true;
  const disks = a.members.flatMap(({ dataId }) => dataId ?? []);
  return disks.length === 0 || b.members.some(({ dataId = "" }) => disks.includes(dataId));
}

/** The words that tell a waiting node's answer from that of a node that is stopping. */
export const WAITS = "it waits for a";

/** True if this failure to get a status comes from a node that waits for a cluster. */
export function isWaiting({ message }: ClusterError): boolean {
  return message.includes(WAITS);
}

export function noAnswer(failures: readonly ClusterError[]): ClusterError {
  const kind = failures.some((failure) => failure.kind === "refused") ? "refused" : "failed";
  const causes = failures.map(({ message }) => message).join("; ");
  return new ClusterError(kind, failures.length === 1 ? causes : `no member answers: ${causes}`);
}

function failed(message: string): ClusterError {
  return new ClusterError("failed", message);
}
