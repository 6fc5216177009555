/**
 * `deno task admin`: the operator's command. It works on any running cluster, through the REST API
 * of its nodes.
 */
import "./refuse_old_runtime.ts";
import { type Command, InvalidArgumentError, Option } from "commander";
import { z } from "zod";
import type { ActName, PlanFields } from "../lib/client/node_requests.ts";
import { WEIGHT_MAX } from "../lib/node_api/limits.ts";
import { acceptLoss } from "./admin/accept_loss.ts";
import { Access, addCommonFlags, type CommonFlags, nodeUrl } from "./admin/access.ts";
import { exportCluster, type ExportFlags } from "./admin/backup/export.ts";
import { importCluster } from "./admin/backup/import.ts";
import { change, type ChangeFlags } from "./admin/changes.ts";
import { exitAfter } from "./admin/exit_after.ts";
import { init } from "./admin/init.ts";
import { showKey } from "./admin/key.ts";
import { repair } from "./admin/repair.ts";
import { safeToStop } from "./admin/safe_to_stop.ts";
import { status } from "./admin/status.ts";
import { transfers } from "./admin/transfers.ts";
import { userCommand } from "./dynamo/user_command.ts";
import { decimal, readArguments } from "./options.ts";

/** Carries out a verb with its arguments and flags, and returns the exit code. */
type Run<Flags> = (access: Access, flags: Flags, ...args: string[]) => Promise<number>;

/**
 * Parses an ISO 8601 time into milliseconds since 1970. A time without a zone is refused, as it
 * could mean UTC or local time.
 */
function timeMs(text: string): number {
  if (z.iso.datetime({ offset: true }).safeParse(text).success) return Date.parse(text);
  throw new InvalidArgumentError(
    "A time has seconds and a zone, and looks like 2027-03-04T09:12:30Z.",
  );
}

const command = addCommonFlags(userCommand(
  "admin",
  "Inspects and changes a running cluster.\n" +
    "Exit codes: 0 done, 1 a check failed or the cluster is not well, 2 bad input.",
)).configureHelp({ helpWidth: 100, showGlobalOptions: true }).exitOverride();

/** Runs the chosen verb and returns the exit code. It is called after all arguments are parsed. */
let act = () => Promise.resolve(0);

/**
 * Declares a verb of `admin`, such as `key <key>`. Returns the verb's command, to which the caller
 * adds flags.
 */
function verb<Flags>(usage: string, about: string, run: Run<Flags>): Command {
  const declared = command.command(usage).description(about);
  return declared.action(() => {
    const flags = declared.optsWithGlobals() as Flags & CommonFlags;
    act = () => run(new Access(flags), flags, ...declared.processedArgs);
  });
}

/**
 * Declares a verb that changes the membership. `subjectOf` turns the verb's arguments into the
 * fields of the request for a plan.
 */
function changeVerb(
  usage: ActName | `${ActName} <id>`,
  about: string,
  subjectOf: (...args: string[]) => PlanFields,
): Command {
  const act = usage.split(" ")[0] as ActName;
  return plannedVerb(
    usage,
    about,
    (access, flags, ...args) => change(access, act, flags, subjectOf(...args)),
  );
}

/** Declares a verb that shows its plan, and asks the operator before it commits the plan. */
function plannedVerb(usage: string, about: string, run: Run<ChangeFlags>): Command {
  return verb(usage, about, run)
    .option("--yes", "commit the plan without asking")
    .option("--dry-run", "only show the plan");
}

function withNewNode(declared: Command): Command {
  return declared.argument(
    "<node-url>",
    "a node that was started with --join and --no-admit",
    nodeUrl,
  )
    .option("--weight <number>", "its capacity relative to the others", decimal(0, WEIGHT_MAX))
    .option("--zone <name>", "its zone");
}

/**
 * Collects the values of a repeated `--key` or `--prefix`. An empty value is refused, or an unset
 * shell variable would select every key.
 */
function choices(text: string, earlier: readonly string[] = []): string[] {
  if (text === "") throw new InvalidArgumentError("It must not be empty.");
  return [...earlier, text];
}

verb("init", "create a new cluster, once, from the nodes that wait with --peers", init);
verb("status", "show all members; exit with 1 unless the cluster is healthy", status)
  .option("--strict", "also exit with 1 if there is any warning");
withNewNode(changeVerb("join", "let a waiting node join", (url) => ({ url })));
changeVerb("leave <id>", "let a member hand its data over and leave", (node) => ({ node }));
const FORCE = "even if that can destroy acknowledged writes";
changeVerb("remove <id>", "remove a dead member", (node) => ({ node })).option("--force", FORCE);
withNewNode(
  changeVerb("replace <id>", "give a dead member's place to a waiting node", (node, url) => ({
    node,
    url,
  })),
).option("--force", FORCE);
plannedVerb(
  "accept-loss",
  "give up the missing data of ranges that are lost or in doubt",
  acceptLoss,
);
verb("transfers", "show the data that is still to move", transfers)
  .option("--watch", "follow it to the end, with the time left");
verb("repair", "repair replicas that differ; exit with 1 unless the cluster is healthy", repair);
verb(
  "key <key>",
  "show what each member has of a key; exit with 1 unless its owners agree",
  (access, _, key) => showKey(access, key),
);
verb(
  "safe-to-stop <id>",
  "exit with 0 if every key keeps its quorums without this member",
  (access, _, id) => safeToStop(access, id),
);
command.command("export").description("write all keys with their versions to a file")
  .requiredOption(
    "--out <path>",
    "a new file, DIR/ for a dated file in DIR, or - for standard output",
  )
  .option("--partial", "save what can be read, even if acknowledged writes may be missing")
  .addOption(
    new Option("--complete", "fail even if only one member was not read").conflicts([
      "partial",
      "store",
    ]),
  )
  .option("--store <file>", "read the file of a stopped node, and no cluster; needs no --url")
  .action((_, declared: Command) => {
    const flags = declared.optsWithGlobals() as ExportFlags & CommonFlags & { store?: string };
    const { store } = flags;
    act = async () =>
      store === undefined
        ? await exportCluster(new Access(flags), flags)
        : await (await import("./admin/backup/export_store.ts")).exportStore(store, flags);
  });
verb("import", "merge an export into the cluster", importCluster)
  .requiredOption("--in <file>", "the file; - is standard input")
  .option("--key <key>", "only this key; may be repeated", choices)
  .option("--prefix <text>", "only keys that begin with this; may be repeated", choices)
  .option("--since <time>", "only keys that were written or deleted from this time on", timeMs)
  .option("--only-lost", "only keys of ranges that are lost, or in doubt and not reaped since")
  .option("--overwrite", "write the file's values as new versions, which replace the cluster's")
  .option("--dry-run", "check the file and count, but write nothing");

readArguments(command);
await exitAfter(act);
