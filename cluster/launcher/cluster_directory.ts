/**
 * The data directory of a cluster of local processes. It holds the initial configuration and the
 * secret that the nodes share, and a subdirectory for each node. A lock lets only one launcher use
 * the directory at a time, and the system releases that lock however the launcher ends.
 *
 *     DIR/cluster.json   DIR/secret (0600)   DIR/launcher.lock   DIR/n1/node.sqlite3   DIR/n2/…
 *     DIR/n1/identity.json, until the node's first start: see `assigned_identity.ts`
 *     DIR/members.json, once a node has joined or is gone
 *
 * The files of store format 1 have other names: see `migration/format1_cluster.ts`.
 */
import { randomBytes } from "node:crypto";
import { existsSync } from "node:fs";
import { rm } from "node:fs/promises";
import { dirname, join, resolve } from "node:path";
import { ConfigError } from "../../lib/dynamo/types/config.ts";
import type { NodeId } from "../../lib/dynamo/types/ids.ts";
import type { InitialClusterConfig } from "../../lib/dynamo/types/initial_config.ts";
import {
  FORMAT1_INITIAL_CONFIG,
  FORMAT1_MEMBER_LIST,
} from "../../nodes/storage/migration/format1_cluster.ts";
import { parseInitialConfig } from "../../nodes/config/cluster_config_file.ts";
import {
  IDENTITY_FILE,
  writeAssignedIdentity,
} from "../../nodes/storage/disk/assigned_identity.ts";
import { syncFile, writeDurably } from "../../nodes/storage/disk/durable_file.ts";
import { keepScratch, type Scratch, scratchDirectory } from "../../nodes/system/scratch.ts";
import { LaunchError } from "./launch_error.ts";
import {
  currentMembers,
  INITIAL_MEMBER_LIST,
  type MemberList,
  parseMemberList,
} from "./member_list.ts";
import { NODE_DATABASE } from "./node_process.ts";
import { ELSEWHERE, explain } from "./start_failures.ts";

const INITIAL_CONFIG = "cluster.json";
const INITIAL_CONFIG_DRAFT = "cluster.json.draft";
const MEMBER_LIST = "members.json";
const MEMBER_LIST_DRAFT = "members.json.draft";
const LOCK = "launcher.lock";
const SECRET = "secret";
const SECRET_BYTES = 32;
const SECRET_CHECK_INTERVAL_MS = 1_000;

export class ClusterDirectory {
  /**
   * The members of a reopened cluster whose data is missing, because their disks were replaced or
   * removed.
   */
  withoutData: readonly NodeId[] = [];
  /**
   * The last content read from the secret's file, kept so that a deleted file can be written again.
   */
  private secret: Uint8Array | null = null;
  private readonly timer = setInterval(() => this.keepSecret(), SECRET_CHECK_INTERVAL_MS);

  private constructor(
    readonly path: string,
    /** Null unless the directory was created for this run, and is removed at its end. */
    private readonly scratch: Scratch | null,
    /** The initial configuration that an earlier launch stored here; null in a new directory. */
    readonly stored: InitialClusterConfig | null,
    /** The member list that an earlier launch stored here. */
    readonly storedMemberList: MemberList,
    private readonly lock: Deno.FsFile,
  ) {
    Deno.unrefTimer(this.timer);
  }

  /**
   * Opens and locks the directory, and creates it if it is missing. Without a path, creates a
   * temporary directory, and removes those that dead launchers have left behind.
   *
   * Throws {@link LaunchError} if the directory cannot be used, is in use, or is neither empty nor
   * a cluster's. Throws `ConfigError` if its initial configuration cannot be read.
   */
  static async open(path?: string): Promise<ClusterDirectory> {
    return await explainingErrors(path, () => ClusterDirectory.openLocked(path));
  }

  private static async openLocked(path?: string): Promise<ClusterDirectory> {
    using undo = new DisposableStack();
    const scratch = path === undefined ? undo.use(scratchDirectory("cluster")) : null;
    const directory = scratch?.path ?? await makeDirectory(resolve(path as string));
    const lock = undo.use(lockDirectory(directory));
    // The user may have given the temporary directory of a killed launcher, to save its data.
    if (scratch === null) keepScratch(directory);
    const stored = await readStored(directory);
    const memberList = stored === null ? INITIAL_MEMBER_LIST : await readMemberList(directory);
    undo.move();
    return new ClusterDirectory(directory, scratch, stored, memberList, lock);
  }

  get temporary(): boolean {
    return this.scratch !== null;
  }

  get initialConfigFile(): string {
    return join(this.path, INITIAL_CONFIG);
  }

