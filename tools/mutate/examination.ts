/**
 * Tests mutations one after another in an examiner process (`examiner.ts`), and replaces that
 * process when it hangs or its state is corrupted.
 */
import type { ExaminerOptions, MutationVerdict, Readiness } from "./examiner.ts";
import { SandboxProcess } from "./sandbox_process.ts";

const EXAMINER = "tools/mutate/examiner.ts";

/**
 * The time limits of an examiner process, generous enough for a busy machine. A process that takes
 * longer is considered hung.
 */
const START_MS_MAX = 1_800_000;
const MISTAKE_MS_MIN = 120_000;
const SEED_MS_MAX = 1_000;

const HANGS = "a process that hangs or breaks down";

/** Thrown if a test fails although no mutation is active. */
export class BrokenBaseline extends Error {}

export class Examination {
  private process: SandboxProcess | null = null;
  /** The ids of the mutations in code that runs while the modules load. */
  private atLoad: ReadonlySet<number> = new Set();
  private examined = 0;
  private mistakeMsMax = MISTAKE_MS_MIN;

  constructor(
    private readonly folder: string,
    private readonly options: ExaminerOptions,
    private readonly signal: AbortSignal,
  ) {}

  /**
   * Returns the test or seed that catches the mutation, or null if none does. A process that hangs
   * or crashes counts as a catch too, and gives `HANGS`. `isCached` is true if the mutated module
   * may have cached earlier results. An uncaught mutation is then tried again in a fresh process.
   */
  async caughtBy(mistake: number, isCached: boolean): Promise<string | null> {
    while (true) {
      const process = this.process ?? await this.start();
      if (this.atLoad.has(mistake)) return this.caughtAlone(mistake, this.options.fuzzSeeds);
      const isFirst = this.examined++ === 0;
      const answer = await process.ask<MutationVerdict>(mistake, this.mistakeMsMax);
      this.signal.throwIfAborted();
      if (answer?.isCorrupted !== false) await this.end();
      if (answer === null) return HANGS;
      // An earlier mutation may have corrupted the process, so try this one again in a fresh
      // process.
      if (answer.isCorrupted && !isFirst) continue;
      return answer.caughtBy ?? (isCached ? await this.caughtAlone(mistake, 0) : null);
    }
  }

  async end(): Promise<void> {
    await this.process?.end();
    this.process = null;
  }

  private spawn(options: ExaminerOptions): SandboxProcess {
    return SandboxProcess.start(this.folder, [EXAMINER, JSON.stringify(options)], this.signal);
  }

  private async start(): Promise<SandboxProcess> {
    const begun = performance.now();
    const process = this.spawn(this.options);
    this.process = process;
    const readiness = await process.line<Readiness>(START_MS_MAX);
    this.signal.throwIfAborted();
    if (readiness === null) throw new BrokenBaseline("The tests cannot be loaded");
    if (readiness.failing !== null) {
      throw new BrokenBaseline(`Without any mistake, this must pass: ${readiness.failing}`);
    }
    this.atLoad = new Set(readiness.atLoad);
    this.examined = 0;
    this.mistakeMsMax = MISTAKE_MS_MIN + 2 * (performance.now() - begun) +
      SEED_MS_MAX * this.options.fuzzSeeds;
    return process;
  }

  /**
   * Tries the mutation in a fresh process in which it is active from the start. Returns the test or
   * seed that catches it, `HANGS` if the process hangs or crashes, or else null.
   */
  private async caughtAlone(mistake: number, fuzzSeeds: number): Promise<string | null> {
    const options = { ...this.options, always: mistake, fuzzSeeds };
    const process = this.spawn(options);
    try {
      const readiness = await process.line<Readiness>(this.mistakeMsMax);
      return readiness === null ? HANGS : readiness.failing;
    } finally {
      await process.end();
      this.signal.throwIfAborted();
    }
  }
}
