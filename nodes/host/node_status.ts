/** Builds the answer to `GET /status`. */
import { resolve } from "node:path";
import type { NodeStatus } from "../../lib/node_api/status.ts";
import { isFile } from "../storage/disk/kv_file.ts";
import { VERSION } from "../system/version.ts";
import type { NodeService } from "./node_service.ts";

/**
 * Returns the node's status. Unless `namesKeys` is true, it names no key, and its fields for paths
 * are empty.
 */
export function nodeStatus(node: NodeService, namesKeys: boolean): NodeStatus {
  const { initialConfig, self, boot, replica, options } = node;
  const { keys, bytesOnDisk } = node.store.stats();
  const { requestsInFlight, counters, hints, peers, antiEntropy, keys: counts } = replica.stats();
  const { offered, asReplica, hotKey } = node.meter.load;
  const { rss, heapUsed } = Deno.memoryUsage();
  const warnings = node.warnings(namesKeys);
  const restore = node.restores.report;
  return {
    id: self.id,
    cluster: initialConfig.config.cluster,
    clusterId: node.clusterIds[0],
    url: self.url,
    version: VERSION,
    pid: Deno.pid,
    incarnation: boot.incarnation,
    dataId: boot.dataId,
    uptimeMs: node.uptimeMs,
    ready: node.readiness.plain === null,
    config: initialConfig.config,
    ringVersion: node.membership.ring.version,
    memberStatus: node.memberStatus,
    recovery: replica.recovery,
    reapingEra: replica.membership.era,
    ...restore && { restore },
    lostRanges: replica.lostRanges.length,
    refusesCopies: node.store.refusesNewKeys || node.faults?.settings.disk.full === true,
    kvAccess: node.gate.access,
    claimed: node.contacts.isClaimed,
    members: node.membership.entries().map(({ member, memberStatus }) => ({
      ...member,
      memberStatus,
    })),
    latency: options.legs?.spec ?? null,
    loss: options.loss ?? 0,
    keys,
    liveKeys: counts?.live ?? null,
    deletedKeys: counts?.deleted ?? null,
    movesKeys: replica.movesKeys,
    keysMax: options.keysMax ?? null,
    bytesOnDisk,
    requests: {
      inFlight: requestsInFlight,
      served: counters.requestsServed,
      failed: counters.requestsFailed,
      offered,
      asReplica,
    },
    hotKey: namesKeys ? hotKey : null,
    hints,
    peers,
    antiEntropy,
    upkeep: node.backlog().upkeep,
    traffic: node.peers.traffic.methods,
    work: node.host.work,
    faults: node.faults?.settings ?? null,
    counters,
    memory: { rssBytes: rss, heapUsedBytes: heapUsed },
    warnings: warnings.map(({ text }) => text),
    warningCodes: warnings.map(({ code }) => code),
    warningFiles: warnings.flatMap(({ code, file }) =>
      namesKeys && file ? [{ code, path: absolute(file) }] : []
    ),
    storeFile: namesKeys && options.kv && isFile(options.kv) ? absolute(options.kv) : null,
  };
}

/**
 * Returns the absolute path, or the path as given if the working directory was deleted. `/status`
 * must still work then, because the store may have been deleted with it.
 */
function absolute(path: string): string {
  try {
    return resolve(path);
  } catch {
    return path;
  }
}