  get secretFile(): string {
    return join(this.path, SECRET);
  }

  nodeDirectory(id: NodeId): string {
    return join(this.path, id);
  }

  /**
   * Writes the initial configuration, a secret if there is none, and a directory for each member. Throws
   * {@link LaunchError} if the disk fails.
   */
  async write(initialConfig: InitialClusterConfig): Promise<void> {
    await explainingErrors(this.path, () => this.writeFiles(initialConfig));
  }

  private async writeFiles(initialConfig: InitialClusterConfig): Promise<void> {
    try {
      const secret = randomBytes(SECRET_BYTES).toString("base64url");
      await writeDurably(this.secretFile, secret, { createNew: true, mode: 0o600 });
    } catch (error) {
      if (!(error instanceof Deno.errors.AlreadyExists)) throw error;
    }
    this.keepSecret();
    const withoutData: NodeId[] = [];
    for (const { id, dataId } of currentMembers(initialConfig.members, this.storedMemberList)) {
      const directory = this.nodeDirectory(id);
      if (this.stored !== null) {
        if ([NODE_DATABASE, IDENTITY_FILE].some((name) => existsSync(join(directory, name)))) {
          continue;
        }
        withoutData.push(id);
        // An error is ignored here: the node reports it when it fails to start, and the other nodes
        // still start.
        await makeDirectory(directory).catch(() => {});
        continue;
      }
      await makeDirectory(directory);
      if (dataId === undefined) continue;
      const { cluster } = initialConfig.config;
      await writeAssignedIdentity(directory, { cluster, node: id, dataId });
    }
    this.withoutData = withoutData;
    // The initial configuration is written last and atomically, so a directory that has this file
    // has all the others.
    await writeAtomically(
      this.initialConfigFile,
      join(this.path, INITIAL_CONFIG_DRAFT),
      initialConfig,
    );
  }

  /**
   * Writes the secret's file again if somebody has deleted it, such as with the whole directory.
   * Without the secret, nobody could export the data of the running nodes.
   */
  private keepSecret(): void {
    try {
      if (this.secret !== null && !existsSync(this.secretFile)) {
        Deno.mkdirSync(this.path, { recursive: true, mode: 0o700 });
        Deno.writeFileSync(this.secretFile, this.secret, { createNew: true, mode: 0o600 });
      }
      this.secret = Deno.readFileSync(this.secretFile);
    } catch {
      // There is no secret yet, or the disk fails. The timer tries again in a second.
    }
  }

  /** Stores the member list, which tells a later launcher which nodes to start. */
  async writeMemberList(memberList: MemberList): Promise<void> {
    const path = join(this.path, MEMBER_LIST);
    const draft = join(this.path, MEMBER_LIST_DRAFT);
    await writeAtomically(path, draft, memberList);
  }

  /** Creates an empty directory for a new node, and removes what an earlier attempt left there. */
  async createNodeDirectory(id: NodeId): Promise<void> {
    await removeAll(this.nodeDirectory(id));
    await makeDirectory(this.nodeDirectory(id));
  }

  /** Removes a node's directory with all its data. */
  async removeNodeDirectory(id: NodeId): Promise<void> {
    await removeAll(this.nodeDirectory(id));
  }

  /** Undoes {@link write} for a new cluster that failed to start, so that other options can be tried. */
  async undoWrite(initialConfig: InitialClusterConfig): Promise<void> {
    if (this.stored !== null) return;
    this.secret = null;
    await removeAll(this.initialConfigFile);
    await removeAll(this.secretFile);
    for (const { id } of initialConfig.members) await removeAll(this.nodeDirectory(id));
  }

  /** Releases the lock, and removes a temporary directory. */
  close(): void {
    clearInterval(this.timer);
    // The lock file stays. If it were removed, two launchers could each lock a file of that name.
    this.lock.truncateSync(0);
    this.lock.close();
    this.scratch?.[Symbol.dispose]();
  }
}

/** The files that an interrupted first start may have left beside the members' directories. */
const UNFINISHED: readonly string[] = [LOCK, SECRET, INITIAL_CONFIG_DRAFT];

async function readStored(directory: string): Promise<InitialClusterConfig | null> {
  const entries = [...Deno.readDirSync(directory)];
  for (const file of [INITIAL_CONFIG, FORMAT1_INITIAL_CONFIG]) {
    if (!entries.some(({ name }) => name === file)) continue;
    const path = join(directory, file);
    return parseInitialConfig(await Deno.readTextFile(path), path);
  }
  const foreign = entries.filter((entry) => !isUnfinished(directory, entry))
    .map(({ name }) => name);
  if (foreign.length === 0) return null;
  throw new LaunchError(
    "refused",
    `Cannot create a cluster in ${directory}: it must be empty, or contain a cluster of this version ` +
      `of the program, with ${INITIAL_CONFIG}; ` +
      `it contains ${foreign.slice(0, 3).join(", ")}${foreign.length > 3 ? ", …" : ""}`,
  );
}

