/** A cluster as the findings look at it, and the words that they share. */
import type { ClusterConfig } from "../dynamo/types/config.ts";
import type { NodeId } from "../dynamo/types/ids.ts";
import { commandLine, quoted } from "../text/command.ts";
import { listed } from "../text/format.ts";
import type { Quorums } from "./cost.ts";
import { type ClusterView, type Condition, conditionOf, type RangeView } from "./health.ts";
import { type Losses, lossesOf } from "./losses.ts";
import { WARNING_CODES, type WarningCode } from "./warnings.ts";

export interface Silence {
  readonly reason: string;
  readonly code?:
    | "displaced"
    | "certificate-expired"
    | "certificate-not-yet-valid"
    | "unreachable"
    | undefined;
}

/** What the one who asks knows beside the members' reports. */
export interface Asker {
  readonly config: Quorums & Pick<ClusterConfig, "n" | "antiEntropyIntervalMs">;
  /** Where each member is called. Without it, commands name no node. */
  readonly urls?: ReadonlyMap<NodeId, string>;
  /** What `admin` needs beside `--url`, such as the secret's file. */
  readonly flags?: readonly string[];
  /** Why members do not answer. With a `code`, a node runs at that address. */
  readonly silences?: ReadonlyMap<NodeId, Silence>;
  /** The most transfers that a member knows of. */
  readonly transfersLeft?: number;
  /** The members that any member lists as leaving. */
  readonly leaving?: readonly NodeId[];
  /** True if it has just completed a repair, so that another would change nothing. */
  readonly hasRepaired?: boolean;
}

/** The texts that a finding quotes at most. */
const QUOTES_MAX = 3;
/** With these, a member's links say nothing new. */
const UNLINKED: readonly (Condition | null)[] = [
  "down",
  "claimed",
  "refused",
  "unreachable",
  "restoring",
  "not-ready",
];
const UNSURE: readonly (Condition | null)[] = [
  "down",
  "store-gone",
  "claimed",
  "not-ready",
  "recovering",
];
/** The warnings that `admin status` adds to those of a member. */
const ASKERS_CODES = ["not-ready", "recovering", "cut-off", "secret-refused", "lagging"];

export class Situation {
  readonly losses: Losses;
  /** The members that answer, each with those of them that it does not reach. */
  readonly cuts: ReadonlyMap<NodeId, readonly NodeId[]>;

  constructor(readonly view: ClusterView, readonly asker: Asker) {
    this.losses = lossesOf(view);
    const linked = [...view.members].filter(([, each]) => !UNLINKED.includes(conditionOf(each)));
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

  /** The members that must be mended before others can copy from them. */
  get out(): NodeId[] {
    const well = this.membersIn(null, "recovering");
    return [...this.view.members.keys()].filter((id) => !well.includes(id) || this.cuts.has(id));
  }

  /** A peer that is heard of counts as up, even if no call gets through to it. Only a warning tells. */
  get oneWayCuts(): [id: NodeId, text: string][] {
    return this.out.length === 0 ? this.warnings(["peer-unreachable"]) : [];
  }

  /** The owners on whose disks nobody can count for the range's acknowledged writes. */
  unsureOf({ primaries }: RangeView): NodeId[] {
    return primaries.filter((id) => {
      const report = this.view.members.get(id) ?? null;
      const condition = conditionOf(report);
      // A snapshot that waits has its data, and an empty disk that waits has none.
      if (condition === "restoring") return report?.recovery.cause === "replaced";
      return UNSURE.includes(condition);
    });
  }

  /** The warnings with these codes, of some members or of all. */
  warnings(codes: readonly string[], ids?: readonly NodeId[]): [id: NodeId, text: string][] {
    return [...this.view.members].filter(([id]) => ids?.includes(id) !== false)
      .flatMap(([id, report]) =>
        (report?.warningCodes ?? []).flatMap((code, i): [NodeId, string][] =>
          codes.includes(isKnown(code) ? code : "unknown")
            ? [[id, report?.warnings?.[i] ?? code]]
            : []
        )
      );
  }

  /** The files that the member's warnings with this code are about, or without a code its store. */
  filesOf(id: NodeId, code?: WarningCode): string[] {
    const { storeFile, warningFiles = [] } = this.view.members.get(id) ?? {};
    if (code === undefined) return storeFile ? [storeFile] : [];
    return warningFiles.filter((file) => file.code === code).map(({ path }) => path);
  }

  /** Those files, to follow a noun: " (`/data/db` on n1)". Empty if no member has named one. */
  paths(ids: readonly NodeId[], code?: WarningCode): string {
    const all = ids.flatMap((id) =>
      this.filesOf(id, code).map((path) => `\`${quoted(path)}\` on ${id}`)
    );
    return all.length === 0 ? "" : ` (${all.join(", ")})`;
  }

  /** A command that runs as it is printed, at the member or at one that is well. */
  admin(words: string, at?: NodeId): string {
    const { urls, flags = [] } = this.asker;
    const [well] = [...this.membersIn(null), ...this.membersIn("recovering")];
    const answering = [...this.view.members].find(([, report]) => report !== null)?.[0];
    const url = urls?.get(at ?? well ?? answering ?? "");
    const access = url === undefined ? [] : ["--url", url, ...flags];
    return `\`${commandLine(["admin", words, ...access.map(quoted)].join(" "))}\``;
  }
}

/** A node of a later release may have other codes. */
function isKnown(code: string): boolean {
  return [...WARNING_CODES, ...ASKERS_CODES].includes(code);
}

/** The command that saves a stopped node's store. It asks no cluster. */
export function storeExport(out: string, store = "FILE"): string {
  return `\`${commandLine(`admin export --store ${quoted(store)} --out ${quoted(out)}`)}\``;
}

const VERBS: Readonly<Record<string, string>> = { is: "are", has: "have", refuses: "refuse" };

/** "n1 is down", or "n1 and n2 are down". */
export function predicated(ids: readonly NodeId[], predicate: string): string {
  if (ids.length === 1) return `${ids[0]} ${predicate}`;
  const plural = predicate.replace(/^\w+/, (verb) => VERBS[verb] ?? verb);
  return `${listed(ids)} ${plural.replace(/\bits\b/, "their")}`;
}

/** What members say, each text once with all who say it: "n1 and n2: it rains." */
export function quotes(said: readonly (readonly [NodeId, string])[]): string[] {
  const speakers = new Map<string, Set<NodeId>>();
  for (const [id, text] of said) speakers.set(text, (speakers.get(text) ?? new Set()).add(id));
  const all = [...speakers].map(([text, ids]) => `${listed([...ids])}: ${text}.`);
  const rest = all.length - QUOTES_MAX;
  return [...all.slice(0, QUOTES_MAX), ...rest > 0 ? [`--json has ${rest} more like these.`] : []];
}

/** Joins the sentences that apply. */
export function sentences(...all: readonly (string | false | undefined)[]): string {
  return all.filter(Boolean).join(" ");
}
