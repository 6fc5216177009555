/** Examines mistakes one after the other, with a new process wherever an old one is of no more use. */
import type { Answer, Orders, Readiness } from "./examiner.ts";
import { SandboxProcess } from "./sandbox_process.ts";

const EXAMINER = "tools/mutate/examiner.ts";

/** Room for a busy machine. What takes longer hangs. */
const START_MS_MAX = 1_800_000;
const MISTAKE_MS_MIN = 120_000;
const SEED_MS_MAX = 1_000;

const HANGS = "a process that hangs or breaks down";

/** A check fails although no mistake was made. */
export class BrokenBaseline extends Error {}

export class Examination {
  private process: SandboxProcess | null = null;
  /** The mistakes that take effect while the modules load. */
  private atLoad: ReadonlySet<number> = new Set();
  private examined = 0;
  private mistakeMsMax = MISTAKE_MS_MIN;

  constructor(
    private readonly folder: string,
    private readonly orders: Orders,
    private readonly signal: AbortSignal,
  ) {}

  /**
   * The check that notices the mistake; null when none does. `isCached`: its results may be
   * remembered from before, so it is tried once more in a process of its own.
   */
  async caughtBy(mistake: number, isCached: boolean): Promise<string | null> {
    while (true) {
      const process = this.process ?? await this.start();
      if (this.atLoad.has(mistake)) return this.caughtAlone(mistake, this.orders.fuzzSeeds);
      const isFirst = this.examined++ === 0;
      const answer = await process.ask<Answer>(mistake, this.mistakeMsMax);
      this.signal.throwIfAborted();
      if (answer?.isSpoilt !== false) await this.end();
      if (answer === null) return HANGS;
      // An earlier mistake may have spoilt the process: only the first answer counts then.
      if (answer.isSpoilt && !isFirst) continue;
      return answer.caughtBy ?? (isCached ? await this.caughtAlone(mistake, 0) : null);
    }
  }

  async end(): Promise<void> {
    await this.process?.end();
    this.process = null;
  }

  private spawn(orders: Orders): SandboxProcess {
    return SandboxProcess.start(this.folder, [EXAMINER, JSON.stringify(orders)], this.signal);
  }

  private async start(): Promise<SandboxProcess> {
    const begun = performance.now();
    const process = this.spawn(this.orders);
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
      SEED_MS_MAX * this.orders.fuzzSeeds;
    return process;
  }

  /** The check that notices the mistake when it is made from the start. */
  private async caughtAlone(mistake: number, fuzzSeeds: number): Promise<string | null> {
    const orders = { ...this.orders, always: mistake, fuzzSeeds };
    const process = this.spawn(orders);
    try {
      const readiness = await process.line<Readiness>(this.mistakeMsMax);
      return readiness === null ? HANGS : readiness.failing;
    } finally {
      await process.end();
      this.signal.throwIfAborted();
    }
  }
}
