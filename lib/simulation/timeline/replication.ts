/** What the messages between replicas show and no frame does: past versions, and Merkle descents. */
import type { PeerRequest } from "../../dynamo/types/peer_messages.ts";
import { sameDot, type Version } from "../../dynamo/versions/versions.ts";
import { CLOCK_START_US } from "../world/machine.ts";
import type { Timeline } from "./timeline.ts";
import { isWrite } from "../workload/history.ts";

/** A write's version, as its coordinator first sent it. Times are in virtual µs. */
interface SentVersion {
  readonly write: number;
  readonly key: string;
  readonly coordinator: string;
  readonly at: number;
  readonly version: Version;
  /** The version's timestamp, counted from the run's start. */
  readonly stampUs: number;
}

/** One step down a range's tree: a node has found that these hashes differ from its peer's. */
interface Descent {
  readonly at: number;
  readonly pair: readonly [string, string];
  readonly range: number;
  /** 0 is the root; null is the level of the leaves. */
  readonly level: number | null;
  readonly differing: readonly number[];
}

export interface Replication {
  readonly versions: readonly SentVersion[];
  readonly descents: readonly Descent[];
}

/** Only lessons draw these, and their runs are short. */
const MESSAGES_MAX = 10_000;
const OPERATIONS_MAX = 100;

export function replicationOf({ recorder, operations }: Timeline): Replication {
  const versions: SentVersion[] = [];
  const descents: Descent[] = [];
  const unsent = new Set(operations.slice(0, OPERATIONS_MAX).filter(isWrite));
  for (const { content, from, to, sentAt: at } of recorder.messages.slice(0, MESSAGES_MAX)) {
    const request = content as PeerRequest | null;
    const pair = [from, to] as const;
    if (request?.method === "tree.children") {
      const { range, level, nodes } = request;
      descents.push({ at, pair, range, level, differing: nodes });
    } else if (request?.method === "tree.keys") {
      descents.push({ at, pair, range: request.range, level: null, differing: request.leaves });
    } else if (request?.method === "replica.put") {
      for (const write of unsent) {
        if (write.key !== request.key || write.startedAt > at) continue;
        // Every put has a value of its own, but tombstones differ only in their dots.
        const version = request.siblings.find(({ value, dot }) =>
          value === write.value && (value !== null ||
            !versions.some((each) => each.key === write.key && sameDot(each.version.dot, dot)))
        );
        if (version === undefined) continue;
        unsent.delete(write);
        const stampUs = version.stampUs - CLOCK_START_US;
        versions.push({ write: write.id, key: write.key, coordinator: from, at, version, stampUs });
      }
    }
  }
  return { versions, descents };
}
