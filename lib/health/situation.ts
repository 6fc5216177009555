/**
 * The facts about a cluster that findings and their steps are built from, and the helpers that put
 * them into words.
 */
import type { ClusterConfig } from "../dynamo/types/config.ts";
import type { NodeId } from "../dynamo/types/ids.ts";
import { commandLine, quoted } from "../text/command.ts";
import { listed } from "../text/format.ts";
import type { Quorums } from "./cost.ts";
import { type ClusterView, type Condition, conditionOf, type RangeView } from "./health.ts";
import { type Losses, lossesOf } from "./losses.ts";
import { WARNING_CODES, type WarningCode } from "./warnings.ts";

/** The reason why a member did not answer the request for its report. */
export interface Silence {
  readonly reason: string;
  readonly code?:
    | "displaced"
    | "waiting"
    | "too-old"
    | "certificate-expired"
    | "certificate-not-yet-valid"
    | "unreachable"
    | undefined;
}

/**
 * The facts that the *asker* knows beside the members' reports. The asker is the program that has
 * collected the reports: `admin`, the dashboard or the simulator.
 */
export interface Asker {
  readonly config:
    & Quorums
    & Pick<ClusterConfig, "n" | "antiEntropyIntervalMs">
    & Partial<Pick<ClusterConfig, "reapIntervalMs" | "tombstoneGraceMs">>;
  /** The URL of each member. If this field is absent, the suggested commands have no `--url`. */
  readonly urls?: ReadonlyMap<NodeId, string>;
  /** The flags that a suggested `admin` command needs beside `--url`, such as the secret's file. */
  readonly flags?: readonly string[];
  /**
   * For each member that did not answer, the reason. An entry has a `code` if some node does run at
   * the member's address.
   */
  readonly silences?: ReadonlyMap<NodeId, Silence>;
  /** The number of unfinished transfers, according to the member that knows of the most. */
  readonly transfersLeft?: number;
  /** The members that any member lists as leaving. */
  readonly leaving?: readonly NodeId[];
  /** True if the asker has just finished a repair, so that another repair would change nothing. */
  readonly hasRepaired?: boolean;
}

/** The maximum number of members' warnings that one finding quotes. */
const QUOTES_MAX = 3;
/**
 * The conditions that already explain why a member and its peers do not reach each other. The links
 * of a member in such a condition are not reported as cut.
 */
const EXPLAINING_CUTS: readonly (Condition | null)[] = [
  "down",
  "claimed",
  "refused",
  "unreachable",
  "restoring",
  "not-ready",
];
/** The conditions in which a member's disk may lack acknowledged writes, or may be gone. */
const UNRELIABLE: readonly (Condition | null)[] = [
  "down",
  "store-gone",
  "claimed",
  "not-ready",
  "recovering",
];
/** The codes of the warnings that `admin status` adds to a member's own warnings. */
const ASKERS_CODES = ["not-ready", "recovering", "cut-off", "secret-refused", "lagging"];

export class Situation {
  readonly losses: Losses;
  /**
   * For each member that answers but has cut links, the answering members that it does not reach.
   */
  readonly cuts: ReadonlyMap<NodeId, readonly NodeId[]>;
  /** The members' warnings. A code that this release does not know is given as "unknown". */
  private readonly warned: readonly { id: NodeId; code: string; text: string }[];

  constructor(readonly view: ClusterView, readonly asker: Asker) {
    this.warned = [...view.members].flatMap(([id, report]) =>
      (report?.warningCodes ?? []).map((code, i) => (
        { id, code: isKnown(code) ? code : "unknown", text: report?.warnings?.[i] ?? code }
      ))
    );
    this.losses = lossesOf(view);
    const linked = [...view.members].filter(([, each]) =>
      !EXPLAINING_CUTS.includes(conditionOf(each))
    );
    const ids = linked.map(([id]) => id);
    const cuts = linked.map(([id, report]) =>
      [id, ids.filter((peer) => report?.peers[peer]?.up === false)] as const
    );
    this.cuts = new Map(cuts.filter(([, peers]) => peers.length > 0));
  }

  membersIn(...conditions: readonly (Condition | null)[]): NodeId[] {
    return [...this.view.members].filter(([, report]) => conditions.includes(conditionOf(report)))
      .map(([id]) => id);
  }

  /**
   * The members that are *out of service*: they have a problem that must be fixed before other
   * members can copy from them.
   */
  get outOfService(): NodeId[] {
    const well = this.membersIn(null, "recovering");
    return [...this.view.members.keys()].filter((id) => !well.includes(id) || this.cuts.has(id));
  }

  /**
   * The warnings of members whose calls to a live peer fail. A member regards a peer as up while it
   * hears of that peer through gossip, so only its warning reveals such a cut. Empty while members
   * are out of service, whose own findings explain failed calls.
   */
  get oneWayCuts(): [id: NodeId, text: string][] {
    return this.outOfService.length === 0 ? this.warnings(["peer-unreachable"]) : [];
  }

