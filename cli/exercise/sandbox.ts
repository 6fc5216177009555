/**
 * Runs a student's file in a worker without permissions. The worker has its own globals and
 * modules, so the file cannot reach the simulator, the checks or the exit code.
 */
import { resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { LRUCache } from "lru-cache";
import { childUrl } from "../../nodes/system/installation.ts";
import { Channel } from "./channel.ts";
import { describeCall, shown, type Step } from "./step.ts";

export interface Limits {
  /**
   * The folders from which the student's file may import. With "inherit", it may import whatever
   * this process may.
   */
  readonly imports: string[] | "inherit";
  /**
   * Ends the process with this message and exit code. There is no other way to stop a student's
   * function that is still running.
   */
  stop(text: string, code: number): never;
}

interface Reply {
  readonly result?: unknown;
  readonly thrown?: string;
}

const SECONDS_MAX = 5;
const POLL_MS = 20;
const GIB_MAX = 1;

export class Sandbox {
  private readonly channel = new Channel("checker");
  /**
   * A cache of replies by arguments. Most calls repeat the arguments of a recent call, and
   * switching threads costs more than the call itself.
   */
  private readonly replies = new LRUCache<string, Reply>({ max: 1_000 });
  private measuredAtMs = 0;

  constructor(private readonly limits: Limits) {}

  /**
   * Starts the worker and loads the student's file. The reply's `result` lists the names of the
   * exported functions.
   */
  load(path: string): Reply {
    const read = this.limits.imports;
    // Deno denies the worker every permission that is not named here.
    const permissions = { read, import: read === "inherit" ? read : false };
    const options = { type: "module", deno: { permissions } } as const;
    this.channel.send(pathToFileURL(resolve(path)).href);
    new Worker(childUrl("cli/exercise/worker.ts"), options).postMessage(this.channel.memory);
    return this.reply((how) => `Your file '${path}' ${how} while it was loaded.\n`);
  }

  /**
   * Calls the student's function for this step. An exception in the worker is rethrown here as a
   * string.
   */
  call({ exported, parameters }: Step, args: readonly unknown[]): unknown {
    const json = JSON.stringify(args);
    let reply = this.replies.get(json);
    if (reply === undefined) {
      this.channel.send([exported, json]);
      reply = this.reply((how) => {
        const inputs = parameters.split(", ").map((name, i) => [name, shown(args[i])]);
        return describeCall(`${exported}(${parameters}) ${how}`, Object.fromEntries(inputs));
      });
      this.replies.set(json, reply);
    }
    if (reply.thrown !== undefined) throw reply.thrown;
    return reply.result;
  }

  private reply(describe: (how: string) => string): Reply {
    const stop = (how: string) => this.limits.stop(describe(`${how}, and was stopped`), 1);
    // The limit counts polls instead of reading the clock, so that a process that was suspended is
    // not stopped when it resumes.
    for (let waitedMs = 0; waitedMs < SECONDS_MAX * 1_000; waitedMs += POLL_MS) {
      const hasArrived = this.channel.wait(POLL_MS);
      if (this.usesTooMuch()) stop(`used more than ${GIB_MAX} GiB of memory`);
      if (hasArrived) return this.channel.read() as Reply;
    }
    return stop(`ran for ${SECONDS_MAX} seconds without an end`);
  }

  /**
   * True if the process uses more memory than `GIB_MAX`. V8's own heap limit is no substitute: it
   * would crash the process, and does not count typed arrays.
   */
  private usesTooMuch(): boolean {
    if (performance.now() - this.measuredAtMs < POLL_MS) return false;
    this.measuredAtMs = performance.now();
    return Deno.memoryUsage().rss > GIB_MAX * 2 ** 30;
  }
}
