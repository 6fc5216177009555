/**
 * Attaches the dashboard to a cluster that it did not launch. Each failure to do so names its
 * cause.
 */
import { ClusterClient } from "../../cluster/client/cluster_client.ts";
import { asFailure, ClusterError } from "../../cluster/client/cluster_error.ts";
import { noAnswer, statusAt } from "../../cluster/client/members.ts";
import { trustingFetch } from "../../cluster/client/trust.ts";
import type { Fetch } from "../../lib/client/http.ts";
import { tryKvAccess } from "../../lib/client/node_requests.ts";
import type { NodeId } from "../../lib/dynamo/types/ids.ts";
import { type Identity, initialConfigDifference } from "../../nodes/host/node_identity.ts";
import { askCluster, identityAt } from "../../nodes/process/ask_peers.ts";
import { type ClusterView, membershipIn } from "../../nodes/process/cluster_choice.ts";
import { AttachedCluster } from "./attached_cluster.ts";
import type { Credentials } from "./attached_fetch.ts";

const TIMEOUT_MS = 5_000;
const NO_TOKEN = "The nodes demand a token for /kv, so the dashboard cannot get or put keys. " +
  "Start it with --kv-token-file.";

interface Contact {
  readonly url: string;
  readonly identity: Identity;
  readonly view: ClusterView;
  readonly lacksToken: boolean;
}

/**
 * Contacts the nodes at `urls`, and returns their cluster. At least one must answer, and `warn` is
 * called for each that does not. Throws {@link ClusterError}.
 */
export async function attach(
  urls: readonly string[],
  credentials: Credentials,
  warn: (text: string) => void,
): Promise<AttachedCluster> {
  const send = trustingFetch(credentials);
  const client = new ClusterClient({
    secret: credentials.secret,
    fetch: send,
    timeoutMs: TIMEOUT_MS,
  });
  const outcomes = await Promise.all(
    urls.map((url) => contactAt(url, client, credentials, send).catch(asFailure)),
  );
  const failures = outcomes.filter((outcome) => outcome instanceof ClusterError);
  const contacts = outcomes.filter((outcome): outcome is Contact => "view" in outcome);
  const [first] = contacts;
  if (first === undefined) throw noAnswer(failures);
  for (const { message } of failures) warn(message);
  const { initialConfig, state } = first.view;
  const membership = membershipIn(first.view, "");
  const urlOverrides = new Map<NodeId, string>();
  for (const { url, identity, view } of contacts) {
    const difference = initialConfigDifference(initialConfig, state, identity);
    if (difference !== null) {
      throw new ClusterError(
        "refused",
        `${url} is not in the cluster of ${first.url}: ${difference}`,
      );
    }
    if (view.state !== undefined) membership.merge(view.state);
    const own = membership.entry(identity.id)?.member.url ?? url;
    if (own === url) continue;
    const status = await statusAt(client, own);
    if (status instanceof ClusterError || status.id !== identity.id) {
      urlOverrides.set(identity.id, url);
    }
  }
  const warnings = contacts.some(({ lacksToken }) => lacksToken) ? [NO_TOKEN] : [];
  const view = { initialConfig, state: membership.state() };
  return new AttachedCluster(view, credentials, urlOverrides, warnings);
}

async function contactAt(
  url: string,
  client: ClusterClient,
  credentials: Credentials,
  send: Fetch,
): Promise<Contact> {
  const status = await statusAt(client, url);
  if (status instanceof ClusterError) throw status;
  // This request needs the secret, so it throws if the node does not accept it.
  await client.transfers(url);
  const probe = { secret: credentials.token, timeoutMs: TIMEOUT_MS };
  const lacksToken = await tryKvAccess(url, probe, send) === "token";
  if (lacksToken && credentials.token !== undefined) {
    const advice = "check --kv-token-file or DYNAMO_KV_TOKEN";
    throw new ClusterError("refused", `${url} refuses the token: ${advice}`);
  }
  const view = await askCluster(url, credentials);
  if (view.kind !== "cluster") {
    throw new ClusterError(
      view.kind === "refused" ? "refused" : "failed",
      `${url}: ${view.reason}`,
    );
  }
  const identity = await identityAt(url, credentials);
  if (identity === null) throw new ClusterError("failed", `${url} has stopped answering`);
  return { url, identity, view, lacksToken };
}
