/**
 * Renders `GET /metrics` in Prometheus' text format. The node keeps its own counters. prom-client
 * is loaded only at the first request, and each request copies the current values into it.
 *
 * Under a node's permissions, prom-client's own process metrics are 0, so the memory figures come
 * from `Deno.memoryUsage()`. Names follow Prometheus' conventions
 * (prometheus.io/docs/practices/naming): base units at the end of the name, `_total` for counters
 * only, and `_timestamp_seconds` for points in time.
 */
import { cpuUsage } from "node:process";
import { Counter, Gauge, Registry } from "prom-client";
import type { Counters } from "../../lib/dynamo/counters.ts";
import { WARNING_CODES } from "../../lib/health/warnings.ts";
import type { Durations } from "../../lib/stats/latency_counts.ts";
import { VERSION } from "../system/version.ts";
import { addBacklog } from "./backlog_metrics.ts";
import { ownLosses } from "./loss.ts";
import type { NodeService } from "./node_service.ts";
import { openFiles, openFilesMax } from "./open_files.ts";
import { metricBuckets } from "./request_meter.ts";

export interface CertificateEnd {
  /** The name of the flag whose file contains the certificate. */
  readonly file: string;
  /** The time at which the certificate expires, in milliseconds since 1970. */
  readonly endsAtMs: number;
}

export async function renderMetrics(
  service: NodeService,
  certificates: readonly CertificateEnd[],
): Promise<{ contentType: string; text: string }> {
  const registry = new Registry();
  registry.setDefaultLabels({ cluster: service.config.cluster, node: service.self.id });
  addState(registry, service);
  addReplica(registry, service);
  addPeers(registry, service);
  addMembership(registry, service);
  addRequests(registry, service);
  addStorage(registry, service);
  addBacklog(registry, service);
  addTraffic(registry, service);
  addCertificates(registry, certificates);
  addProcess(registry);
  return {
    contentType: registry.contentType,
    text: `${await registry.metrics()}${histogramsText(service)}`,
  };
}

function counter(registry: Registry, name: string, help: string, value: number): void {
  new Counter({ name, help, registers: [registry] }).inc(value);
}

function gauge(registry: Registry, name: string, help: string, value: number): void {
  new Gauge({ name, help, registers: [registry] }).set(value);
}

/** The metric names and help texts of the replica's counters. */
const COUNTERS: Readonly<Partial<Record<keyof Counters, readonly [name: string, help: string]>>> = {
  requestsServed: ["requests_served", "Client requests answered successfully"],
  requestsFailed: ["requests_failed", "Client requests answered with an error"],
  overloaded: ["requests_overloaded", "Requests refused because too many were in progress"],
  forwards: ["forwards", "Requests forwarded to a node that can coordinate them"],
  readRepairs: ["read_repairs", "Stale replicas that reads brought up to date"],
  callsFailed: ["calls_failed", "Calls to peers that failed"],
  silences: ["silences", "Replicas replaced in a request because they did not answer in time"],
  hedgesSkipped: [
    "hedges_skipped",
    "Times that no further node was asked in place of a late one, because of overload",
  ],
  storageFailures: ["storage_failures", "Disk accesses that failed"],
  gossipRounds: ["gossip_rounds", "Rounds of gossip that this node started"],
  hintsStored: ["hints_stored", "Hints stored for nodes that were down"],
  hintsDelivered: ["hints_delivered", "Hints delivered to the nodes that they were for"],
  exchanges: ["exchanges", "Anti-entropy comparisons with a co-owner that were completed"],
  exchangesFailed: ["exchanges_failed", "Anti-entropy comparisons with a co-owner that failed"],
  treesCompared: ["trees_compared", "Merkle trees compared"],
  keysRepaired: ["keys_repaired", "Keys repaired by anti-entropy"],
  reaped: ["tombstones_reaped", "Tombstones that this node removed from all replicas"],
  recovered: ["records_recovered", "Damaged records replaced from other replicas"],
  rangesTaken: ["ranges_taken", "Ranges that this node has received in range transfers"],
  keysTaken: ["keys_taken", "Keys that this node has copied in range transfers"],
  rangesAdvanced: [
    "ranges_advanced",
    "Changes of a range's owners that this node has made as register writer",
  ],
  orphansDropped: ["orphans_dropped", "Orphaned replicas that this node has dropped"],
};

