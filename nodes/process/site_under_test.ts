/** For tests: a group of nodes that are started by hand, as real processes. */
import { deepEqual, equal } from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { ClusterClient } from "../../cluster/client/cluster_client.ts";
import { withDirectory } from "../../tests/support/live_cluster.ts";
import { directFetch } from "../client/direct_fetch.ts";
import { freePorts } from "../system/ports.ts";
import { start, type Started } from "./node_under_test.ts";
import { until as untilHolds } from "../../tests/support/until.ts";

const KEYS = Array.from({ length: 12 }, (_, i) => `k${i}`);
export const QUICK = ["--gossip-interval-ms", "100", "--partitions", "8"];

class Site {
  readonly ports = freePorts("127.0.0.1", 4);
  private readonly running = new Map<string, Started>();

  constructor(readonly directory: string) {
    Deno.writeTextFileSync(`${directory}/secret`, "the-cluster's-secret");
    Deno.writeTextFileSync(`${directory}/other`, "quite-another-secret");
  }

  url = (place: number) => `http://127.0.0.1:${this.ports[place]}`;
  kv = (disk: string) => `${this.directory}/${disk}.db`;
  at = (id: string, place: number) => ["--id", id, "--port", `${this.ports[place]}`];
  args = (disk: string, flags: string[]) => [
    ...["--kv", this.kv(disk), "--secret-file", `${this.directory}/secret`],
    ...flags,
  ];

  async start(disk: string, ...flags: string[]): Promise<void> {
    this.running.set(disk, await start(this.directory, this.args(disk, flags)));
  }

  /** Creates the cluster of the nodes that are starting with {@link listed}. */
  async init(starts: readonly Promise<void>[], ca?: string): Promise<void> {
    const client = new ClusterClient({ secret: "the-cluster's-secret", fetch: directFetch(ca) });
    await client.initDuring(this.url(0), Promise.all(starts));
  }

  reload(disk: string): void {
    this.running.get(disk)?.child.kill("SIGHUP");
  }

  /** Stops the node that runs on this disk, and returns its log. */
  async stop(disk: string): Promise<string> {
    const node = this.running.get(disk) as Started;
    this.running.delete(disk);
    equal(await node.end("SIGTERM"), 0);
    return await node.stderr;
  }

  /**
   * Returns the flags for the node at index `place` of a `--peers` list with `nodes` entries: n1,
   * n2, ….
   */
  listed(place: number, nodes = 3): string[] {
    const peers = Array.from({ length: nodes }, (_, i) => `n${i + 1}=${this.url(i)}`);
    return ["--id", `n${place + 1}`, "--peers", peers.join(), ...QUICK];
  }

  /**
   * Founds a cluster of the members n1, n2, … on the disks a, b, …, and writes all {@link KEYS}.
   */
  async found(members: number, n: number): Promise<void> {
    await this.start("a", ...this.at("n1", 0), "--n", `${n}`, ...QUICK);
    const joining = ["b", "c"].slice(0, members - 1);
    await Promise.all(
      joining.map((disk, i) =>
        this.start(disk, ...this.at(`n${i + 2}`, i + 1), "--join", this.url(0))
      ),
    );
    const headers = { authorization: "Bearer the-cluster's-secret" };
    for (let place = 0; place < members; place++) {
      await until("the joins end", async () => {
        const view = await (await fetch(`${this.url(place)}/membership/transfers`, { headers }))
          .json();
        return view.left === 0 && view.members.length === members;
      });
    }
    deepEqual(await this.each(0, "PUT", `?w=${n}`), [200]);
  }

  async code(place: number, path: string, method = "GET"): Promise<number> {
    const response = await fetch(this.url(place) + path, {
      method,
      body: method === "PUT" ? "v" : null,
    });
    await response.body?.cancel();
    return response.status;
  }

  /** Sends a request for each key to the node at `place`, and returns the distinct statuses. */
  async each(place: number, method: string, suffix = ""): Promise<number[]> {
    const codes = await Promise.all(
      KEYS.map((key) => this.code(place, `/kv/${key}${suffix}`, method)),
    );
    return [...new Set(codes)].toSorted();
  }

  /** Listens on the port of `place`, and answers 503, until the first request has come. */
  async untilAsked(place: number): Promise<void> {
    const asked = Promise.withResolvers<void>();
    const address = { hostname: "127.0.0.1", port: this.ports[place] as number, onListen() {} };
    const placeholder = Deno.serve(address, () => {
      asked.resolve();
      return new Response(null, { status: 503 });
    });
    await asked.promise;
    await placeholder.shutdown();
  }

  /** Runs a command of `dynamo admin`. Returns what it wrote on stderr. */
  async admin(command: string): Promise<string> {
    const { code, stderr } = await this.run(command);
    equal(code, 0, stderr);
    return stderr;
  }

  /** Runs a command of `dynamo admin`, and returns its exit code and output even if it fails. */
  async run(command: string): Promise<{ code: number; stdout: string; stderr: string }> {
    const program = fileURLToPath(new URL("../../cli/admin.ts", import.meta.url));
    const args = [...command.split(" "), "--secret-file", "secret"];
    const { code, stdout, stderr } = await new Deno.Command(Deno.execPath(), {
      args: ["run", "-A", program, ...args],
      cwd: this.directory,
    }).output();
    const decoder = new TextDecoder();
    return { code, stdout: decoder.decode(stdout), stderr: decoder.decode(stderr) };
  }

  status = async (place: number) => await (await fetch(`${this.url(place)}/status`)).json();
  warnings = async (place: number): Promise<string> =>
    (await this.status(place)).warnings.join("\n");
  whole = (place: number) =>
    until("it is refilled", async () => {
      const { keys, recovery } = await this.status(place);
      return keys >= KEYS.length && recovery.status === "settled";
    });

  async close(): Promise<void> {
    await Promise.all([...this.running.values()].map((node) => node.end("SIGKILL")));
  }
}

export function withSite(use: (site: Site) => Promise<void>): Promise<void> {
  return withDirectory(async (directory) => {
    const site = new Site(directory);
    await use(site).finally(() => site.close());
  });
}

/**
 * Waits until the condition holds. Errors are ignored, because a node that restarts within its
 * process does not answer for a moment.
 */
export function until(what: string, holds: () => Promise<boolean>): Promise<void> {
  return untilHolds(what, () => holds().catch(() => false));
}
