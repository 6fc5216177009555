/** The requests that export and import send to a member's `/backup` routes. */
import { Buffer } from "node:buffer";
import type { ClusterClient, NodeAddress } from "../../../cluster/client/cluster_client.ts";
import { asFailure, ClusterError } from "../../../cluster/client/cluster_error.ts";
import type { Question } from "../../../lib/client/node_requests.ts";
import type { Siblings, Version } from "../../../lib/dynamo/versions/versions.ts";
import type { NodeApi, Shape } from "../../../lib/node_api/routes.ts";
import { type HeldVersions, withDigests } from "../../../nodes/backup/messages.ts";

const KEYS_AT_ONCE = 16;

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
  const failed = (text: string, request?: ClusterError["request"]) =>
    new ClusterError("failed", `${url} ${text}`, request);
  if (!(answer instanceof ClusterError)) {
    return answer.node === id ? answer : failed(`is not ${id}`);
  }
  if (answer.request?.code === "unauthorized") throw answer;
  return answer.request?.code === "not-found"
    ? failed("runs a release without export and import: upgrade it", answer.request)
    : answer;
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
  if (!(answer instanceof ClusterError)) return answer.versions;
  if (answer.code !== "not-found") return answer;
  // A node of release 0.2.0 lacks `POST /backup/lookup`, so it is asked key by key.
  const versions: (Siblings | null)[] = [];
  try {
    for (let at = 0; at < keys.length; at += KEYS_AT_ONCE) {
      const some = keys.slice(at, at + KEYS_AT_ONCE);
      versions.push(...await Promise.all(some.map((key) => askRecord(access, member, key))));
    }
  } catch (error) {
    return asFailure(error);
  }
  return versions;
}

async function askRecord(
  access: BackupClient,
  { url }: NodeAddress,
  key: string,
): Promise<Siblings | null> {
  const record = await access.ask(url, "GET /debug/keys/{key}", { key }).catch(asFailure);
  if (!(record instanceof ClusterError)) return withDigests(record.siblings.map(storedVersion));
  if (record.code === "absent") return [];
  if (record.code === "storage-failed") return null;
  throw record;
}

function storedVersion({ value, valueBase64, deleted: _, ...rest }: Shape<"Version">): Version {
  const base64 = value === undefined ? valueBase64 : Buffer.from(value).toString("base64");
  return { ...rest, value: base64 ?? null };
}
