/** The three ways on from the stage: the lessons, the workbench and a real cluster. */
import { useSignal } from "@preact/signals";
import { useEffect } from "preact/hooks";
import { FailureText } from "../../components/failure_text.tsx";
import type { ClusterSummary } from "../../contract/api.ts";
import { commandLine } from "../../lib/text/command.ts";

/** A real cluster, with the URL of a running node, or the reason why it did not start. */
export interface RealCluster {
  readonly id: string;
  readonly url: string | null;
  readonly failure: string | null;
}

export function realClusterOf({ id, isAttached, nodes, failure }: ClusterSummary): RealCluster {
  // Offer no node of an attached cluster: the page's example put would overwrite a key of its
  // users.
  const node = isAttached ? undefined : nodes.find(({ state }) => state === "running");
  return { id, url: node?.url ?? null, failure };
}

export function WaysOn({ cluster }: { readonly cluster: RealCluster | null }) {
  return (
    <nav class="ways-on" aria-label="Ways on">
      <h2>Where to go next</h2>
      <p>
        <a href="/learn">The lessons</a> explain one idea at a time.
      </p>
      <p>
        <a href="/experiments/own">The workbench</a> measures what a setting costs.
      </p>
      {cluster === null
        ? (
          <p>
            A real cluster runs this code as processes, and answers curl. Start one with{" "}
            <code>{commandLine("start")}</code>.
          </p>
        )
        : <ClusterLink {...cluster} />}
    </nav>
  );
}

function ClusterLink(served: RealCluster) {
  const latest = useSignal(served);
  // The page may have been served while the nodes were starting. If the dashboard cannot say more,
  // what it served stays.
  useEffect(() => {
    if (served.url !== null) return;
    fetch(`/api/clusters/${served.id}`).then((response) => response.json())
      .then((summary) => latest.value = realClusterOf(summary)).catch(() => {});
  }, []);
  const cluster = latest.value;
  const { id, url } = cluster;
  return (
    <div class="cart-real">
      <p>
        <a href={`/clusters/${id}`}>The real cluster “{id}”</a> runs this code as processes.
      </p>
      {url !== null && <p class="curl">curl -X PUT -d milk {url}/kv/cart</p>}
      <StartFailure {...cluster} />
    </div>
  );
}

export function StartFailure({ id, failure }: RealCluster) {
  return failure === null ? null : (
    <div class="problem">
      <strong>The real cluster “{id}” did not start</strong>
      <FailureText text={failure} />
    </div>
  );
}
