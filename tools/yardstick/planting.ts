/**
 * Copies a checkout, plants bugs in the copy, each behind its own switch, and runs simulations
 * there.
 */
import { dirname, join } from "node:path";
import { switched } from "../mutate/mutations.ts";
import { Sandbox } from "../mutate/sandbox.ts";
import { SandboxProcess } from "../mutate/sandbox_process.ts";
import { PROJECT } from "../set_up.ts";
import type { Mistake } from "./proofs.ts";
import type { Order, Outcome, Subject } from "./runner.ts";

const RUNNER = "tools/yardstick/runner.ts";
const START_MS_MAX = 300_000;

/** Thrown if the bugs cannot be planted in a checkout, for example because its code differs. */
export class UnfitCheckout extends Error {}

/**
 * Runs one simulation with `bug` switched on, or with no bug for null. Resolves to null if the
 * process crashes or exceeds `limitMs`.
 */
export type Simulate = (
  subject: Subject,
  bug: Mistake | null,
  limitMs: number,
) => Promise<Outcome | null>;

export class Planting {
  private constructor(
    private readonly sandbox: Sandbox,
    private readonly bugs: readonly Mistake[],
  ) {}

  static async create(checkout: string, bugs: readonly Mistake[]): Promise<Planting> {
    const sources = await switchedSources(checkout, bugs);
    const sandbox = await Sandbox.create(checkout);
    for (const [path, source] of sources) await sandbox.write(path, source);
    await Deno.mkdir(join(sandbox.root, dirname(RUNNER)), { recursive: true });
    await sandbox.write(RUNNER, await Deno.readTextFile(join(PROJECT, RUNNER)));
    return new Planting(sandbox, bugs);
  }

  /**
   * Runs `work` with a new simulator process, so that no earlier work has warmed up the JIT
   * compiler.
   */
  async inProcess<T>(signal: AbortSignal, work: (simulate: Simulate) => Promise<T>): Promise<T> {
    const process = SandboxProcess.start(this.sandbox.root, [RUNNER], signal);
    try {
      if (await process.line(START_MS_MAX) === null) {
        throw new UnfitCheckout("The simulator cannot be loaded with these bugs");
      }
      return await work((subject, bug, limitMs) => {
        const order: Order = { ...subject, bug: bug === null ? -1 : this.bugs.indexOf(bug) };
        return process.ask<Outcome>(order, limitMs);
      });
    } finally {
      await process.end();
      signal.throwIfAborted();
    }
  }

  remove(): Promise<void> {
    return this.sandbox.remove();
  }
}

/**
 * Returns the source of each file with its bugs planted, keyed by path. A bug's switch is its index
 * in `bugs`.
 */
async function switchedSources(
  checkout: string,
  bugs: readonly Mistake[],
): Promise<Map<string, string>> {
  const sources = new Map<string, string>();
  for (const [path, inFile] of Map.groupBy(bugs, ({ file }) => join("lib/dynamo", file))) {
    const place = join(checkout, path);
    const source = await Deno.readTextFile(place).catch((error: Error) => {
      throw new UnfitCheckout(`Cannot plant '${inFile[0]?.name}': ${error.message}`);
    });
    const mistakes = inFile.map((bug) => {
      const { name, text } = bug;
      const count = source.split(text).length - 1;
      if (count !== 1) {
        const rule = `${place} must contain \`${text}\` once, and does so ${count} times`;
        throw new UnfitCheckout(`Cannot plant '${name}': ${rule}`);
      }
      const start = source.indexOf(text);
      const end = start + text.length;
      const line = source.slice(0, start).split("\n").length;
      const host = { start, end, isStatement: text.endsWith(";") };
      // Without braces, an `if` in the replacement would capture the `else` of the bug's switch.
      const replacement = host.isStatement ? `{ ${bug.replacement} }` : bug.replacement;
      return { id: bugs.indexOf(bug), mutation: { start, end, replacement, line, host } };
    });
    sources.set(path, switched(source, mistakes));
  }
  return sources;
}
