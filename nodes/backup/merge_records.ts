/**
 * Merges imported records into this node's own, as if a peer had sent them.
 *
 * Versions keep their dots, so merging them a second time changes nothing. No node issues an
 * imported dot again, because an actor names one start of one data directory, and its counters only
 * go up.
 */
import { withEra } from "../../lib/dynamo/repair/era.ts";
import type { DynamoError } from "../../lib/dynamo/types/errors.ts";
import type { NodeService } from "../host/node_service.ts";
import type { KeyVersions, MergeOutcome } from "./messages.ts";

/** Merges the records, and resolves when each one is on disk or has been refused. */
export async function mergeRecords(
  service: NodeService,
  records: readonly KeyVersions[],
): Promise<MergeOutcome> {
  const errors = await Promise.all(records.map((record) => merge(service, record)));
  const refused = errors.flatMap((error, index) =>
    error === null ? [] : [{ index, code: error.code, message: error.message }]
  );
  return { node: service.boot.self, refused };
}

function merge(service: NodeService, { key, siblings }: KeyVersions): Promise<DynamoError | null> {
  const { host, keyLimit, replica, boot } = service;
  const overLimit = keyLimit.refusalOfKey(key);
  if (overLimit) return Promise.resolve(overLimit);
  const put = { method: "replica.put", key, siblings, purpose: "repair" } as const;
  return new Promise((resolve) =>
    host.peer(boot.self, withEra(put, replica.membership.era), (reply) => {
      if (reply.status !== "error") service.hasAcknowledged = true;
      resolve(reply.status === "error" ? reply.error : null);
    })
  );
}
