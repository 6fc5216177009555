/**
 * Combines the benchmark's concurrent calls into batches, much as the client library does with
 * `multiplex`. The batches go to the nodes in turn.
 */
import { CALL_BYTES_MAX } from "../../lib/client/batch_lines.ts";
import { RUNNING_LINES_MAX } from "../../lib/node_api/batch_limits.ts";
import type { HttpConnection } from "./http_connection.ts";
import { callAlone, type CallData, callTogether } from "./node_calls.ts";

/**
 * A node with this many requests in flight is busy. Its next batch keeps collecting calls until one
 * of those requests ends, or for a millisecond at most.
 */
const BUSY_REQUESTS = 2;

interface Call extends PromiseWithResolvers<string | null> {
  readonly key: string;
}

interface Target {
  readonly host: string;
  readonly idle: HttpConnection[];
  requests: number;
}

export class Batcher {
  /** The nodes as a queue: the first gets the next batch, and then moves to the end. */
  private readonly targets: Target[];
  private readonly waiting: Call[] = [];
  private timer: ReturnType<typeof setTimeout> | undefined;

  constructor(
    hosts: readonly string[],
    private readonly data: CallData,
    private readonly open: (host: string) => Promise<HttpConnection>,
  ) {
    this.targets = hosts.map((host) => ({ host, idle: [], requests: 0 }));
  }

  /**
   * Adds a call for `key` to the next batch. Resolves with the failure's text, or with null on
   * success. Rejects if the connection breaks.
   */
  call(key: string): Promise<string | null> {
    const { promise, resolve, reject } = Promise.withResolvers<string | null>();
    const count = this.waiting.push({ key, promise, resolve, reject });
    if (count === RUNNING_LINES_MAX || (this.data.value?.length ?? 0) > CALL_BYTES_MAX) this.send();
    else if (count === 1) queueMicrotask(() => this.sendUnlessBusy());
    return promise;
  }

  private sendUnlessBusy(): void {
    if (this.waiting.length === 0) return;
    if ((this.targets[0] as Target).requests < BUSY_REQUESTS) this.send();
    else this.timer ??= setTimeout(() => this.send(), 1);
  }

  private async send(): Promise<void> {
    clearTimeout(this.timer);
    this.timer = undefined;
    const calls = this.waiting.splice(0);
    const keys = calls.map(({ key }) => key);
    const answer = (index: number, failure: string | null) => calls[index]?.resolve(failure);
    const target = this.targets.shift() as Target;
    this.targets.push(target);
    target.requests++;
    try {
      const connection = target.idle.pop() ?? await this.open(target.host);
      let status = 200;
      if (keys.length > 1) status = await callTogether(connection, keys, this.data, answer);
      else answer(0, await callAlone(connection, keys[0] as string, this.data));
      // The connection of a refused batch is not reused: a node that refuses a batch without
      // reading it closes the connection.
      if (status === 200) target.idle.push(connection);
      else connection.close();
    } catch (error) {
      for (const { reject } of calls) reject(error);
    }
    target.requests--;
    if (this.timer !== undefined) this.sendUnlessBusy();
  }
}
