import assert from "node:assert/strict";
import { join } from "node:path";
import { nodeProgram } from "./node_program.ts";

/** Runs `run` on a temporary project whose node program prints a value from another module. */
async function withProject(run: (project: string) => Promise<void>): Promise<void> {
  const project = await Deno.makeTempDir();
  try {
    await Deno.mkdir(join(project, "cli"));
    for (const name of ["deno.json", "deno.lock"]) {
      await Deno.writeTextFile(join(project, name), "{}");
    }
    await Deno.writeTextFile(
      join(project, "cli", "node.ts"),
      'import { WORD } from "./word.ts"; console.log(WORD);',
    );
    await writeWord(project, "first");
    await run(project);
  } finally {
    await Deno.remove(project, { recursive: true });
  }
}

async function writeWord(project: string, word: string): Promise<void> {
  await Deno.writeTextFile(
    join(project, "cli", "word.ts"),
    `export const WORD: string = "${word}";`,
  );
}

async function outputOf(program: string): Promise<string> {
  const { stdout } = await new Deno.Command(Deno.execPath(), { args: ["run", program] }).output();
  return new TextDecoder().decode(stdout).trim();
}

Deno.test("node program: a bundle, which is used again until a source changes", async () => {
  await withProject(async (project) => {
    const program = await nodeProgram(project);
    assert.equal(program, join(project, "tmp", "node", "node.js"));
    assert.equal(await outputOf(program), "first");
    const { ino } = await Deno.stat(program);
    await nodeProgram(project);
    assert.equal((await Deno.stat(program)).ino, ino);
    await writeWord(project, "second");
    assert.equal(await outputOf(await nodeProgram(project)), "second");
  });
});

Deno.test("node program: the source where no bundle can be written", async () => {
  await withProject(async (project) => {
    await Deno.writeTextFile(join(project, "tmp"), "a file");
    const program = await nodeProgram(project);
    assert.equal(program, join(project, "cli", "node.ts"));
    assert.equal(await outputOf(program), "first");
  });
});