function addState(registry: Registry, service: NodeService): void {
  const flag = (name: string, help: string, isSet: boolean) =>
    gauge(registry, name, help, isSet ? 1 : 0);
  const { plain, quorum, whyTooFewInReach } = service.readiness;
  flag("dynamo_ready", "1 while /ready answers 200", plain === null);
  flag("dynamo_quorum_ready", "1 while /ready?quorum answers 200", quorum === null);
  flag(
    "dynamo_quorum_in_reach",
    "1 while the node reaches enough members for the default quorums",
    whyTooFewInReach === null,
  );
  const { status, ranges } = service.replica.recovery;
  flag(
    "dynamo_recovering",
    "1 while the disk waits to be confirmed or refilled by peers",
    status !== "settled",
  );
  gauge(registry, "dynamo_recovery_ranges_left", "Ranges that are not complete yet", ranges);
  const { lost, doubtful, missing } = ownLosses(service.replica);
  gauge(registry, "dynamo_lost_ranges", "This node's ranges that are lost", lost.starts.length);
  gauge(registry, "dynamo_lost_ring_ratio", "Their share of the ring, 0 to 1", lost.share);
  gauge(
    registry,
    "dynamo_doubtful_ranges",
    "The cluster's ranges in doubt",
    doubtful.starts.length,
  );
  const disks = new Gauge({
    name: "dynamo_missing_disk",
    help: "1 for each missing disk that may have the only copies of writes",
    labelNames: ["owner", "directory"],
    registers: [registry],
  });
  for (const { id, dataId } of missing) disks.set({ owner: id, directory: dataId }, 1);
  const warnings = new Gauge({
    name: "dynamo_warnings",
    help: "The warnings in /status, by code",
    labelNames: ["code"],
    registers: [registry],
  });
  for (const code of WARNING_CODES) warnings.set({ code }, 0);
  for (const { code } of service.warnings(false)) warnings.inc({ code });
  new Gauge({
    name: "dynamo_build_info",
    help: "Always 1, with the versions of the node and of Deno",
    labelNames: ["version", "deno_version"],
    registers: [registry],
  }).set({ version: VERSION, deno_version: Deno.version.deno }, 1);
}

function addReplica(registry: Registry, { replica }: NodeService): void {
  const { counters, requestsInFlight, crowdedKeys, conversations } = replica.stats();
  for (const [field, value] of Object.entries(counters)) {
    const snakeCase = field.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);
    const [name, help] = COUNTERS[field as keyof Counters] ??
      [snakeCase, snakeCase.replaceAll("_", " ")];
    counter(registry, `dynamo_${name}_total`, help, value);
  }
  gauge(
    registry,
    "dynamo_requests_in_flight",
    "Client requests without an answer yet",
    requestsInFlight,
  );
  gauge(registry, "dynamo_conversations", "Reads, writes and forwards in progress", conversations);
  gauge(registry, "dynamo_crowded_keys", "Keys with many siblings", crowdedKeys.length);
}

/**
 * Adds the metrics of the members and of the progress of membership changes, as this node knows
 * them.
 */
function addMembership(registry: Registry, { membership }: NodeService): void {
  const members = new Gauge({
    name: "dynamo_members",
    help: "Current and former members, by member status",
    labelNames: ["member_status"],
    registers: [registry],
  });
  for (const { memberStatus } of membership.entries()) {
    members.inc({ member_status: memberStatus });
  }
  const left = membership.ring.steps.length;
  gauge(
    registry,
    "dynamo_transfers_left",
    "Changes of a range's owners that are still to be made",
    left,
  );
}

