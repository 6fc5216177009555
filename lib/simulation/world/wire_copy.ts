/**
 * Copies messages and records as a wire and a disk would: the result equals a round trip through
 * JSON, and shares nothing with the original.
 *
 * The data of gets and puts is copied by code written for each type, which V8 runs much faster than
 * the generic `plainCopy` that handles the rest. In these types, the only values that JSON cannot
 * carry are numbers that are not finite. So counters, times and options are checked. Ids are not,
 * as they only count up.
 */
import type { ClientRequest } from "../../dynamo/types/client_messages.ts";
import type { Reply } from "../../dynamo/types/events.ts";
import type { ListRequest } from "../../dynamo/types/listing.ts";
import type { PeerRequest } from "../../dynamo/types/peer_messages.ts";
import type { StoredRecord } from "../../dynamo/types/records.ts";
import type { ClockEntry, Dot } from "../../dynamo/versions/clock.ts";
import type { CausalContext, Version } from "../../dynamo/versions/versions.ts";
import type { DiskAnswer, DiskRequest } from "./disk_operations.ts";
import { plainCopy } from "./plain_copy.ts";

/** Turns each kind of data that is sent into the data that its receiver gets. */
export interface Wire {
  clientRequest(request: ClientRequest | ListRequest): ClientRequest | ListRequest;
  peerRequest(request: PeerRequest): PeerRequest;
  reply(reply: Reply): Reply;
  diskRequest(request: DiskRequest): DiskRequest;
  diskAnswer(answer: DiskAnswer): DiskAnswer;
}

const same = <T>(value: T): T => value;

/** A wire that passes all data on by reference, without copying it. */
export const DIRECT_WIRE: Wire = {
  clientRequest: same,
  peerRequest: same,
  reply: same,
  diskRequest: same,
  diskAnswer: same,
};

export const JSON_WIRE: Wire = {
  clientRequest: (request) =>
    request.method === "list" ? plainCopy(request) : copyOfClientRequest(request),
  peerRequest: copyOfPeerRequest,
  reply: copyOfReply,
  diskRequest: copyOfDiskRequest,
  diskAnswer: copyOfDiskAnswer,
};

function copyOfClientRequest(request: ClientRequest): ClientRequest {
  const { r = 0, w = 0, pr = 0, pw = 0, timeoutMs = 0 } = request;
  // One check covers all five options, because a sum is finite only if all its terms are.
  finite(r + w + pr + pw + timeoutMs);
  return request.method === "get" || request.context === null
    ? { ...request }
    : { ...request, context: copyOfContext(request.context) };
}

function copyOfPeerRequest(request: PeerRequest): PeerRequest {
  switch (request.method) {
    case "replica.get":
      return { ...request };
    case "replica.put":
      finite(request.era ?? 0);
      return { ...request, siblings: copiesOf(request.siblings, copyOfVersion) };
    case "forward":
      return { ...request, request: copyOfClientRequest(request.request) };
    default:
      return plainCopy(request);
  }
}

function copyOfReply<R extends Reply>(reply: R): R;
function copyOfReply(reply: Reply): Reply {
  switch (reply.status) {
    case "stored":
      return reply.twins === undefined ? { ...reply } : plainCopy(reply);
    case "record":
      return { ...reply, siblings: copiesOf(reply.siblings, copyOfVersion) };
    case "forwarded":
      return { ...reply, reply: copyOfReply(reply.reply) };
    case "read":
      return {
        ...reply,
        siblings: copiesOf(reply.siblings, copyOfVersion),
        context: reply.context && copyOfContext(reply.context),
        answerers: reply.answerers.slice(),
        replicas: plainCopy(reply.replicas),
      };
    case "written":
      return {
        ...reply,
        context: copyOfContext(reply.context),
        acks: reply.acks.slice(),
        hints: plainCopy(reply.hints),
        replicas: plainCopy(reply.replicas),
      };
    default:
      return plainCopy(reply);
  }
}

function copyOfDiskRequest(request: DiskRequest): DiskRequest {
  const { kind, id } = request;
  if (kind === "load") return { kind, id, key: request.key, position: request.position };
  return kind === "store" && request.hints === undefined
    ? { kind, id, position: request.position, record: copyOfRecord(request.record) }
    : plainCopy(request);
}

function copyOfDiskAnswer(answer: DiskAnswer): DiskAnswer {
  const { kind, id } = answer;
  if (kind === "stored") return { ...answer };
  if (kind === "scanned") {
    // The records are copied by type. `plainCopy` would give them another hidden class in V8, and
    // all code that reads records would be recompiled.
    const { records, ...rest } = answer;
    return { ...plainCopy(rest), records: copiesOf(records, copyOfRecord) };
  }
  return kind === "loaded" && answer.full === undefined
    ? { kind, id, record: answer.record && copyOfRecord(answer.record) }
    : plainCopy(answer);
}

function copyOfRecord(record: StoredRecord): StoredRecord {
  if (record.hintFor !== undefined || record.isLost) return plainCopy(record);
  const { key, actor } = record;
  const siblings = copiesOf(record.siblings, copyOfVersion);
  return actor === undefined
    ? { key, siblings }
    : { key, siblings, actor } satisfies Required<Omit<StoredRecord, "hintFor" | "isLost">>;
}

/**
 * Copies a version. `satisfies` makes a new optional field a compile error until it is copied too.
 */
function copyOfVersion(version: Version): Version {
  const { value, contentType, dots } = version;
  const dot = copyOfDot(version.dot);
  const clock = copiesOf(version.clock, copyOfEntry);
  const stampUs = finite(version.stampUs);
  if (dots === undefined) return { value, contentType, dot, clock, stampUs };
  const copy = { value, contentType, dot, clock, dots: copiesOf(dots, copyOfDot), stampUs };
  return copy satisfies Required<Version>;
}

function copyOfContext(context: CausalContext): CausalContext {
  const clock = copiesOf(context.clock, copyOfEntry);
  const stampUs = finite(context.stampUs);
  const { dots } = context;
  return dots === undefined
    ? { clock, stampUs }
    : { clock, stampUs, dots: copiesOf(dots, copyOfDot) } satisfies Required<CausalContext>;
}

/**
 * Copies each item of a list. It avoids `map`, because once V8 has optimized a call of `map`, that
 * call returns another internal kind of array. All code that reads siblings and clocks would then
 * be recompiled for both kinds.
 */
function copiesOf<T>(list: readonly T[], copyOf: (item: T) => T): T[] {
  if (list.length === 1) return [copyOf(list[0] as T)];
  const copies = list.slice();
  for (let i = 0; i < copies.length; i++) copies[i] = copyOf(copies[i] as T);
  return copies;
}

function copyOfDot(dot: Dot): Dot {
  return [dot[0], finite(dot[1])];
}

function copyOfEntry(entry: ClockEntry): ClockEntry {
  const counter = finite(entry[1]);
  return entry.length === 2 ? [entry[0], counter] : [entry[0], counter, finite(entry[2] as number)];
}

function finite(number: number): number {
  if (!Number.isFinite(number)) throw new Error(`JSON cannot carry the number ${number}`);
  return number;
}
