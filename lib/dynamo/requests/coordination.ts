/**
 * Starts a request that this node coordinates. A get is a read, and a put or a delete is a write. A
 * delete without a context first reads the key, to find the versions that it must replace.
 */
import type { Origin } from "../conversations.ts";
import type { NodeContext } from "../node_context.ts";
import type { ClientRequest } from "../types/client_messages.ts";
import { FailedDisk } from "./failed_disk.ts";
import { ReadFanout } from "./read_fanout.ts";
import { isBlindDelete, resolveOptions } from "./request_options.ts";
import { Writes } from "./writes.ts";

export class Coordination {
  readonly reads: ReadFanout;
  readonly writes: Writes;
  readonly failedDisk: FailedDisk;

  constructor(private readonly node: NodeContext) {
    this.writes = new Writes(node);
    this.reads = new ReadFanout(node, this.writes);
    this.failedDisk = new FailedDisk(node, this.writes);
  }

  start(request: ClientRequest, origin: Origin): void {
    const isBlind = isBlindDelete(request);
    const options = resolveOptions(request, this.node.config, isBlind);
    if (request.method === "get") {
      this.reads.coordinate(request, "get", options, origin);
    } else if (isBlind) {
      this.reads.coordinate(request, "delete", options, origin);
    } else {
      this.writes.start(request, request.context, options, this.node.out.now, origin);
    }
  }
}
