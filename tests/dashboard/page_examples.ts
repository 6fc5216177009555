/** Example events and runs of the API, for the tests of the pages' models. */
import type {
  ClusterDetail,
  LoadRunView,
  NodeStatus,
  NodeView,
  ProtocolEvent,
} from "../../contract/api.ts";
import { makeInitialRing } from "../../lib/dynamo/ring/initial_ring.ts";
import { clusterConfig } from "../../lib/dynamo/types/config.ts";
import { Tally } from "../../lib/experiments/workload/tally.ts";
import { SeededRandom } from "../../lib/random/seeded.ts";

type RequestEvent = Extract<ProtocolEvent, { type: "request" }>;

/** Returns the event of a get of `k` through n1, with R = 2 and three replicas. */
export function requestEvent(change: Partial<RequestEvent> = {}): RequestEvent {
  return {
    type: "request",
    method: "get",
    key: "k",
    outcome: "ok",
    tookUs: 2_100,
    needed: 2,
    node: "n1",
    at: 1_700_000_000_000,
    replicas: [
      { node: "n1", primary: true, outcome: "answered", sentUs: 0, answeredUs: 400 },
      { node: "n2", primary: true, outcome: "answered", sentUs: 100, answeredUs: 9_000 },
      { node: "n3", primary: true, outcome: "answered", sentUs: 100, answeredUs: 2_100 },
    ],
    ...change,
  };
}

/** Returns a finished load run of puts or gets with these latencies, in milliseconds. */
export function runOf(run: number, operation: "get" | "put", latencies: number[]): LoadRunView {
  const tally = new Tally();
  for (const ms of latencies) tally.count("ok", ms);
  const result = tally.result(operation, 1_000);
  const { length } = latencies;
  const figures = latencies.map((ms) => ({ operation, ok: 1, p50Ms: ms, p99Ms: ms }));
  return {
    run,
    name: `${operation} #${run}`,
    kept: false,
    state: "done",
    plan: {
      workload: `${operation}s`,
      operation,
      count: length,
      concurrency: 10,
      rampUpSeconds: 0,
      keys: "uniform",
      keyCount: 1_000,
      valueBytes: 100,
      fill: false,
      to: "any",
      thresholds: [],
    },
    cluster: { id: "a", nodes: 5, n: 3, r: 2, w: 2, latency: null, loss: 0, faults: [] },
    startedAt: "2026-01-01T00:00:00.000Z",
    filled: null,
    done: length,
    failed: 0,
    failure: null,
    result,
    findings: {
      all: result,
      operations: [result],
      errors: [],
      absent: 0,
      missed: 0,
      unsent: 0,
      // The run has one request per second.
      points: figures.map((figure, i) => ({
        atSeconds: i,
        seconds: 1,
        operations: [figure],
        errors: [],
      })),
      thresholds: [],
    },
    moments: [],
  };
}

/** Returns the status of an idle node, with `change` applied. */
export function nodeStatus(change: Partial<NodeStatus> = {}): NodeStatus {
  return {
    ready: true,
    dataId: "disk",
    memberStatus: "member",
    refusesCopies: false,
    recovery: { status: "settled", cause: null, ranges: 0, waitingFor: [] },
    uptimeMs: 1,
    keys: 1,
    liveKeys: null,
    deletedKeys: null,
    bytesOnDisk: 1,
    requests: { inFlight: 0, served: 1, failed: 0 },
    memory: { rssBytes: 1, heapUsedBytes: 1 },
    hints: {},
    peers: {},
    repairs: {
      paused: false,
      ready: true,
      underWay: null,
      last: {},
      keysRepaired: 0,
      comparedBytes: 0,
      copiedBytes: 0,
    },
    warnings: [],
    servedPerSecond: 0,
    ...change,
  };
}

const config = clusterConfig({ cluster: "a" });
const members = ["n1", "n2", "n3"].map((id) => ({ id, weight: 1 }));
const plan = { partitioning: config.partitioning, partitions: 16, tokensPerNode: 1, n: config.n };
const ring = makeInitialRing(members, plan, SeededRandom.from(1));

/** Returns a node as the API shows it, with `change` applied. */
export function nodeView(id: string, change: Partial<NodeView> = {}): NodeView {
  const url = "http://127.0.0.1:1";
  return {
    id,
    url,
    isLaunched: true,
    pid: 1,
    state: "running",
    exit: null,
    status: null,
    mark: 0,
    ...change,
  };
}

/** Returns a running cluster of three nodes, with `change` applied. */
export function clusterDetail(change: Partial<ClusterDetail> = {}): ClusterDetail {
  return {
    lost: null,
    doubtful: null,
    findings: [],
    id: "a",
    state: "running",
    failure: null,
    startedAt: "2026-01-01T00:00:00.000Z",
    isAttached: false,
    config,
    latency: null,
    loss: 0,
    warnings: [],
    nodes: members.map(({ id }) => nodeView(id)),
    ring,
    transfers: { left: 0, most: 0, leaving: [] },
    faults: [],
    autoscale: { settings: null, decisions: [] },
    ...change,
  };
}
