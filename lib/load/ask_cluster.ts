/**
 * Fetches the size, the quorums and the injected latency of the cluster under load, for the report.
 * The server may be a node or the dashboard.
 */
import { z } from "zod";
import { attemptHttp, type Fetch } from "../client/http.ts";
import { Status } from "../node_api/status.ts";
import type { LoadedCluster } from "./loaded_cluster.ts";

/**
 * The fields that are read from the server's answer. A node's status lists `members`, while the
 * dashboard lists `nodes`.
 */
const Settings = Status.pick({ latency: true }).extend({
  config: z.object({ n: z.number(), r: z.number(), w: z.number() }),
  loss: Status.shape.loss.default(0),
  members: z.array(Status.shape.members.element.pick({ memberStatus: true }).partial()).optional(),
  nodes: z.array(z.unknown()).optional(),
});

interface Asked {
  readonly r?: number | undefined;
  readonly w?: number | undefined;
  readonly timeoutMs: number;
  readonly token: string | undefined;
}

/**
 * Returns the settings of the cluster at the URL `base`, or null if the server does not report
 * them.
 */
export async function askCluster(
  base: string,
  fetch: Fetch,
  { r, w, timeoutMs, token }: Asked,
): Promise<LoadedCluster | null> {
  const url = /\/api\/clusters\/[^/]+$/.test(base) ? base : `${base}/status`;
  const answer = await attemptHttp(fetch, { method: "GET", url, timeoutMs, secret: token });
  if (!("response" in answer)) return null;
  const { data } = Settings.safeParse(await answer.response.json().catch(() => null));
  const nodes = data?.nodes ??
    data?.members?.filter(({ memberStatus }) => !["left", "removed"].includes(memberStatus ?? ""));
  if (data === undefined || nodes === undefined) return null;
  const { config, latency, loss } = data;
  const quorums = { n: config.n, r: r ?? config.r, w: w ?? config.w };
  return { nodes: nodes.length, ...quorums, latency, loss, faults: [] };
}
