/** Requests to a member's `/backup` routes. */
import type { ClusterClient, NodeAddress } from "../../../cluster/client/cluster_client.ts";
import { asFailure, ClusterError } from "../../../cluster/client/cluster_error.ts";
import type { Question } from "../../../lib/client/node_requests.ts";
import type { NodeApi } from "../../../lib/node_api/routes.ts";

/** What export and import need of a client. */
export type Asker = Pick<ClusterClient, "ask" | "timeoutMs">;

/** The member's answer, or why there is none. Throws if the secret is wrong. */
export async function askMember<R extends `${"GET" | "POST"} /backup/records`>(
  access: Asker,
  { id, url }: NodeAddress,
  route: R,
  question: Question<R>,
): Promise<NodeApi[R]["answer"] | ClusterError> {
  const answer = await access.ask(url, route, question).catch(asFailure);
  const failed = (text: string) => new ClusterError("failed", `${url} ${text}`);
  if (!(answer instanceof ClusterError)) {
    return answer.node === id ? answer : failed(`is not ${id}`);
  }
  if (answer.request?.code === "unauthorized") throw answer;
  return answer.request?.code === "not-found"
    ? failed("runs a release without export and import: upgrade it")
    : answer;
}
