/** Surveys the command line: tasks, programs, flags and their values, JSON output and files. */
import { join } from "node:path";
import type { Checkout } from "./checkout.ts";
import type { Names } from "./names.ts";

/**
 * The programs that users run, with their subcommands. `operations.ts` surveys `dynamo` and
 * `admin`.
 */
const COMMANDS = [
  "main.ts",
  ..."bench choose cluster exercise experiment explore fuzz grade load node pbs simulate site soak"
    .split(" ").map((name) => `cli/${name}.ts`),
  ...["list", "run", "merge"].map((name) => `cli/experiment.ts ${name}`),
];
const WORD = "[A-Za-z][\\w-]*";
/** Matches the ways in which a help text lists the values of a flag. */
const VALUES = new RegExp(
  `choices: ((?:"${WORD}",? ?)+)|(?:some of|one of|latencies:|samples:|system:|operation:) ((?:${WORD}, ?)+${WORD})`,
  "g",
);

export async function surveyFlags(checkout: Checkout, names: Names): Promise<void> {
  const { tasks } = JSON.parse(
    await Deno.readTextFile(join(checkout.project, "deno.json")),
  );
  for (const task of Object.keys(tasks)) names.add(`task ${task}`);
  const helps = new Map<string, string>();
  await Promise.all(COMMANDS.map(async (command) => {
    const [program = "", ...args] = command.split(" ");
    if (checkout.has(program)) helps.set(command, await checkout.run(program, [...args, "--help"]));
  }));
  // A tool for contributors may move, but it keeps its task and flags.
  if ("mutate" in tasks) {
    helps.set("task mutate", (await checkout.deno(["task", "-q", "mutate", "--help"])).out);
  }
  for (const [command, help] of helps) addFlags(names, command, help);
}

export function addFlags(names: Names, command: string, help: string): void {
  for (
    const [flag] of help.matchAll(/(?<=^ +(?:-\w, )?|\S {2}|FILE |^ +--\S+, )--[a-z][\w-]*/gm)
  ) {
    names.add(`flag ${command} ${flag}`);
  }
  for (const [, quoted, plain] of help.replaceAll(/\s+/g, " ").matchAll(VALUES)) {
    for (const [value] of (quoted ?? plain ?? "").matchAll(new RegExp(WORD, "g"))) {
      names.add(`value ${command} ${value}`);
    }
  }
}

/**
 * True if a flag or value that the survey did not find is offered anyway. A deprecated flag appears
 * in no help text, and a help text may list values in other words.
 */
export async function isOfferedOtherwise(checkout: Checkout, name: string): Promise<boolean> {
  const [kind, program = "", ...args] = name.split(" ");
  const last = args.pop() as string;
  if (!checkout.has(program)) return false;
  if (kind === "value") {
    return (await checkout.run(program, [...args, "--help"])).split(/[^\w-]+/).includes(last);
  }
  if (kind !== "flag") return false;
  // The unknown flag `--stop-here` makes the command fail before it starts anything.
  const { code, err } = await checkout.deno([
    "run",
    "-A",
    program,
    ...args,
    last,
    "1",
    "--stop-here",
  ]);
  // A command that lacks a required flag says so before it looks for unknown ones.
  const refusals = [`unknown option '${last}'`, "required option"];
  return code === 2 && !refusals.some((refusal) => err.toLowerCase().includes(refusal));
}

/** Surveys the output of the commands that finish within a second or two. */
export async function surveyOutputs(checkout: Checkout, names: Names): Promise<void> {
  const at = (name: string) => join(checkout.scratch, name);
  const json = (name: string, flags: string, ...more: string[]) =>
    addOutput(checkout, names, name, [...flags.split(" "), ...more]);
  await Promise.all([
    json("pbs", "--profile LNKD-SSD --trials 2000 --workers 1"),
    json("pbs", "--profile LNKD-SSD --trials 2000 --workers 1 --consistent 0.9 --read-ms 50"),
    json("fuzz", "--seeds 2 --workers 1 --out", at("fuzz")),
    json(
      "simulate",
      "--ops 300 --latency 5 --faults crash,loss,partition",
      ...["--save", at("scenario.json"), "--trace", at("trace.jsonl")],
    ),
    json("experiment", "run sibling-explosion --workers 1 --out", at("run")),
    addExperiments(checkout, names),
    checkout.has("cli/choose.ts") && json("choose", "--p99 50"),
  ]);
  names.addFields("file scenario", JSON.parse(await Deno.readTextFile(at("scenario.json"))));
  // Only a trace's top-level fields are surveyed. The deeper ones are messages between nodes, which
  // belong to the protocol's version.
  await addLines(names, "file trace", at("trace.jsonl"), 1);
  await addDirectory(names, "experiment", at("run"));
}

