/** The requests that export and import send to a member's `/backup` routes. */
import type { ClusterClient, NodeAddress } from "../../../cluster/client/cluster_client.ts";
import { asFailure, ClusterError } from "../../../cluster/client/cluster_error.ts";
import type { Question } from "../../../lib/client/node_requests.ts";
import type { NodeApi } from "../../../lib/node_api/routes.ts";
import type { HeldVersions } from "../../../nodes/backup/messages.ts";

/** The part of a cluster client that export and import use. */
export type BackupClient = Pick<ClusterClient, "ask" | "timeoutMs">;

/**
 * Sends a request to a member's `/backup` route, and returns the answer or the error. Throws only
 * if the secret is wrong.
 */
export async function askMember<R extends Extract<keyof NodeApi, `${string} /backup/${string}`>>(
  access: BackupClient,
  { id, url }: NodeAddress,
  route: R,
  question: Question<R>,
): Promise<NodeApi[R]["answer"] | ClusterError> {
  const answer = await access.ask(url, route, question).catch(asFailure);
  if (!(answer instanceof ClusterError)) {
    return answer.node === id ? answer : new ClusterError("failed", `${url} is not ${id}`);
  }
  if (answer.code === "unauthorized") throw answer;
  return answer;
}

/**
 * Returns the versions that the member holds of each key, with digests in place of values, or the
 * error if the request fails. A key's entry is null if the member cannot read its record.
 */
export async function askVersions(
  access: BackupClient,
  member: NodeAddress,
  keys: readonly string[],
  timeoutMs: number,
): Promise<HeldVersions["versions"] | ClusterError> {
  const question = { body: { keys }, timeoutMs };
  const answer = await askMember(access, member, "POST /backup/lookup", question);
  return answer instanceof ClusterError ? answer : answer.versions;
}
