/**
 * `dynamo-simulator/testing`: a throw-away cluster of processes for a test in Node.js or Deno.
 * Everything that this file exports is public API.
 */
import "../../nodes/system/require_runtime.ts";
import { spawn } from "node:child_process";
import type { Socket } from "node:net";
import process from "node:process";
import { createInterface } from "node:readline";
import { inspect } from "node:util";
import { CACHED_ONLY, IS_PACKAGE, programPath } from "../../nodes/system/installation.ts";
import { denoBinary } from "../dynamo/deno_binary.js";
import { type Order, type Reply, START } from "./orders.ts";

export interface TestClusterOptions {
  /** The number of nodes. Their ids are `n1`, `n2`, and so on. Default: 5. */
  readonly nodes?: number;
  /** The number of replicas of each key. Default: 3, or `nodes` if that is less. */
  readonly n?: number;
  /** The number of replies that a read needs. Default: 2, or `n` if that is less. */
  readonly r?: number;
  /** The number of acknowledgements that a write needs. Default: 2, or `n` if that is less. */
  readonly w?: number;
}

export interface TestCluster {
  /** The nodes' URLs, that of `n1` first. A node keeps its URL when it restarts. */
  readonly urls: string[];
  /** Ends the node with SIGKILL. Resolves when its process has ended. */
  kill(id: string): Promise<void>;
  /**
   * Starts the node again with its data, after stopping it if it is running. Resolves when the node
   * serves requests.
   */
  restart(id: string): Promise<void>;
  /**
   * Stops the cluster. Resolves when all processes have ended and the data is deleted. Calling it
   * again is harmless.
   */
  stop(): Promise<void>;
  /** Does the same as `stop`, at the end of the block in which `await using` has the cluster. */
  [Symbol.asyncDispose](): Promise<void>;
}

const OPTIONS = ["nodes", "n", "r", "w"];

/**
 * Starts node processes on free ports with a temporary directory, and resolves when they serve
 * requests. The cluster keeps this process alive only while a call is pending, and ends when this
 * process ends.
 */
export async function startCluster(options: TestClusterOptions = {}): Promise<TestCluster> {
  requireOptions(options);
  const launcher = new LauncherChild(options);
  try {
    const { urls = [] } = await launcher.replyTo(START);
    return {
      urls,
      kill: (id) => launcher.order("kill", id),
      restart: (id) => launcher.order("restart", id),
      stop: () => launcher.stop(),
      [Symbol.asyncDispose]: () => launcher.stop(),
    };
  } catch (error) {
    await launcher.stop();
    throw error;
  }
}

/**
 * Throws a `TypeError` for an unknown option or a value that is no integer, as JSON could hide such
 * mistakes from the launcher. The launcher checks the values' ranges.
 */
function requireOptions(options: unknown): void {
  if (typeof options !== "object" || options === null) {
    throw new TypeError(`options must be an object: current value is ${inspect(options)}`);
  }
  for (const [name, value] of Object.entries(options)) {
    if (!OPTIONS.includes(name)) {
      throw new TypeError(`There is no option '${name}': there are ${OPTIONS.join(", ")}`);
    }
    if (value !== undefined && !Number.isInteger(value)) {
      throw new TypeError(`${name} must be a whole number: current value is ${inspect(value)}`);
    }
  }
}

class LauncherChild {
  private readonly child;
  private readonly waiting = new Map<number, (reply: Reply) => void>();
  private readonly closed: Promise<void>;
  private orders = START;
  /**
   * The error message for further orders once the launcher has stopped or ended; null while it
   * runs.
   */
  private end: string | null = null;

  constructor(options: TestClusterOptions) {
    const program = programPath("cli/test_cluster/launcher_process.ts");
    const args = ["run", "-A", ...CACHED_ONLY, program, JSON.stringify(options)];
    const child = spawn(IS_PACKAGE ? denoBinary() : process.execPath, args, {
      // NODE_OPTIONS is cleared, as Deno obeys it too and would load the test runner's hooks into
      // every node.
      env: { ...process.env, NODE_OPTIONS: "", DENO_NO_UPDATE_CHECK: "1", NO_COLOR: "1" },
      // The launcher gets its own process group, so that it survives a SIGKILL to the test's group
      // and can delete the data.
      detached: process.platform !== "win32",
    });
    this.child = child;
    let errors = "";
    child.stderr.on("data", (text) => errors += text);
    child.on("error", ({ message }) => errors += message);
    // A failed write to the launcher is ignored, as the `close` event reports that the launcher has
    // ended.
    child.stdin.on("error", () => {});
    createInterface({ input: child.stdout }).on("line", (line) => {
      const reply: Reply = JSON.parse(line);
      this.waiting.get(reply.number)?.(reply);
    });
    this.closed = new Promise((resolve) =>
      child.on("close", (code, signal) => {
        this.end ??= `The cluster's launcher ended (${signal ?? code}) ${errors}`.trim();
        const error = this.end;
        for (const [number, answer] of this.waiting) answer({ number, error });
        resolve();
      })
    );
  }

  async order(action: Order["action"], id: string): Promise<void> {
    if (this.end !== null) throw new Error(this.end);
    const order: Order = { number: ++this.orders, action, id };
    this.child.stdin.write(`${JSON.stringify(order)}\n`);
    await this.replyTo(order.number);
  }

  async replyTo(number: number): Promise<Reply> {
    const reply = await new Promise<Reply>((resolve) => {
      this.waiting.set(number, resolve);
      this.keepAlive("ref");
    });
    this.waiting.delete(number);
    if (this.waiting.size === 0 && this.end === null) this.keepAlive("unref");
    if (reply.error !== undefined) throw new Error(reply.error);
    return reply;
  }

  stop(): Promise<void> {
    this.end ??= "The cluster has been stopped";
    this.keepAlive("ref");
    this.child.stdin.end();
    return this.closed;
  }

  private keepAlive(how: "ref" | "unref"): void {
    const { child } = this;
    for (const each of [child, child.stdin, child.stdout, child.stderr]) (each as Socket)[how]();
  }
}
