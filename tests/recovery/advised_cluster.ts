/**
 * A cluster for testing advice: nodes that are started by hand, an operator's shell, and a record
 * of the acknowledged writes.
 */
import { deepEqual, equal, ok } from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { positionOf } from "../../lib/dynamo/ring/position.ts";
import type { Finding } from "../../lib/health/findings.ts";
import { quoted } from "../../lib/text/command.ts";
import { directFetch } from "../../nodes/client/direct_fetch.ts";
import { reload, start, type Started } from "../../nodes/process/node_under_test.ts";
import { objectAddress } from "../../nodes/storage/format/record_address.ts";
import { damageRecord, inDatabase } from "../../nodes/storage/testing/kv_files_under_test.ts";
import { freePorts } from "../../nodes/system/ports.ts";
import { until } from "../support/until.ts";

const ADMIN = [
  Deno.execPath(),
  "run",
  "-A",
  fileURLToPath(import.meta.resolve("../../cli/admin.ts")),
];
export const SECRET = "the-secret-of-the-cluster";
/** Anti-entropy is made rare, as it would clear some findings before the operator does. */
export const NO_REPAIR = { "anti-entropy-interval-ms": 600_000 };
export const ALL = ["n1", "n2", "n3"];

/**
 * A node's flags, without their dashes. Null omits a flag, and `env` is the text of an env file.
 */
type Flags = Record<string, string | number | true | null>;

export class AdvisedCluster {
  /** The acknowledged value of each key, or null if the key was deleted. */
  readonly written = new Map<string, string | null>();
  readonly nodes = new Map<string, Started>();
  /** The URL that is passed to `admin status`. */
  asked: string;
  token = "the-token-of-the-clients";
  private readonly ports = freePorts("127.0.0.1", 5);
  private readonly flags = new Map<string, Flags>();
  private disks = 0;

  constructor(readonly directory: string, private readonly origin: string) {
    this.asked = this.url("n1");
    this.file("secret", SECRET);
  }

  port = (id: string) => this.ports[Number(id.slice(1)) - 1] as number;
  url = (id: string) => `${this.origin}:${this.port(id)}`;
  peers = (ids = ALL) => ids.map((id) => `${id}=${this.url(id)}`).join();
  kv = (id: string) => this.flags.get(id)?.["kv"] as string;

  /** Writes the file, and returns its path. */
  file(name: string, text: string): string {
    Deno.writeTextFileSync(`${this.directory}/${name}`, text);
    return `${this.directory}/${name}`;
  }

  /**
   * Creates a new directory, and returns the flag for a store in it. Its name has a space, to test
   * shell quoting.
   */
  empty(): Flags {
    Deno.mkdirSync(`${this.directory}/disk ${++this.disks}`);
    return { kv: `${this.directory}/disk ${this.disks}/node.sqlite3` };
  }

  /** Starts or restarts the node with its previous flags, modified by `changes`. */
  async start(id: string, changes: Flags = {}): Promise<void> {
    await this.stop(id);
    const before = this.flags.get(id) ?? {
      id,
      host: "127.0.0.1",
      port: this.port(id),
      peers: this.peers(),
      ...this.empty(),
      "secret-file": this.file(`${id}.secret`, SECRET),
      "kv-token-file": this.file("token", this.token),
      "partitions": 8,
      "gossip-interval-ms": 100,
      "drain-ms": 0,
    };
    this.flags.set(id, { ...before, ...changes });
    const { env, ...flags } = this.flags.get(id) as Flags;
    const args = Object.entries(flags).filter(([, value]) => value !== null)
      .flatMap(([name, value]) => [`--${name}`, ...value === true ? [] : [`${value}`]]);
    const denoFlags = env ? ["--allow-env", `--env-file=${this.file("env", `${env}`)}`] : [];
    this.nodes.set(id, await start(this.directory, args, denoFlags));
  }

  /**
   * Starts a node that is expected to exit by itself, before or after it becomes ready. Returns its
   * log.
   */
  async refusal(id: string, changes: Flags): Promise<string> {
    let log = "";
    this.start(id, changes).then(() => (this.nodes.get(id) as Started).stderr, String)
      .then((text) => log = text);
    await until(`${id} refuses to run`, () => log);
    return log;
  }

  /** Starts the nodes. Waits for all of them even if one fails, so that no process is left over. */
  async startAll(changes: (id: string) => Flags = () => ({}), ids = ALL): Promise<void> {
    const starts = ids.map((id) => this.start(id, changes(id)));
    await Promise.allSettled(starts);
    await Promise.all(starts);
  }

  /** Starts all nodes, whose disks are empty, and creates their cluster with `admin init`. */
  async create(changes?: (id: string) => Flags): Promise<void> {
    const init = this.admin(`init ${this.hasTls ? "--ca ca" : ""}`);
    const [{ code, stderr }] = await Promise.all([init, this.startAll(changes)]);
    equal(code, 0, stderr);
  }

  async stop(...ids: string[]): Promise<void> {
    await Promise.all(ids.map(async (id) => {
      await this.nodes.get(id)?.end("SIGTERM");
      this.nodes.delete(id);
    }));
  }

  /** Writes the node's files, such as `n1.cert`, and sends SIGHUP. */
  async reload(id: string, texts: Record<string, string>): Promise<void> {
    for (const [name, text] of Object.entries(texts)) this.file(`${id}.${name}`, text);
    await reload(this.nodes.get(id) as Started);
  }

