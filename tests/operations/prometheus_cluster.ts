/**
 * Nodes with TLS and a token, and a real Prometheus that scrapes them on loopback. Its configuration is
 * the example of docs/monitoring.md, with the shipped rules.
 */
import { equal, notEqual } from "node:assert/strict";
import { join } from "node:path";
import { ClusterClient } from "../../cluster/client/cluster_client.ts";
import { nodeProgram } from "../../cluster/launcher/node_program.ts";
import { runByHand } from "../../cluster/soak/hand_started_node.ts";
import { directFetch } from "../../nodes/client/direct_fetch.ts";
import { makeCertificate } from "../../nodes/rpc/testing/make_certificate.ts";
import { freePorts } from "../../nodes/system/ports.ts";
import { withDirectory } from "../support/live_cluster.ts";
import { until } from "../support/until.ts";
import { PROJECT } from "../support/sources.ts";

export const SECRET = "the-secret-of-the-nodes";
const TOKEN = "the-token-of-the-clients";
const PROGRAM = await nodeProgram();
const MANUAL = Deno.readTextFileSync(join(PROJECT, "docs/monitoring.md"));
const [, EXAMPLE = ""] = /```yaml\n(rule_files:[^]*?)```/.exec(MANUAL) ?? [];

export interface ClusterShape {
  readonly nodes: number;
  readonly flags: readonly string[];
  /** The interval between scrapes, which is also the timeout of a scrape. */
  readonly scrapeInterval: string;
}

export class ScrapedCluster {
  readonly ids: readonly string[];
  readonly ca = makeCertificate({ name: "ca" });
  /** The combined log output of all processes. */
  log = "";
  private readonly ports: readonly number[];
  private readonly processes = new Map<
    string,
    { child: Deno.ChildProcess; ended: Promise<unknown> }
  >();
  private readonly send = directFetch(this.ca.cert);

  constructor(private readonly directory: string, private readonly shape: ClusterShape) {
    this.ids = Array.from({ length: shape.nodes }, (_, i) => `n${i + 1}`);
    this.ports = freePorts("127.0.0.1", shape.nodes + 1);
    const { cert, key } = makeCertificate({ issuer: this.ca });
    const rules = Deno.readTextFileSync(join(PROJECT, "deploy/prometheus/alerts.yml"));
    this.write({
      "alerts.yml": rules,
      "ca.pem": this.ca.cert,
      cert,
      key,
      secret: SECRET,
      token: TOKEN,
    });
  }

  write(files: Record<string, string>): void {
    for (const [name, text] of Object.entries(files)) {
      Deno.writeTextFileSync(join(this.directory, name), text);
    }
  }

  /** Returns the address of a node, or of Prometheus for the id "prometheus". */
  address(id: string): string {
    return `127.0.0.1:${this.ports.at(this.ids.indexOf(id))}`;
  }

  /** Starts a node, without waiting until it is ready. */
  start(id: string, secretFile = "secret"): void {
    const peers = this.ids.map((id) => `${id}=https://${this.address(id)}`).join();
    this.spawn(id, Deno.execPath(), [
      ...[...runByHand(PROGRAM), "--id", id, "--peers", peers, "--kv", `${id}/node.sqlite3`],
      ...["--cert", "cert", "--key", "key", "--ca", "ca.pem", "--kv-token-file", "token"],
      ...["--secret-file", secretFile, "--allow-faults", "--child", "--gossip-interval-ms", "200"],
      ...this.shape.flags,
    ]);
  }

  startPrometheus(): void {
    this.configure(this.ids);
    this.spawn("prometheus", "prometheus", [
      ...["--config.file", "prometheus.yml", "--storage.tsdb.path", "series"],
      ...["--web.listen-address", this.address("prometheus"), "--log.level", "warn"],
    ]);
  }

  /** Writes Prometheus' configuration with these nodes as its targets. */
  configure(ids: readonly string[]): void {
    const targets = JSON.stringify(ids.map((id) => this.address(id)));
    const example = EXAMPLE.replace(/(?<=targets: )\[.*\]/, targets);
    notEqual(example, EXAMPLE, "the manual has an example with targets");
    const global = `{ scrape_interval: ${this.shape.scrapeInterval}, evaluation_interval: 250ms }`;
    this.write({ "prometheus.yml": `global: ${global}\n${example}` });
  }

