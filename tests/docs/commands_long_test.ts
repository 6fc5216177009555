/**
 * The commands in the Markdown files work, and so do those of the last release's manual. Those of a
 * page's `sh` blocks run in order, and need bash, curl and openssl. A block marked `sh no-run` only has
 * its commands and flags looked up. A block marked `file=NAME` is saved under that name first.
 *
 * A command must exit with 0, and curl must get a 2xx status. A comment at its end can expect something
 * else: `# 503`, `# exit code 1`, or `# prints TEXT`.
 */
import assert from "node:assert/strict";
import { join } from "node:path";
import { editions } from "../released/manual.ts";
import { withDirectory } from "../support/live_cluster.ts";
import { type Block, isRun, type Page, pageOf } from "../support/markdown.ts";
import { PROJECT } from "../support/sources.ts";
import { assertAsCommented, commandsIn, DocsShell, DYNAMO } from "./docs_shell.ts";

/**
 * The page that is not run here: its commands need the failures that `recovery_long_test.ts`
 * causes.
 */
const RUNBOOK = "docs/recovery.md";
/** Matches commands that would fetch packages, or that need a clone of the repository. */
const NEEDS_MORE = /(?:^|[\s(])(?:npx|npm|git|sudo|deno task) /;
const FOREIGN_URL = /\/\/(?!(?:127\.0\.0\.1|localhost):\d{4}\b)\w/;

const fileOf = ({ marks }: Block) =>
  marks.find((mark) => mark.startsWith("file="))?.slice("file=".length);
const isLookedUp = (block: Block) => block.language === "sh" && !isRun(block);

async function runPage({ blocks }: Page): Promise<void> {
  await withDirectory(async (root) => {
    await using shell = new DocsShell(root);
    for (const block of blocks) {
      const file = fileOf(block);
      if (file !== undefined) await Deno.writeTextFile(join(shell.directory, file), block.code);
      if (!isRun(block)) continue;
      for (const command of await commandsIn(block.code)) {
        const code = command.replace(/\s#.*$/, "");
        assert.ok(!NEEDS_MORE.test(code) && !FOREIGN_URL.test(code), `mark as no-run: ${command}`);
        const outcome = await shell.run(command);
        try {
          assertAsCommented(command, outcome);
        } catch (error) {
          // Add all output to the error: a background node may have exited, and only its own output
          // says why.
          error.message += `\nThe output of all commands:\n${shell.transcript}`;
          throw error;
        }
      }
    }
  });
}

for (const page of await editions((block) => isRun(block) || fileOf(block) !== undefined)) {
  if (page.path === RUNBOOK || !page.blocks.some(isRun)) continue;
  Deno.test(`docs: the commands of ${page.name} do what it says`, () => runPage(page));
}

Deno.test("docs: a page fails if a command does not do what it says", async () => {
  const run = (code: string) => runPage(pageOf("example.md", `\`\`\`sh\n${code}\n\`\`\`\n`));
  await assert.rejects(run("true\nfalse"), /exit code 1/);
  await assert.rejects(run("word=a\necho $word # prints b"), /echo \$word/);
  await assert.rejects(run("dynamo node --no-such-flag"), /no-such-flag/);
  await assert.rejects(run("dynamo node\ncurl http://127.0.0.1:9101/kv/none"), /status 404/);
});

/** Returns the help text of a task, or of the `dynamo` command with that name. */
async function helpOf(words: readonly string[], isTask: boolean): Promise<string> {
  const [deno, ...dynamo] = DYNAMO;
  const args = [...isTask ? ["task"] : dynamo, ...words, "--help"];
  const { success, stdout } = await new Deno.Command(deno, { args, cwd: PROJECT }).output();
  assert.ok(success, `there is no command '${words.join(" ")}'`);
  return new TextDecoder().decode(stdout);
}

Deno.test("docs: the commands that are not run exist, with their flags", async () => {
  const { tasks } = JSON.parse(await Deno.readTextFile(join(PROJECT, "deno.json")));
  const use = /(?:^|\s)(dynamo|deno(?:@\S+)? task) +([a-z][\w:-]*)( +[a-z][a-z-]*\b)?([^#|;\n]*)/g;
  const helps = new Map<string, string>();
  const unknown: string[] = [];
  for (const { name: page, blocks } of await editions(isLookedUp)) {
    const code = blocks.filter(isLookedUp)
      .map((block) => block.code).join("\n").replaceAll("\\\n", " ").replaceAll(/(^|\s)#.*/g, "");
    for (const [, program, name = "", verb = "", rest = ""] of code.matchAll(use)) {
      const isTask = program !== "dynamo";
      const flags = rest.match(/(?<=\s)--[a-z][\w-]*/g) ?? [];
      if (isTask && !(name in tasks)) unknown.push(`${page}: task ${name}`);
      // The tasks that run tests pass their flags on to Deno.
      if (isTask && (!(name in tasks) || flags.length === 0 || name.startsWith("test"))) continue;
      const hasVerbs = ["experiment", "admin", "kv"].includes(name);
      const words = hasVerbs && verb !== "" ? [name, verb.trim()] : [name];
      const key = [isTask, ...words].join(" ");
      const help = helps.get(key) ?? await helpOf(words, isTask);
      helps.set(key, help);
      const known = new Set(["--help", ...help.match(/--[a-z][\w-]*/g) ?? []]);
      unknown.push(
        ...flags.filter((flag) => !known.has(flag)).map((flag) => `${page}: ${name} ${flag}`),
      );
    }
  }
  assert.ok(helps.size > 0, "the rule must apply to some commands");
  assert.deepEqual(unknown, []);
});