/**
 * True if an interrupted first start may have left this entry, so that the next start may overwrite
 * it.
 */
function isUnfinished(directory: string, { name, isDirectory }: Deno.DirEntry): boolean {
  if (!isDirectory) return UNFINISHED.includes(name);
  return [...Deno.readDirSync(join(directory, name))].every((held) => held.name === IDENTITY_FILE);
}

async function readMemberList(directory: string): Promise<MemberList> {
  for (const file of [MEMBER_LIST, FORMAT1_MEMBER_LIST]) {
    const path = join(directory, file);
    const text = await readIfThere(path);
    if (text !== null) return parseMemberList(text, path);
  }
  return INITIAL_MEMBER_LIST;
}

/**
 * Writes a JSON file so that a reader, even after a crash, sees either the old content or the new.
 * Unchanged content is not written, so that a stored cluster can start on a full disk.
 */
async function writeAtomically(path: string, draft: string, document: unknown): Promise<void> {
  const text = `${JSON.stringify(document, null, 1)}\n`;
  if (await readIfThere(path) === text) return;
  await writeDurably(draft, text);
  await Deno.rename(draft, path);
  await syncFile(dirname(path));
}

async function readIfThere(path: string): Promise<string | null> {
  try {
    return await Deno.readTextFile(path);
  } catch (error) {
    if (error instanceof Deno.errors.NotFound) return null;
    throw error;
  }
}

/** Runs `work`, and turns known system errors into {@link LaunchError}s that say what to do. */
async function explainingErrors<T>(path: string | undefined, work: () => Promise<T>): Promise<T> {
  try {
    return await work();
  } catch (error) {
    if (error instanceof LaunchError || error instanceof ConfigError) throw error;
    const directory = path ?? "the directory for temporary files";
    if (error instanceof Deno.errors.NotFound) {
      const advice = `Create it, or choose another directory: ${ELSEWHERE}`;
      const why = `${directory} does not exist`;
      throw new LaunchError("refused", `Cannot start a cluster: ${why}.\n${advice}`);
    }
    const known = explain((error as Error).message, { directory });
    if (known === null) throw error;
    const { why, advice, cause } = known;
    throw new LaunchError("refused", `Cannot start a cluster: ${why}.\n${advice}`, cause);
  }
}

async function makeDirectory(path: string): Promise<string> {
  try {
    await Deno.mkdir(path, { recursive: true, mode: 0o700 });
    // Syncing the parent directory may fail harmlessly, as that directory need not be readable.
    await syncFile(dirname(path)).catch(() => {});
    return path;
  } catch (error) {
    const { message } = error as Error;
    if (explain(message) !== null) throw error;
    throw new LaunchError("refused", `Cannot create the directory ${path}: ${message}`);
  }
}

function lockDirectory(directory: string): Deno.FsFile {
  const path = join(directory, LOCK);
  const file = openLockFile(path);
  if (!file.tryLockSync(true)) {
    file.close();
    const holder = holderIn(path);
    const launcher = holder === "" ? "another launcher" : `the launcher with pid ${holder}`;
    throw new LaunchError(
      "refused",
      `Cannot use ${directory}: ${launcher} is running a cluster in it. ` +
        "Stop that cluster, or use another data directory",
    );
  }
  file.truncateSync(0);
  try {
    file.writeSync(new TextEncoder().encode(`${Deno.pid}\n`));
  } catch {
    // On a full disk the pid cannot be written, but the lock still holds. The pid is only for error
    // messages.
  }
  return file;
}

/**
 * Returns the process id in a lock file, or an empty string if the file cannot be read, as on
 * Windows while it is locked.
 */
function holderIn(path: string): string {
  try {
    return Deno.readTextFileSync(path).trim();
  } catch {
    return "";
  }
}

function openLockFile(path: string): Deno.FsFile {
  try {
    return Deno.openSync(path, { read: true, write: true, create: true });
  } catch (error) {
    const { message } = error as Error;
    if (explain(message) !== null) throw error;
    throw new LaunchError("refused", `Cannot open the lock ${path}: ${message}`);
  }
}

function removeAll(path: string): Promise<void> {
  return rm(path, { recursive: true, force: true });
}

/** True if a launcher has created a cluster in this directory. */
export function holdsCluster(path: string): boolean {
  return existsSync(join(path, INITIAL_CONFIG));
}