  /**
   * Returns the owners of the range whose disks may lack its acknowledged writes, or may be gone.
   */
  unreliableOwnersOf({ primaries }: RangeView): NodeId[] {
    return primaries.filter((id) => {
      const report = this.view.members.get(id) ?? null;
      const condition = conditionOf(report);
      // A member that waits for a restore has its data if it started on a snapshot, and none if
      // it started on an empty disk.
      if (condition === "restoring") return report?.recovery.cause === "replaced";
      return UNRELIABLE.includes(condition);
    });
  }

  /**
   * Returns the warnings that have one of these codes, from the members `ids` or by default from
   * all members.
   */
  warnings(codes: readonly string[], ids?: readonly NodeId[]): [id: NodeId, text: string][] {
    return this.warned.filter(({ id, code }) => codes.includes(code) && ids?.includes(id) !== false)
      .map(({ id, text }) => [id, text]);
  }

  /**
   * Returns the paths of the files that the member's warnings with this code are about. Without a
   * code, returns the path of the member's store.
   */
  filesOf(id: NodeId, code?: WarningCode): string[] {
    const { storeFile, warningFiles = [] } = this.view.members.get(id) ?? {};
    if (code === undefined) return storeFile ? [storeFile] : [];
    return warningFiles.filter((file) => file.code === code).map(({ path }) => path);
  }

  /**
   * Formats the paths of `filesOf` so that they can follow a noun: " (`/data/db` on n1)". Returns
   * "" if no member has named a file.
   */
  paths(ids: readonly NodeId[], code?: WarningCode): string {
    const all = ids.flatMap((id) =>
      this.filesOf(id, code).map((path) => `\`${quoted(path)}\` on ${id}`)
    );
    return all.length === 0 ? "" : ` (${all.join(", ")})`;
  }

  /**
   * Returns an `admin` command that can be run as it is printed. The command addresses the member
   * `at`, or by default a member that is well.
   */
  admin(words: string, at?: NodeId): string {
    return `\`${this.command(words, at)}\``;
  }

  /**
   * Returns the pipe that imports all that can be read of a stopped node's store, or without `store`
   * of the cluster itself. It leaves no file, so it can be repeated.
   */
  exportAndImport(store?: string, ...choice: string[]): string {
    const source = store === undefined
      ? this.command("export --partial --out -")
      : storeExport("-", store);
    return `\`${source} | ${this.command(["import", ...choice, "--in -"].join(" "))}\``;
  }

  private command(words: string, at?: NodeId): string {
    const { urls, flags = [] } = this.asker;
    const [well] = [...this.membersIn(null), ...this.membersIn("recovering")];
    const answering = [...this.view.members].find(([, report]) => report !== null)?.[0];
    const url = urls?.get(at ?? well ?? answering ?? "");
    const access = url === undefined ? [] : ["--url", url, ...flags];
    return commandLine(["admin", words, ...access.map(quoted)].join(" "));
  }
}

/**
 * True if this release knows the warning's code. A node of a later release may send other codes.
 */
function isKnown(code: string): boolean {
  return [...WARNING_CODES, ...ASKERS_CODES].includes(code);
}

/** Returns the command that exports a stopped node's store. That command needs no `--url`. */
export function storeExport(out: string, store = "FILE"): string {
  return commandLine(`admin export --store ${quoted(store)} --partial --out ${out}`);
}

/**
 * The words of the export that saves a troubled cluster's keys. Its file gets a dated name, because
 * the file of an earlier accident may still hold any fixed name.
 */
export const SAVE_KEYS = "export --partial --out ./";

const VERBS: Readonly<Record<string, string>> = { is: "are", has: "have", refuses: "refuse" };

/**
 * Makes a clause of node ids and a predicate in the singular: "n1 is down", or "n1 and n2 are
 * down".
 */
export function clauseAbout(ids: readonly NodeId[], predicate: string): string {
  if (ids.length === 1) return `${ids[0]} ${predicate}`;
  const plural = predicate.replace(/^\w+/, (verb) => VERBS[verb] ?? verb);
  return `${listed(ids)} ${plural.replace(/\bits\b/, "their")}`;
}

/**
 * Formats members' warnings as sentences. Equal texts are merged, as in "n1 and n2: the disk is
 * full."
 */
export function quotes(reported: readonly (readonly [NodeId, string])[]): string[] {
  const nodesByText = new Map<string, Set<NodeId>>();
  for (const [id, text] of reported) {
    nodesByText.set(text, (nodesByText.get(text) ?? new Set()).add(id));
  }
  const all = [...nodesByText].map(([text, ids]) => `${listed([...ids])}: ${text}.`);
  const rest = all.length - QUOTES_MAX;
  return [...all.slice(0, QUOTES_MAX), ...rest > 0 ? [`--json has ${rest} more like these.`] : []];
}

/** Joins sentences with spaces, and skips those that are false, undefined or empty. */
export function sentences(...all: readonly (string | false | undefined)[]): string {
  return all.filter(Boolean).join(" ");
}
