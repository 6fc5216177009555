/** Diagnoses a cluster from its nodes' last statuses, with the same findings as `admin status`. */
import type { ClusterSummary, Diagnosis } from "../../contract/api.ts";
import { clusterViewOf, shownLosses } from "../../contract/cluster/losses.ts";
import { Ring } from "../../lib/dynamo/ring/ring.ts";
import type { RingState } from "../../lib/dynamo/ring/ring_state.ts";
import { findingsOf } from "../../lib/health/findings.ts";
import type { ClusterView } from "../../lib/health/health.ts";
import { type Losses, lossesOf } from "../../lib/health/losses.ts";
import type { Asker } from "../../lib/health/situation.ts";

export const NOT_EXAMINED: Diagnosis = { lost: null, doubtful: null, findings: [] };

export interface Examination {
  readonly view: ClusterView;
  readonly asker: Asker;
  readonly losses: Losses;
  readonly shown: Diagnosis;
}

/**
 * Returns the cluster's losses and findings. `secretFile` is the secret of a launched cluster. The
 * commands in the advice name it, so that they run as shown.
 */
export function examine(
  ring: RingState,
  { config, nodes }: ClusterSummary,
  secretFile: string | null,
): Examination {
  const view = clusterViewOf(Ring.over(ring, config.n), nodes);
  const urls = new Map(nodes.map(({ id, url }) => [id, url]));
  const asker = { config, urls, flags: secretFile === null ? [] : ["--secret-file", secretFile] };
  const losses = lossesOf(view);
  const shown = { ...shownLosses(losses), findings: findingsOf(view, asker) };
  return { view, asker, losses, shown };
}
