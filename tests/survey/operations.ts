/** Surveys what operators use: the commands of `dynamo` and `admin`, and environment variables. */
import { join } from "node:path";
import { until } from "../support/until.ts";
import type { Checkout } from "./checkout.ts";
import { addFlags } from "./commands.ts";
import type { Names } from "./names.ts";

const ADMIN = "cli/admin.ts";
const SECRET = "the-secret-of-a-survey";

export async function surveyOperations(checkout: Checkout, names: Names): Promise<void> {
  if (!checkout.has(ADMIN)) return;
  await addCommands(checkout, names, "cli/dynamo.ts");
  for (const command of await addCommands(checkout, names, ADMIN)) {
    addFlags(names, `${ADMIN} ${command}`, await checkout.run(ADMIN, [command, "--help"]));
  }

  // Returns the path of the file in which Deno logs each environment variable that the program
  // reads.
  const auditOf = (program: string) => join(checkout.scratch, `${program}.audit`);
  const audited = (program: string) =>
    checkout.with({ DENO_AUDIT_PERMISSIONS: auditOf(program), DYNAMO_SECRET: SECRET });
  await using node = await audited("node")
    .with({ DYNAMO_PORT: "0", DYNAMO_KV: join(checkout.scratch, "node.sqlite3") })
    .serve("cli/node.ts", [], /http:\/\/127\.0\.0\.1:\d+(?=\D)/);
  const url = node.announced;
  await audited("load").run("cli/load.ts", [url, ..."--operations 5 --keys 1 --json".split(" ")]);
  await addAdmin(audited("admin"), names, url);
  for (const program of ["node", "load", "admin"]) {
    const audit = await Deno.readTextFile(auditOf(program));
    for (const [, variable] of audit.matchAll(/"env","value":"(DYNAMO_\w+)"/g)) {
      names.add(`variable ${program} ${variable}`);
    }
  }
}

/** Adds a program's own flags and its commands, and returns the commands. */
async function addCommands(checkout: Checkout, names: Names, program: string): Promise<string[]> {
  const help = await checkout.run(program, ["--help"]);
  addFlags(names, program, help);
  const list = help.split(/^Examples:/m)[0] as string;
  const commands = (list.match(/(?<=^ {2})[a-z][\w-]*/gm) ?? []).filter((name) => name !== "help");
  for (const command of commands) names.add(`command ${program} ${command}`);
  return commands;
}

/** Surveys the `admin` commands that work on a cluster of one node. */
async function addAdmin(checkout: Checkout, names: Names, url: string): Promise<void> {
  const headers = { authorization: `Bearer ${SECRET}` };
  await (await fetch(`${url}/kv/a`, { method: "PUT", body: "one" })).text();
  await until(
    "the Merkle trees",
    async () => (await (await fetch(`${url}/status`, { headers })).json()).antiEntropy.ready,
  );
  const file = join(checkout.scratch, "export.jsonl");
  const commands = [
    ...["status", "key a", "safe-to-stop n1", "transfers", "repair"].map((each) => each.split(" ")),
    ["export", "--out", file],
    ["import", "--in", file],
    ...names.has(`command ${ADMIN} accept-loss`) ? [["accept-loss", "--dry-run"]] : [],
    ...["--dry-run", "--overwrite"].filter((flag) => names.has(`flag ${ADMIN} import ${flag}`))
      .map((flag) => ["import", "--in", file, "--key", "a", "--prefix", "b", flag]),
  ];
  for (const args of commands) {
    const output = await checkout.run(ADMIN, [...args, "--url", url, "--json"]);
    for (const line of output.trim().split("\n")) {
      names.addFields(`output admin ${args[0]}`, JSON.parse(line));
    }
  }
  for (const line of (await Deno.readTextFile(file)).trim().split("\n")) {
    names.addFields("file export", JSON.parse(line));
  }
}
