/** A soak's lost ranges, as `admin` finds and accepts them. */
import { MembershipClient } from "../../lib/client/membership_client.ts";
import type { Position } from "../../lib/dynamo/ring/position.ts";
import type { RunningCluster } from "../../nodes/cluster/launcher.ts";
import { readSecret } from "../../nodes/process/secret.ts";
import { Access } from "../admin/access.ts";
import { readLoss } from "../admin/loss.ts";
import { findMembers } from "../admin/members.ts";

const REQUEST_TIMEOUT_MS = 10_000;

type Cluster = Pick<RunningCluster, "nodes" | "secretFile">;

/** The starts of the lost ranges, and the URLs of their owners. Throws `AdminError`. */
export async function findLoss(
  { nodes, secretFile }: Cluster,
): Promise<{ readonly starts: readonly Position[]; readonly owners: readonly string[] }> {
  const url = nodes.filter(({ state }) => state === "running").map((node) => node.url);
  const access = new Access({ url, secretFile, timeout: REQUEST_TIMEOUT_MS });
  const members = await findMembers(access);
  const { starts, waitingFor } = await readLoss(access, members);
  const owners = members.reached.filter(({ id }) => waitingFor.includes(id));
  return { starts, owners: owners.map((owner) => owner.url) };
}

/** Accepts the loss of the ranges that are lost, and returns their number. */
export async function acceptLoss(cluster: Cluster): Promise<number> {
  const { starts, owners } = await findLoss(cluster);
  const client = new MembershipClient(await readSecret(cluster.secretFile));
  await Promise.all(owners.map((url) => client.acceptLoss(url, starts)));
  return starts.length;
}
