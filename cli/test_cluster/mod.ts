/**
 * `dynamo-simulator/testing`: a throw-away cluster of processes for a test in Node.js or Deno.
 * Everything that is exported here is a promise to users.
 */
import { spawn } from "node:child_process";
import type { Socket } from "node:net";
import process from "node:process";
import { createInterface } from "node:readline";
import { inspect } from "node:util";
import { CACHED_ONLY, IS_PACKAGE, programPath } from "../../nodes/system/installation.ts";
import { denoBinary } from "../dynamo/deno_binary.js";
import { type Order, type Reply, START } from "./orders.ts";

export interface TestClusterOptions {
  /** How many nodes. Their ids are `n1`, `n2`, and so on. Default: 5. */
  readonly nodes?: number;
  /** The replicas of a key. Default: 3, or `nodes` if that is less. */
  readonly n?: number;
  /** The replies that a read needs. Default: 2, or `n` if that is less. */
  readonly r?: number;
  /** The acknowledgements that a write needs. Default: 2, or `n` if that is less. */
  readonly w?: number;
}

export interface TestCluster {
  /** The nodes' URLs, that of `n1` first. A node keeps its URL when it restarts. */
  readonly urls: string[];
  /** Ends the node with SIGKILL. Resolves when its process has ended. */
  kill(id: string): Promise<void>;
  /** Starts the node again with its data, after stopping it if it runs. Resolves when it serves. */
  restart(id: string): Promise<void>;
  /** Resolves when all processes have ended and the data is deleted. It may be called again. */
  stop(): Promise<void>;
}

const OPTIONS = ["nodes", "n", "r", "w"];

/**
 * Starts node processes on free ports and a temporary directory, and resolves when they serve. The
 * cluster keeps this process from ending only during a call, and ends with it.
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
    };
  } catch (error) {
    await launcher.stop();
    throw error;
  }
}

/** The launcher checks the ranges. These mistakes would not reach it as JSON. */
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
  /** Why orders fail; null while the launcher takes them. */
  private end: string | null = null;

  constructor(options: TestClusterOptions) {
    const program = programPath("cli/test_cluster/launcher_process.ts");
    const args = ["run", "-A", ...CACHED_ONLY, program, JSON.stringify(options)];
    const child = this.child = spawn(IS_PACKAGE ? denoBinary() : process.execPath, args, {
      // Deno obeys NODE_OPTIONS too, and would load the test runner's hooks into every node.
      env: { ...process.env, NODE_OPTIONS: "", DENO_NO_UPDATE_CHECK: "1", NO_COLOR: "1" },
      // A SIGKILL to the test's process group must spare the launcher, which deletes the data.
      detached: process.platform !== "win32",
    });
    let errors = "";
    child.stderr.on("data", (text) => errors += text);
    child.on("error", ({ message }) => errors += message);
    // A launcher that has ended is reported by `close`.
    child.stdin.on("error", () => {});
    createInterface({ input: child.stdout }).on("line", (line) => {
      const reply: Reply = JSON.parse(line);
      this.waiting.get(reply.number)?.(reply);
    });
    this.closed = new Promise((resolve) =>
      child.on("close", (code, signal) => {
        const error = this.end ??= `The cluster's launcher ended (${signal ?? code}) ${errors}`
          .trim();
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