/** Adds the metrics of each peer: its health as this node sees it, and the hints kept for it. */
function addPeers(registry: Registry, { replica, members, membership, self }: NodeService): void {
  const { peers, hints, antiEntropy } = replica.stats();
  const byPeer = (name: string, help: string) =>
    new Gauge({ name, help, labelNames: ["peer"], registers: [registry] });
  const phi = byPeer(
    "dynamo_phi",
    "Phi: the suspicion that the peer is down (absent without gossip)",
  );
  const up = byPeer("dynamo_peer_up", "1 while the peer is believed to be up");
  const held = byPeer("dynamo_hints_for", "Hints that this node keeps for the peer");
  const exchanged = byPeer(
    "dynamo_anti_entropy_last_timestamp_seconds",
    "Start of the last completed comparison with the peer, since 1970",
  );
  for (const { id: peer } of members) {
    if (peer === self.id) continue;
    const health = peers[peer];
    if (health !== undefined && health.phi !== null) phi.set({ peer }, health.phi);
    if (health !== undefined) up.set({ peer }, health.up ? 1 : 0);
    held.set({ peer }, hints[peer] ?? 0);
    const last = antiEntropy.last[peer];
    if (last?.completed === true) exchanged.set({ peer }, last.startedAt / 1_000_000);
  }
  const { ring } = membership;
  const isDown = (id: string) => id !== self.id && peers[id]?.up === false;
  gauge(
    registry,
    "dynamo_unreachable_ranges",
    "Ranges of which this node believes all owners to be down",
    [...ring.ranges].filter((range) => ring.primaries(range).every(isDown)).length,
  );
  const paused = antiEntropy.paused ? 1 : 0;
  gauge(registry, "dynamo_anti_entropy_paused", "1 while scheduled anti-entropy is paused", paused);
}

function addRequests(registry: Registry, { meter }: NodeService): void {
  const requests = new Counter({
    name: "dynamo_kv_requests_total",
    help:
      "HTTP requests for keys, by method and by outcome: served, failed, unauthorized or rejected",
    labelNames: ["method", "outcome"],
    registers: [registry],
  });
  for (const [method, outcomes] of Object.entries(meter.kv)) {
    for (const [outcome, count] of Object.entries(outcomes)) {
      requests.inc({ method, outcome }, count);
    }
  }
  const events = new Counter({
    name: "dynamo_observations_total",
    help: "Protocol events, by type",
    labelNames: ["type"],
    registers: [registry],
  });
  for (const [type, count] of meter.observed) events.inc({ type }, count);
}

function addStorage(registry: Registry, { store, keyLimit, storageFailure }: NodeService): void {
  const stats = store.stats();
  gauge(
    registry,
    "dynamo_storage_failing",
    "1 while the store cannot take writes: its disk is full or fails, or its service does not answer",
    storageFailure === null ? 0 : 1,
  );
  gauge(registry, "dynamo_keys", "Records stored, including tombstones", stats.keys);
  gauge(registry, "dynamo_keys_max", "Keys from which new ones are refused", keyLimit.keysMax);
  gauge(registry, "dynamo_record_bytes", "Bytes of all records as JSON", stats.recordBytes);
  gauge(registry, "dynamo_unreadable_records", "Records that cannot be read", stats.unreadable);
  gauge(registry, "dynamo_hints", "Hints that this node keeps", stats.hints);
  gauge(
    registry,
    "dynamo_record_cache_bytes",
    "Bytes of records in the memory cache",
    stats.cacheBytes,
  );
  gauge(
    registry,
    "dynamo_storage_queued_bytes",
    "Bytes that wait to be committed",
    stats.queuedBytes,
  );
  if (stats.bytesOnDisk !== null) {
    gauge(registry, "dynamo_disk_bytes", "Size of the store's files", stats.bytesOnDisk);
  }
  counter(registry, "dynamo_storage_commits_total", "Commits to the disk", stats.commits);
  counter(
    registry,
    "dynamo_storage_writes_total",
    "Writes that were part of a commit",
    stats.writes,
  );
  const loads = new Counter({
    name: "dynamo_storage_loads_total",
    help: "Loads of records, from memory or from the disk",
    labelNames: ["from"],
    registers: [registry],
  });
  loads.inc({ from: "memory" }, stats.loadsFromMemory);
  loads.inc({ from: "disk" }, stats.loadsFromDisk);
}

