/**
 * One node that is started as an operator would start it: with a command line that may differ from
 * start to start. The launcher, in contrast, always gives its nodes the same complete command line.
 */
import { join } from "node:path";
import { CACHED_ONLY } from "../../nodes/system/installation.ts";
import { HOST } from "../launcher/cluster_ports.ts";
import { LaunchError, type NodeProcess } from "../launcher/launcher.ts";
import { NODE_DATABASE } from "../launcher/node_process.ts";
import { NODE_SOURCE } from "../launcher/node_program.ts";
import { NODE_V8_FLAGS } from "../launcher/node_runtime.ts";
import { type NodeListeners, SupervisedNode } from "../launcher/supervised_node.ts";

export class HandStartedNode {
  private supervised: SupervisedNode;

  constructor(
    readonly id: string,
    /** The node's port. A change, like a change of `program`, takes effect at the next start. */
    public port: number,
    /** The path of `cli/node.ts` or of its bundle. */
    public program: string,
    private readonly files: { readonly directory: string; readonly secretFile: string },
    private readonly listeners: NodeListeners,
  ) {
    this.supervised = this.supervise([]);
  }

  get url(): string {
    return `http://${HOST}:${this.port}`;
  }

  get process(): NodeProcess {
    return this.supervised.process;
  }

  /**
   * Starts the node with its id, port, data and secret, plus `flags`. Resolves when it serves.
   * Throws a {@link LaunchError} that shows the flags and what the node printed.
   */
  async start(flags: readonly string[]): Promise<void> {
    if (this.process.pid !== null) throw new LaunchError("unfit", `Node ${this.id} runs already`);
    const given = ["--id", this.id, "--port", `${this.port}`, ...flags];
    this.supervised = this.supervise(given);
    await this.supervised.begin().catch(({ message }) => {
      throw new LaunchError("failed", `${message}\nIt was started with ${given.join(" ")}`);
    });
  }

  /** Ends the node's process if it has one, and resolves when the process is gone. */
  async end(signal: "SIGTERM" | "SIGKILL"): Promise<void> {
    if (this.process.pid === null) return;
    this.announceEnd();
    await this.supervised.close(signal);
  }

  /**
   * Stops the node with a real SIGTERM, as a service manager does. Resolves with its exit status.
   */
  async stopAsPlanned(): Promise<NodeProcess["exit"]> {
    this.announceEnd();
    await this.supervised.stop("signal");
    return this.process.exit;
  }

  /**
   * Tells the listeners in advance that the node has stopped, because it refuses requests before
   * its process is gone.
   */
  private announceEnd(): void {
    const { process } = this;
    this.listeners.onState({ ...process, state: "stopped" }, process.state);
  }

  private supervise(flags: readonly string[]): SupervisedNode {
    const { id, url, files: { directory, secretFile } } = this;
    const files = ["--kv", join(directory, NODE_DATABASE), "--secret-file", secretFile];
    // With `--child`, the node ends when this process ends, even by SIGKILL.
    const args = [...runByHand(this.program), ...flags, ...files, "--allow-faults", "--child"];
    return new SupervisedNode({ id, url, directory, args }, this.listeners);
  }
}

/**
 * Returns Deno's arguments for running a node's program. A program of another version uses its own
 * `deno.json`.
 */
export function runByHand(program: string): string[] {
  const libraries = program === NODE_SOURCE ? CACHED_ONLY : ["--cached-only"];
  return ["run", "-A", ...libraries, NODE_V8_FLAGS, program];
}