/**
 * Surveys the output of the commands that start their own clusters, or are slow for other reasons.
 */
export async function surveyLongOutputs(checkout: Checkout, names: Names): Promise<void> {
  const at = (name: string) => join(checkout.scratch, name);
  const json = (name: string, flags: string, ...more: string[]) =>
    addOutput(checkout, names, name, [...flags.split(" "), ...more]);
  const ifOffered = async (name: string, flag: string, value: string) =>
    (await checkout.run(`cli/${name}.ts`, ["--help"])).includes(flag) ? [flag, value] : [];
  const history = await ifOffered("soak", "--history", at("history.jsonl"));
  await json("soak", "--nodes 3 --seconds 2 --act-ms 300 --clients 2 --acts pause", ...history);
  if (history.length > 0) await addLines(names, "file history", at("history.jsonl"), 1);
  await json("bench", "--only models --trials 10000");
  await json(
    "bench",
    "--only store --no-etcd --clients 1 --seconds 1 --rounds 1 --keys 100",
    ...await ifOffered("bench", "--warm-up", "100"),
  );
  if (checkout.has("cli/explore.ts")) await json("explore", "siblings --deviations 1");
}

export async function addOutput(
  checkout: Checkout,
  names: Names,
  name: string,
  args: readonly string[],
): Promise<void> {
  const output = await checkout.run(`cli/${name}.ts`, [...args, "--json"]);
  const result: { checks?: { name?: string }[] } = JSON.parse(output);
  names.addFields(`output ${name}`, result);
  if (name !== "simulate") return;
  for (const check of result.checks ?? []) names.add(`output simulate check ${check.name}`);
}

interface Listed {
  readonly name: string;
  readonly engines: readonly string[];
  readonly parameters: readonly { readonly name: string; readonly allowed: string }[];
}

async function addExperiments(checkout: Checkout, names: Names): Promise<void> {
  const all: Listed[] = JSON.parse(await checkout.run("cli/experiment.ts", ["list", "--json"]));
  names.addFields("output experiment list", all, 2);
  for (const { name, engines, parameters } of all) {
    for (const engine of engines) names.add(`experiment ${name} engine ${engine}`);
    for (const parameter of parameters) {
      const source = `experiment ${name} parameter ${parameter.name}`;
      names.add(source);
      const values = /\b(?:one|some) of:? ((?:[\w-]+, )*[\w-]+)/.exec(parameter.allowed)?.[1];
      for (const value of values?.replace(/, separated$/, "").split(", ") ?? []) {
        names.add(`${source} = ${value}`);
      }
    }
  }
}

async function addLines(names: Names, source: string, path: string, depth: number): Promise<void> {
  for (const line of (await Deno.readTextFile(path)).trim().split("\n")) {
    names.addFields(source, JSON.parse(line), depth);
  }
}

/** Adds the files that a command wrote, with their fields and columns. */
export async function addDirectory(names: Names, command: string, dir: string): Promise<void> {
  for await (const { name } of Deno.readDir(dir)) {
    const source = `file ${command} ${name}`;
    const path = join(dir, name);
    names.add(source);
    if (name.endsWith(".jsonl")) await addLines(names, source, path, 2);
    if (name.endsWith(".json")) names.addFields(source, JSON.parse(await Deno.readTextFile(path)));
    if (!name.endsWith(".csv")) continue;
    const [head = ""] = (await Deno.readTextFile(path)).split(/\r?\n/);
    for (const column of head.split(",")) names.add(`${source} column ${column}`);
  }
}
