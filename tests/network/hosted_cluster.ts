/**
 * A cluster with one node on each simulated host, with TLS, a secret and a token. Its files are in
 * the working directory.
 */
import { join } from "node:path";
import { runByHand } from "../../cluster/soak/hand_started_node.ts";
import type { Fetch } from "../../lib/client/http.ts";
import { directFetch } from "../../nodes/client/direct_fetch.ts";
import { readLines } from "../../cluster/launcher/text_lines.ts";
import { PATIENCE_MS, until } from "../support/until.ts";
import { PROJECT } from "../support/sources.ts";
import { Host, PORT, run } from "./hosts.ts";

const TOKEN = "the-token-of-the-clients";

/** All lines that the nodes have logged, each prefixed with its node's id. */
export const logged: string[] = [];

interface Certificates {
  readonly ca: string;
  readonly cert: string;
  readonly key: string;
}

/** Creates a new CA, and one certificate from it that covers all `addresses`. */
export async function makeCertificates(name: string, addresses: string[]): Promise<Certificates> {
  const request = "openssl req -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes";
  await run(
    "sh",
    "-ec",
    `${request} -x509 -subj /CN=${name}-ca -keyout ${name}.ca-key -out ${name}.ca
     echo subjectAltName=${addresses.map((address) => `IP:${address}`).join()} >${name}.names
     ${request} -subj /CN=node -keyout ${name}.key | openssl x509 -req -set_serial 1 \
       -CA ${name}.ca -CAkey ${name}.ca-key -extfile ${name}.names -out ${name}.cert`,
  );
  const read = (ending: string) => Deno.readTextFileSync(`${name}.${ending}`);
  return { ca: read("ca"), cert: read("cert"), key: read("key") };
}

export class HostedCluster {
  private readonly hosts = new Map<string, Host>();
  private readonly running = new Map<string, Deno.ChildProcess>();
  /** A `fetch` that adds the clients' token to each request. */
  readonly fetch: Fetch;

  /** `trusted` holds the CA certificates that clients and administrators trust. */
  constructor(private readonly name: string, trusted: string) {
    Deno.mkdirSync(name);
    this.write({ "kv-token-file": TOKEN, trusted });
    const send = directFetch(trusted);
    this.fetch = (url, init) => {
      const headers = new Headers(init.headers);
      headers.set("authorization", `Bearer ${TOKEN}`);
      return send(url, { ...init, headers });
    };
  }

  async addHost(id: string, address: string): Promise<void> {
    this.hosts.set(id, await Host.make(address));
  }

  get ids(): string[] {
    return [...this.hosts.keys()];
  }

  get urls(): string[] {
    return this.ids.map((id) => this.url(id));
  }

  /** The `--peers` flag, which is the same for all nodes. */
  get peers(): string[] {
    return ["--peers", this.ids.map((id) => `${id}=${this.url(id)}`).join()];
  }

  host(id: string): Host {
    return this.hosts.get(id) as Host;
  }

  url(id: string): string {
    return `https://${this.host(id).address}:${PORT}`;
  }

  disk(id: string): string {
    return join(this.name, id);
  }

  /** Writes the files that all nodes share. Each file is named after the flag that takes it. */
  write(files: Readonly<Record<string, string>>): void {
    for (const [flag, text] of Object.entries(files)) {
      Deno.writeTextFileSync(join(this.name, flag), text);
    }
  }

  /**
   * Starts a node, and resolves when it reports that it is ready. `--child` makes the node exit
   * when this process does.
   */
  start(id: string, program: string, flags: readonly string[]): Promise<void> {
    const files = ["secret-file", "kv-token-file", "cert", "key", "ca"]
      .flatMap((flag) => [`--${flag}`, join(this.name, flag)]);
    const own = ["--id", id, "--kv", join(this.disk(id), "node.sqlite3"), "--child"];
    const child = new Deno.Command("nsenter", {
      args: this.host(id).enter(Deno.execPath(), ...runByHand(program), ...own, ...files, ...flags),
      stdin: "piped",
      stdout: "piped",
      stderr: "piped",
    }).spawn();
    this.running.set(id, child);
    let isReady = false;
    readLines(child.stderr, (line) => logged.push(`${id} | ${line}`));
    readLines(child.stdout, (line) => isReady ||= line.includes('"ready":true'));
    return until(`${id} has started`, () => isReady);
  }

  /**
   * Sends the signal to a node, and kills the node if it still runs after `PATIENCE_MS`. Resolves
   * with its exit code.
   */
  async end(id: string, signal: "SIGTERM" | "SIGKILL"): Promise<number> {
    const child = this.running.get(id) as Deno.ChildProcess;
    this.running.delete(id);
    child.kill(signal);
    const timer = setTimeout(() => child.kill("SIGKILL"), PATIENCE_MS);
    return (await child.status.finally(() => clearTimeout(timer))).code;
  }

  /**
   * Sends SIGHUP, and waits until the node logs that it has read a changed secret. So the secret
   * must be among the files that changed.
   */
  async reload(id: string): Promise<void> {
    const { length } = logged;
    this.running.get(id)?.kill("SIGHUP");
    await until(`${id} has read its files`, () => hasLogged(id, /changed: secret/, length));
  }

  async close(): Promise<void> {
    await Promise.allSettled([...this.running.keys()].map((id) => this.end(id, "SIGKILL")));
  }

  /** Sends a GET request to a node. Resolves to null if the node does not answer. */
  async get(id: string, path: string): Promise<{ status: number; text: string } | null> {
    try {
      const signal = AbortSignal.timeout(10_000);
      const response = await this.fetch(`${this.url(id)}${path}`, { signal });
      return { status: response.status, text: await response.text() };
    } catch {
      return null;
    }
  }

  /** Waits until each of the nodes has a complete disk, and believes that the others are up. */
  async untilHealthy(ids = this.ids): Promise<void> {
    for (const id of ids) {
      await until(`${id} is ready and reaches its peers`, async () => {
        const { ready, recovery, peers } = JSON.parse(
          (await this.get(id, "/status"))?.text ?? "{}",
        );
        return ready && recovery.status === "settled" &&
          ids.every((peer) => peer === id || peers[peer]?.up);
      });
    }
  }

  /**
   * Runs `dynamo admin`, which must succeed. Resolves with its last line of output, parsed as JSON.
   */
  async admin<T>(...args: string[]): Promise<T> {
    const program = join(PROJECT, "cli", "admin.ts");
    const access = [
      ...["--url", this.urls.join(), "--ca", join(this.name, "trusted")],
      ...["--secret-file", join(this.name, "secret-file"), "--timeout", "20000", "--json"],
    ];
    const deno = ["run", "-A", "--cached-only", program];
    const output = await run(Deno.execPath(), ...deno, ...args, ...access);
    return JSON.parse(output.trim().split("\n").at(-1) as string);
  }
}

/**
 * True if the node has logged a line that matches `pattern`, after the first `since` lines of
 * {@link logged}.
 */
export function hasLogged(id: string, pattern: RegExp, since: number): boolean {
  return logged.slice(since).some((line) => line.startsWith(`${id} |`) && pattern.test(line));
}
