/** A dashboard without sockets or processes, whose routes tests call directly. */
import { manifest } from "../../routes/manifest.ts";
import { collectAssets } from "../../server/assets.ts";
import type { LoadSender } from "../../server/clusters/load_runs.ts";
import { ClusterRegistry } from "../../server/clusters/registry.ts";
import { createDashboard } from "../../server/dashboard.ts";
import { RunStore } from "../../server/runs/run_store.ts";
import { Laboratory } from "../../server/runs/laboratory.ts";
import type { RunRecord } from "../../server/runs/run_record.ts";
import { type PointsOnThread, pointsOnThread } from "../support/points_on_thread.ts";
import { FakeCluster, type FakeNodes, fakeNodes } from "./fake_cluster.ts";

/**
 * A dashboard under test. A test that opens the pages or resources of experiments must dispose of
 * it, because those open a store of runs.
 */
interface Fixture extends AsyncDisposable {
  readonly registry: ClusterRegistry;
  readonly nodes: FakeNodes;
  /** The clusters launched so far. */
  readonly launched: FakeCluster[];
  readonly errors: unknown[];
  readonly handler: (request: Request) => Promise<Response> | Response;
  readonly points: PointsOnThread;
  /** Sends a request as curl on this machine would. */
  ask(path: string, init?: RequestInit): Promise<Response>;
  /** Posts JSON. */
  post(path: string, body?: unknown): Promise<Response>;
  /** Posts a form, as a browser does. */
  submit(path: string, fields: Record<string, string>): Promise<Response>;
}

export const HOST = "127.0.0.1:8000";

async function openLaboratory(
  store: RunStore<RunRecord> | undefined,
  { start }: PointsOnThread,
): Promise<Laboratory> {
  return await Laboratory.open(store ?? await RunStore.open<RunRecord>(null), start);
}

export function dashboardFixture(
  options: {
    readonly loadSender?: LoadSender;
    readonly failure?: string;
    /** The store for the runs of experiments. By default it is in memory. */
    readonly store?: RunStore<RunRecord>;
  } = {},
): Fixture {
  const nodes = fakeNodes();
  const launched: FakeCluster[] = [];
  const errors: unknown[] = [];
  const registry = new ClusterRegistry({
    launch: (launch) => {
      if (options.failure !== undefined) return Promise.reject(new Error(options.failure));
      const cluster = new FakeCluster(launch, nodes.fetch);
      launched.push(cluster);
      return Promise.resolve(cluster);
    },
    loadSender: options.loadSender ?? (() => () => Promise.resolve("ok")),
    fetch: nodes.fetch,
  });
  const points = pointsOnThread();
  let laboratory: Promise<Laboratory> | undefined;
  const scripts = ["islands/cluster.js", "islands/clusters.js", "browser/hydrate.js"];
  const bundles = new Map(scripts.map((path) => [path, new Uint8Array([1])]));
  const assets = Promise.resolve(collectAssets(bundles, null));
  const dashboard = createDashboard({
    manifest,
    registry,
    laboratory: () => laboratory ??= openLaboratory(options.store, points),
    assets,
    onError: (error) => errors.push(error),
    onUndescribed: (route, status) => {
      throw new Error(`${route} answers ${status}, which is not in its API description`);
    },
  });
  const ask = async (path: string, init: RequestInit = {}) => {
    const headers = new Headers(init.headers);
    if (!headers.has("Host")) headers.set("Host", HOST);
    return await dashboard(new Request(`http://${HOST}${path}`, { ...init, headers }));
  };
  return {
    registry,
    nodes,
    launched,
    errors,
    handler: dashboard,
    points,
    ask,
    post: (path, body) =>
      ask(path, {
        method: "POST",
        ...(body === undefined ? {} : {
          headers: { "Content-Type": "application/json" },
          body: JSON.stringify(body),
        }),
      }),
    submit: (path, fields) =>
      ask(path, {
        method: "POST",
        headers: { Origin: `http://${HOST}` },
        body: new URLSearchParams(fields),
      }),
    [Symbol.asyncDispose]: async () => await (await laboratory)?.runs.close(),
  };
}
