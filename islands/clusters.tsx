/** The page that lists the running clusters, and has the form that starts a new one. */
import { useSignal } from "@preact/signals";
import { useEffect } from "preact/hooks";
import { ClusterActs } from "../components/cluster_acts.tsx";
import { FailureText } from "../components/failure_text.tsx";
import { askApi } from "../contract/ask_api.ts";
import { formatRanges, plural } from "../lib/text/format.ts";
import { LaunchForm } from "./clusters/launch_form.tsx";
import type { ClusterSummary, Problem } from "../contract/api.ts";
import type { FieldValues } from "../contract/forms/fields.ts";

export interface ClustersPageProps {
  readonly clusters: readonly ClusterSummary[];
  /** The initial values of the launch form. */
  readonly values: FieldValues;
  readonly problem: Problem | null;
}

const REFRESH_MS = 1_500;

export default function ClustersPage(props: ClustersPageProps) {
  const clusters = useSignal(props.clusters);
  useEffect(() => {
    const timer = setInterval(async () => {
      const answer = await askApi<{ clusters: ClusterSummary[] }>(fetch, "/api/clusters");
      // While the server does not answer, the page keeps showing the last list.
      if (answer.ok) clusters.value = answer.value.clusters;
    }, REFRESH_MS);
    return () => clearInterval(timer);
  }, []);
  return (
    <>
      <header class="lede">
        <h1>Real clusters</h1>
        <p>
          A cluster is a working Dynamo store: real processes on this machine that partition,
          replicate and version your keys as Amazon’s Dynamo paper describes. Start one, put it
          under load, break it, and watch what happens.
        </p>
      </header>
      <div class="front">
        <section aria-labelledby="running-title">
          <h2 id="running-title">Running now</h2>
          {clusters.value.length === 0
            ? <p class="empty">No cluster is running. Start one with the form.</p>
            : (
              <ul class="clusters">
                {clusters.value.map((each) => <ClusterItem key={each.id} cluster={each} />)}
              </ul>
            )}
        </section>
        <section id="start" aria-labelledby="start-title">
          <h2 id="start-title">Start a cluster</h2>
          <LaunchForm checked={props.values} problem={props.problem} />
          <p class="small">
            Programs can do all that these pages do through the <a href="/api/docs">API</a>.
          </p>
        </section>
      </div>
    </>
  );
}

function ClusterItem({ cluster }: { readonly cluster: ClusterSummary }) {
  const { config, nodes } = cluster;
  const running = nodes.filter((node) => node.state === "running");
  const size = running.length === nodes.length
    ? plural(running.length, "node")
    : `${running.length} of ${plural(nodes.length, "node")} running`;
  return (
    <li>
      <a href={`/clusters/${cluster.id}`}>{cluster.id}</a>
      <p>
        {cluster.state === "starting" && <span aria-busy="true">starting</span>}
        {cluster.state === "failed" && <span class="state state-crashed">did not start</span>}
        {cluster.state === "running" && size}
        {cluster.state === "ending" && "ending"}
        {cluster.isAttached && ", attached"}
        , N {config.n}, R {config.r}, W {config.w}
        {cluster.latency !== null && (
          <>
            , latency <code>{cluster.latency}</code>
          </>
        )}
      </p>
      {cluster.lost !== null && <p class="problem">Lost: {formatRanges(cluster.lost)}</p>}
      {cluster.doubtful !== null && (
        <p class="problem">
          In doubt: {cluster.doubtful.ranges > 0 ? formatRanges(cluster.doubtful) : "sloppy writes"}
        </p>
      )}
      {cluster.failure !== null && (
        <div class="problem">
          <FailureText text={cluster.failure} />
        </div>
      )}
      {running[0] !== undefined && !cluster.isAttached && (
        <pre
          class="curl"
          tabIndex={0}
          aria-label={`A curl command for ${cluster.id}`}
        >curl -X PUT --data-binary hello {running[0].url}/kv/greeting</pre>
      )}
      <ClusterActs cluster={cluster} />
    </li>
  );
}