  /** Runs a command line in a shell. */
  async shell(line: string): Promise<{ code: number; stdout: string; stderr: string }> {
    const args = ["-c", line.replaceAll("deno task admin", ADMIN.map(quoted).join(" "))];
    const output = await new Deno.Command("sh", { args, cwd: this.directory }).output();
    const text = (bytes: Uint8Array) => new TextDecoder().decode(bytes);
    return { code: output.code, stdout: text(output.stdout), stderr: text(output.stderr) };
  }

  admin = (words: string) =>
    this.shell(`deno task admin ${words} --url ${this.asked} --secret-file secret`);
  backUp = () => this.admin("export --complete --out ./");

  /** The name of the latest export that has named its own file. */
  get lastExport(): string {
    return [...Deno.readDirSync(this.directory)].map(({ name }) => name)
      .filter((name) => name.startsWith("export-")).sort().at(-1) ?? "";
  }

  /**
   * Stops the nodes `ids`, flips a bit of the key's record on their disks, and starts them again.
   */
  async damage(key: string, ids: string[]): Promise<void> {
    await this.stop(...ids);
    const address = objectAddress(key, positionOf(key));
    for (const id of ids) await inDatabase(this.kv(id), (kv) => damageRecord(kv, address));
    await this.startAll(undefined, ids);
    await this.untilReady();
  }

  /**
   * Runs the first command in the advice's backticks that contains `words`. The latest export
   * replaces the placeholder of `--in FILE`.
   */
  async run(advice: string, words: string, more = ""): Promise<string> {
    const line = advice.split("`").find((part, i) => i % 2 === 1 && part.includes(words));
    const { code, stdout, stderr } = await this.shell(
      `${line?.replace("--in FILE", `--in ${this.lastExport}`)} ${more}`,
    );
    equal(code, 0, `${line ?? words}\n${stdout}${stderr}`);
    return stdout;
  }

  /**
   * Runs a command for each path that the advice names. The path is passed exactly as printed, with
   * its quotes.
   */
  async withPaths(advice: string, command: (path: string) => string): Promise<void> {
    const paths = advice.match(/(?<=`)'?\/[^`]*(?=` on )/g);
    ok(paths, `no path is named: ${advice}`);
    for (const path of paths) await this.run(`\`${command(path)}\``, path);
  }

  /**
   * Runs `status --strict` until `holds` accepts its findings and exit code. Returns the findings.
   */
  async untilStatus(what: string, holds: (findings: Finding[], code: number) => unknown) {
    const access = `--url ${this.asked} --secret-file secret ${this.hasTls ? "--ca ca" : ""}`;
    let findings: Finding[] = [];
    await until(what, async () => {
      const { code, stdout, stderr } = await this.shell(
        `deno task admin status --strict --json ${access}`,
      );
      if (stdout === "") throw new Error(stderr);
      ({ findings } = JSON.parse(stdout));
      return holds(findings, code);
    }).catch((cause) => {
      throw new Error(`${what}: ${JSON.stringify(findings, null, 2)}`, { cause });
    });
    return findings;
  }

  untilHealthy = () => this.untilStatus("all is well", ({ length }, code) => !length && code === 0);

  /** Waits until `/ready?quorum` succeeds on each of the nodes. */
  async untilReady(ids = [...this.nodes.keys()]): Promise<void> {
    for (const id of ids) {
      const answer = () => this.call(id, "/ready?quorum").catch(() => null);
      await until(`${id} is ready`, async () => (await answer())?.ok);
    }
  }

  private get hasTls(): boolean {
    return this.origin.startsWith("https");
  }

  call(id: string, path: string, { headers, ...init }: RequestInit = {}): Promise<Response> {
    const ca = this.hasTls ? Deno.readTextFileSync(`${this.directory}/ca`) : undefined;
    const authorization = `Bearer ${path.startsWith("/kv") ? this.token : SECRET}`;
    return directFetch(ca)(this.url(id) + path, {
      ...init,
      headers: { authorization, connection: "close", ...headers },
    });
  }

  /** Puts the value, or deletes the key if `value` is null. */
  async set(id: string, key: string, value: string | null, headers = {}): Promise<void> {
    const body = value === null ? null : new TextEncoder().encode(value);
    const init = { headers, ...body ? { method: "PUT", body } : { method: "DELETE" } };
    const answer = await this.call(id, `/kv/${key}`, init);
    equal(answer.status, 200, await answer.text());
    this.written.set(key, value);
  }

  /** Puts new keys through the node, and deletes one of them. */
  async write(id = "n1", count = 3): Promise<void> {
    const { size } = this.written;
    for (let i = size; i < size + count; i++) await this.set(id, `k${i}`, `v${i}`);
    await this.set(id, `k${size}`, null);
  }

  async compare(id = "n1"): Promise<void> {
    const found = new Map<string, string | null>();
    for (const key of this.written.keys()) {
      const answer = await this.call(id, `/kv/${key}`);
      const text = await answer.text();
      const valueOrError = answer.ok ? text : `${answer.status} ${text}`;
      found.set(key, answer.status === 404 ? null : valueOrError);
    }
    deepEqual(found, this.written);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([...this.nodes.values()].map((node) => node.end("SIGKILL")));
  }
}