  reload(id: string): void {
    this.processes.get(id)?.child.kill("SIGHUP");
  }

  async end(ids: readonly string[], signal: Deno.Signal = "SIGKILL"): Promise<void> {
    await Promise.all(ids.map(async (id) => {
      const process = this.processes.get(id);
      this.processes.delete(id);
      try {
        process?.child.kill(signal);
      } catch {
        // The process has already exited, and the log says why.
      }
      await process?.ended;
      await process?.child.stdin.close();
    }));
  }

  emptyDisk(id: string): void {
    Deno.removeSync(join(this.directory, id), { recursive: true });
  }

  /** Sends a request to a node. Returns the HTTP status, or 0 if there was no response. */
  async ask(
    id: string,
    method: string,
    path: string,
    body?: string,
    token = TOKEN,
  ): Promise<number> {
    const headers = { authorization: `Bearer ${token}`, "content-type": "application/json" };
    const init = { method, headers, body: body ?? null };
    const url = `https://${this.address(id)}${path}`;
    return await this.send(url, init).then(({ status }) => status, () => 0);
  }

  /**
   * Returns the labels of each series that a PromQL query yields, or null while Prometheus is
   * starting.
   */
  async query(query: string): Promise<Record<string, string>[] | null> {
    const parameters = new URLSearchParams({ query });
    const url = `http://${this.address("prometheus")}/api/v1/query?${parameters}`;
    const response = await this.send(url, {}).catch(() => null);
    if (response === null || response.status === 503) return null;
    const { data, error } = await response.json();
    equal(error, undefined);
    return data.result.map(({ metric }: { metric: Record<string, string> }) => metric);
  }

  /** Returns the description of each pending or firing alert with this name. */
  async descriptions(name: string): Promise<string[]> {
    const response = await this.send(`http://${this.address("prometheus")}/api/v1/alerts`, {});
    const { data: { alerts } } = await response.json();
    return alerts.filter(({ labels }) => labels.alertname === name)
      .map(({ annotations }) => annotations.description);
  }

  /** Waits until the query yields `count` series. `meanwhile` runs before each attempt. */
  untilSeries(query: string, count = 1, meanwhile?: () => Promise<unknown>): Promise<void> {
    return until(`${count} of ${query}`, async () => {
      await meanwhile?.();
      return (await this.query(query))?.length === count;
    });
  }

  /** Waits until Prometheus sees that every node is ready and reaches its peers. */
  async untilHealthy(): Promise<void> {
    const { length } = this.ids;
    await this.untilSeries("dynamo_quorum_ready == 1", length);
    await this.untilSeries("dynamo_peer_up == 1", length * (length - 1));
  }

  private spawn(id: string, program: string, args: string[]): void {
    const streams = { stdin: "piped", stdout: "null", stderr: "piped" } as const;
    const child = new Deno.Command(program, { args, cwd: this.directory, ...streams }).spawn();
    const logged = child.stderr.pipeThrough(new TextDecoderStream())
      .pipeTo(new WritableStream({ write: (text) => void (this.log += text) }));
    this.processes.set(id, { child, ended: Promise.all([child.status, logged]) });
  }
}

/** Starts a scraped cluster, and runs `work` once Prometheus sees that it is healthy. */
export function withScrapedCluster(
  shape: ClusterShape,
  work: (cluster: ScrapedCluster) => Promise<void>,
): Promise<void> {
  return withDirectory(async (directory) => {
    const cluster = new ScrapedCluster(directory, shape);
    try {
      cluster.startPrometheus();
      for (const id of cluster.ids) cluster.start(id);
      const client = new ClusterClient({ secret: SECRET, fetch: directFetch(cluster.ca.cert) });
      await client.initDuring(`https://${cluster.address("n1")}`, cluster.untilHealthy());
      await work(cluster);
    } catch (error) {
      console.error(cluster.log.split("\n").slice(-40).join("\n"));
      throw error;
    } finally {
      await cluster.end([...cluster.ids, "prometheus"]);
    }
  });
}
