/**
 * The header of a cluster's page: the cluster's name, connection state, configuration and actions.
 */
import { ClusterActs } from "../../components/cluster_acts.tsx";
import { ConfigFacts } from "../../components/config_facts.tsx";
import { plural } from "../../lib/text/format.ts";
import { ServerControls } from "./server_controls.tsx";
import type { ModelProps } from "./cluster_model.ts";
import { FindingsFold } from "./findings.tsx";

export function ClusterHead({ model }: ModelProps) {
  const cluster = model.cluster.value;
  const { n, r, w } = cluster.config;
  return (
    <header class="row cluster-head">
      <h1>{cluster.id}</h1>
      <ConnectionMark model={model} />
      <details class="fold">
        <summary>
          N {n}, R {r}, W {w}
          {cluster.nodes.length > 0 && `, ${plural(cluster.nodes.length, "node")}`}
          {cluster.isAttached && ", attached"}
          {cluster.warnings.length > 0 && (
            <span class="fold-warning">, {plural(cluster.warnings.length, "warning")}</span>
          )}
        </summary>
        <div class="fold-content">
          <ConfigFacts cluster={cluster} />
        </div>
      </details>
      <FindingsFold model={model} />
      <ServerControls model={model}>
        <ClusterActs cluster={cluster} onAct={(act) => void model.actOnAll(act)} />
      </ServerControls>
    </header>
  );
}

function ConnectionMark({ model }: ModelProps) {
  const labels = {
    static: "as of page load",
    connecting: "connecting",
    live: "running",
    lost: "not connected",
    gone: "gone",
    starting: "starting",
    failed: "failed",
    paused: "paused",
    stopped: "stopped",
    down: "down",
    unreachable: "no reply",
  };
  const liveness = model.liveness.value;
  return <p class={`small connection connection-${liveness}`} role="status">{labels[liveness]}</p>;
}