function addTraffic(registry: Registry, { peers, events, messagesDelayed }: NodeService): void {
  const { calls, pieces, sessions } = peers.counters;
  counter(registry, "dynamo_rpc_calls_total", "Calls to peers", calls);
  counter(
    registry,
    "dynamo_rpc_pieces_total",
    "Batches in which calls to peers were written",
    pieces,
  );
  counter(registry, "dynamo_rpc_sessions_total", "HTTP/2 sessions opened to peers", sessions);
  const bytes = new Counter({
    name: "dynamo_rpc_bytes_total",
    help: "Bytes of calls to peers and of their answers, as JSON-RPC",
    labelNames: ["method", "direction"],
    registers: [registry],
  });
  for (const [method, each] of Object.entries(peers.traffic.methods)) {
    bytes.inc({ method, direction: "sent" }, each.sentBytes);
    bytes.inc({ method, direction: "received" }, each.receivedBytes);
  }
  gauge(
    registry,
    "dynamo_rpc_messages_delayed",
    "Messages that injected latency is delaying",
    messagesDelayed,
  );
  gauge(registry, "dynamo_event_watchers", "Open streams of /events", events.size);
}

function addCertificates(registry: Registry, certificates: readonly CertificateEnd[]): void {
  const ends = new Gauge({
    name: "dynamo_certificate_expiry_timestamp_seconds",
    help: "The earliest end among the node's certificate and its issuers, by file, since 1970",
    labelNames: ["file"],
    registers: [registry],
  });
  for (const [file, ofFile] of Map.groupBy(certificates, ({ file }) => file)) {
    ends.set({ file }, Math.min(...ofFile.map(({ endsAtMs }) => endsAtMs)) / 1_000);
  }
}

function addProcess(registry: Registry): void {
  const { rss, heapUsed, heapTotal, external } = Deno.memoryUsage();
  gauge(registry, "process_resident_memory_bytes", "Resident memory of the process", rss);
  gauge(registry, "process_heap_bytes", "Size of the heap", heapTotal);
  gauge(registry, "process_heap_used_bytes", "Used part of the heap", heapUsed);
  gauge(
    registry,
    "process_external_memory_bytes",
    "Memory outside the heap, such as buffers",
    external,
  );
  const { user, system } = cpuUsage();
  counter(registry, "process_cpu_seconds_total", "User and system CPU time", (user + system) / 1e6);
  const open = openFiles();
  const max = openFilesMax();
  if (open !== null) gauge(registry, "process_open_fds", "Open file descriptors", open);
  if (max !== null) gauge(registry, "process_max_fds", "Limit of open file descriptors", max);
  const startedAtS = performance.timeOrigin / 1_000;
  gauge(registry, "process_start_time_seconds", "Start of the process, since 1970", startedAtS);
}

/**
 * Renders the histograms as text directly. prom-client's histogram takes single observations, but
 * the node keeps only counts by bucket.
 */
function histogramsText({ meter, store, config, self }: NodeService): string {
  const common = `cluster="${config.cluster}",node="${self.id}"`;
  const { commitDurations } = store.stats();
  const labelsOf = (method: string, outcome: string) =>
    `${common},method="${method}",outcome="${outcome}"`;
  const requests = histogramLines(
    "dynamo_request_duration_seconds",
    "Duration of the requests that clients sent to this node, until they were answered",
    [...meter.series].map((each) => [labelsOf(each.method, each.outcome), each]),
  );
  const commits = histogramLines(
    "dynamo_storage_commit_duration_seconds",
    "Duration of the commits to the disk that succeeded",
    commitDurations === undefined ? [] : [[common, commitDurations]],
  );
  return `\n${[...requests, ...commits].join("\n")}\n`;
}

function histogramLines(
  name: string,
  help: string,
  series: readonly (readonly [labels: string, durations: Durations])[],
): string[] {
  const lines = [`# HELP ${name} ${help}`, `# TYPE ${name} histogram`];
  for (const [labels, { counts, sumS }] of series) {
    const buckets = metricBuckets(counts);
    for (const [leS, count] of buckets) {
      lines.push(`${name}_bucket{${labels},le="${leS === Infinity ? "+Inf" : leS}"} ${count}`);
    }
    const total = buckets.at(-1)?.[1] ?? 0;
    lines.push(`${name}_sum{${labels}} ${sumS}`, `${name}_count{${labels}} ${total}`);
  }
  return lines;
}
