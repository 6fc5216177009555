/** Shows a cluster's configuration, and explains its N, R and W. */
import type { ClusterSummary } from "../contract/api.ts";
import { changedSettings } from "../contract/forms/launch_fields.ts";
import { formatShare } from "../lib/text/format.ts";
import { explainQuorum } from "./quorum.ts";

const PARTITIONINGS = {
  "equal-partitions": "equal partitions",
  "random-tokens": "random tokens",
  "random-tokens-equal-partitions": "random tokens over equal partitions",
};
const MODES = {
  "dvv": "dotted version vectors",
  "vector-clock": "plain vector clocks",
  "lww": "last writer wins",
};

export function ConfigFacts({ cluster }: { readonly cluster: ClusterSummary }) {
  const { config, latency, loss, warnings } = cluster;
  const quorum = explainQuorum(config.n, config.r, config.w, cluster.nodes.length || undefined);
  const facts: [string, string | number, string][] = [
    ["N", config.n, "copies of each key"],
    ["R", config.r, "nodes must answer a get"],
    ["W", config.w, "nodes must commit a put"],
  ];
  const changed = changedSettings(config);
  return (
    <div class="facts">
      <dl class="nrw">
        {facts.map(([name, value, why]) => (
          <div key={name}>
            <dt>{name}</dt>
            <dd>
              {value} <span>{why}</span>
            </dd>
          </div>
        ))}
      </dl>
      <p>
        {quorum !== null && <>{quorum.rule}. {quorum.meaning}</>}
      </p>
      {warnings.length > 0 && (
        <ul class="warnings">
          {warnings.map((warning) => <li key={warning}>{warning}</li>)}
        </ul>
      )}
      <p class="small">
        Partitioning: {PARTITIONINGS[config.partitioning]}. Versions:{" "}
        {MODES[config.mode]}. Coordinator: {config.coordinator}.
        {!cluster.isAttached && (
          <>
            {" "}Injected latency: {latency === null ? "none" : (
              <>
                <code>{latency}</code> ms
              </>
            )}.
          </>
        )}
        {loss > 0 && ` Lost messages: ${formatShare(loss)}.`}
      </p>
      {changed.length > 0 && (
        <p class="small">
          Not at their defaults: {changed.map(([name, value], i) => (
            <span key={name}>
              {i > 0 && ", "}
              {name} {value}
            </span>
          ))}.
        </p>
      )}
    </div>
  );
}
