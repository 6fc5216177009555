/** The page's client for the dashboard's API of one cluster. */
import type { AutoscaleSettings } from "../../lib/autoscale/live_settings.ts";
import type { Shape } from "../../lib/node_api/routes.ts";
import type {
  ActiveFault,
  ChangeKind,
  ChangePlan,
  ClusterAct,
  ClusterDetail,
  ClusterSummary,
  FaultOrder,
  LoadRunView,
  NodeAct,
  ReadEnvelope,
  WriteEnvelope,
} from "../../contract/api.ts";
import { type ApiResult, askApi, type Fetch, jsonInit } from "../../contract/ask_api.ts";

export interface ReadOptions {
  /** The id of the node to ask. If undefined, any running node is asked. */
  readonly node?: string | undefined;
  readonly r?: number | undefined;
}

export interface PageQuery {
  readonly prefix: string;
  /** The cursor at which the previous page of keys ended. Empty for the first page. */
  readonly after: string;
  readonly limit: number;
}

interface WriteOptions {
  readonly node?: string | undefined;
  readonly w?: number | undefined;
  readonly context?: string | undefined;
}

/** With this header, a node answers in JSON, which includes how each replica answered. */
const ACCEPT_JSON = { Accept: "application/json" };
const PLAIN_TEXT = { "Content-Type": "text/plain; charset=utf-8" };

/** A membership change that the user requests. */
export interface WantedChange {
  readonly kind: ChangeKind;
  /** The node to remove or to replace. */
  readonly node?: string | undefined;
  readonly weight?: number | undefined;
  readonly zone?: string | undefined;
}

export class ClusterApi {
  readonly #base: string;
  readonly #fetch: Fetch;

  constructor(clusterId: string, fetchFrom: Fetch = (url, init) => fetch(url, init)) {
    this.#base = `/api/clusters/${encodeURIComponent(clusterId)}`;
    this.#fetch = fetchFrom;
  }

  get eventsUrl(): string {
    return `${this.#base}/events`;
  }

  cluster(): Promise<ApiResult<ClusterDetail>> {
    return this.#call("", {});
  }

  /** Stops or restarts all nodes. */
  actOnAll(act: ClusterAct): Promise<ApiResult<ClusterDetail>> {
    return this.#call(`/${act}`, { method: "POST" });
  }

  loads(): Promise<ApiResult<{ readonly runs: readonly LoadRunView[] }>> {
    return this.#call("/load", {});
  }

  act(node: string, act: NodeAct): Promise<ApiResult<unknown>> {
    return this.#call(`/nodes/${encodeURIComponent(node)}/${act}`, { method: "POST" });
  }

  /** Asks for the plan of a membership change. No data moves until the plan is committed. */
  planChange(change: WantedChange): Promise<ApiResult<ChangePlan>> {
    return this.#change(change, "plan=true");
  }

  /** Commits the change exactly as planned. */
  commitChange(change: WantedChange, planId: string): Promise<ApiResult<ChangePlan>> {
    return this.#change(change, `planId=${encodeURIComponent(planId)}`);
  }

  /** Tells the server that the plan will not be committed. */
  discardPlan(planId: string): Promise<ApiResult<unknown>> {
    return this.#call(`/plans/${encodeURIComponent(planId)}`, { method: "DELETE" });
  }

  /** Accepts the loss of the lost and doubtful ranges, provided that they still match `planId`. */
  acceptLoss(planId: string): Promise<ApiResult<unknown>> {
    return this.#call(`/accept-loss?planId=${encodeURIComponent(planId)}`, { method: "POST" });
  }

  #change({ kind, node = "", weight, zone }: WantedChange, query: string) {
    const path = `/nodes/${encodeURIComponent(node)}`;
    switch (kind) {
      case "add":
        return this.#call<ChangePlan>(`/nodes?${query}`, jsonInit("POST", { weight, zone }));
      // Forcing is safe here: the page shows the plan, with any data that it would lose, before the
      // user commits.
      case "remove":
        return this.#call<ChangePlan>(`${path}?${query}&force=true`, { method: "DELETE" });
      case "replace":
        return this.#call<ChangePlan>(`${path}/replace?${query}&force=true`, { method: "POST" });
    }
  }

  /**
   * Reads a key. An absent key yields a 404 problem, which may carry the context of its tombstone.
   */
  get(key: string, { node, r }: ReadOptions): Promise<ApiResult<ReadEnvelope>> {
    return this.#call(kvPath(key, { node, r }), { headers: ACCEPT_JSON });
  }

  list(page: PageQuery, options: ReadOptions): Promise<ApiResult<Shape<"Listing">>> {
    return this.#call(`/kv${searchOf({ ...options, ...page })}`, {});
  }

  put(key: string, value: string, options: WriteOptions): Promise<ApiResult<WriteEnvelope>> {
    return this.#call(kvPath(key, { node: options.node, w: options.w }), {
      method: "PUT",
      headers: { ...ACCEPT_JSON, ...PLAIN_TEXT, ...contextHeader(options.context) },
      body: value,
    });
  }

  remove(key: string, options: WriteOptions): Promise<ApiResult<WriteEnvelope>> {
    return this.#call(kvPath(key, { node: options.node, w: options.w }), {
      method: "DELETE",
      headers: { ...ACCEPT_JSON, ...contextHeader(options.context) },
    });
  }

  /** Injects a fault, which lasts until it is ended. */
  beginFault(order: FaultOrder): Promise<ApiResult<ActiveFault>> {
    return this.#call("/faults", jsonInit("POST", order));
  }

  /** Ends the fault with this id, or all faults if no id is given. */
  endFaults(id?: number): Promise<ApiResult<unknown>> {
    return this.#call(id === undefined ? "/faults" : `/faults/${id}`, { method: "DELETE" });
  }

  /** Turns the autoscaler on with these settings, or off if they are null. */
  autoscale(settings: AutoscaleSettings | null): Promise<ApiResult<unknown>> {
    return this.#call(
      "/autoscale",
      settings === null ? { method: "DELETE" } : jsonInit("PUT", settings),
    );
  }

  startLoad(body: Readonly<Record<string, unknown>>): Promise<ApiResult<LoadRunView>> {
    return this.#call("/load", jsonInit("POST", body));
  }

  /** Fetches one load run, including its time series. */
  load(run: number): Promise<ApiResult<LoadRunView>> {
    return this.#call(`/load/${run}`, {});
  }

  /**
   * Fetches the load runs of the dashboard's other clusters, skipping any cluster that has just
   * ended.
   */
  async otherLoads(): Promise<readonly LoadRunView[]> {
    const listed = await askApi<{ clusters: ClusterSummary[] }>(this.#fetch, "/api/clusters");
    const others = (listed.ok ? listed.value.clusters : []).map(({ id }) => this.of(id))
      .filter((other) => other.#base !== this.#base);
    const answers = await Promise.all(others.map((other) => other.loads()));
    return answers.flatMap((answer) => answer.ok ? answer.value.runs : []);
  }

  /** Returns a client for another cluster of the same dashboard. */
  of(clusterId: string): ClusterApi {
    return new ClusterApi(clusterId, this.#fetch);
  }

  changeLoad(
    run: number,
    change: { readonly name?: string; readonly kept?: boolean },
  ): Promise<ApiResult<LoadRunView>> {
    return this.#call(`/load/${run}`, jsonInit("PUT", change));
  }

  deleteLoad(run: number): Promise<ApiResult<unknown>> {
    return this.#call(`/load/${run}`, { method: "DELETE" });
  }

  /** Returns the URL of one file of a load run's report. */
  loadFile(run: number, file: string): string {
    return `${this.#base}/load/${run}/files/${file}`;
  }

  stopLoad(run: number): Promise<ApiResult<LoadRunView>> {
    return this.#call(`/load/${run}/stop`, { method: "POST" });
  }

  clearLoads(): Promise<ApiResult<unknown>> {
    return this.#call("/load", { method: "DELETE" });
  }

  #call<T>(path: string, init: RequestInit): Promise<ApiResult<T>> {
    return askApi(this.#fetch, this.#base + path, init);
  }
}

type Query = Record<string, string | number | undefined>;

function kvPath(key: string, query: Query): string {
  return `/kv/${encodeURIComponent(key)}${searchOf(query)}`;
}

function searchOf(query: Query): string {
  const search = new URLSearchParams();
  for (const [name, value] of Object.entries(query)) {
    if (value !== undefined) search.set(name, String(value));
  }
  return search.size === 0 ? "" : `?${search}`;
}

function contextHeader(context: string | undefined): Record<string, string> {
  return context === undefined ? {} : { "X-Dynamo-Context": context };
}
