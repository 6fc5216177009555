/**
 * Non-blocking standard output and error for a server.
 *
 * These streams may be closed, lead to a full disk, or be a pipe that nobody reads, and the server
 * must keep running. `console.log` would block the process on a full pipe. So text is written in
 * the background from a bounded queue, and lines that cannot be written are dropped.
 */
import { waitAtMost } from "./wait_at_most.ts";

/** The most characters that may be queued for one stream. Further lines are dropped. */
const WAITING_CHARACTERS_MAX = 1_048_576;
/** How long an exiting process waits for its last lines to be written. */
const FLUSH_MS = 1_000;
const ENCODER = new TextEncoder();

let lossLine = (message: string) => `(${message})`;

/** Sets the formatter for the note about dropped lines, so that it matches the log's format. */
export function setLossFormatter(line: (message: string) => string): void {
  lossLine = line;
}

export class Output {
  private waiting: string[] = [];
  private waitingCharacters = 0;
  private lost = 0;
  private writing: Promise<void> | null = null;

  constructor(private readonly stream: { write(bytes: Uint8Array): Promise<number> }) {}

  /** Queues a line, and adds a line break to it. Never throws and never blocks. */
  print(line: string): void {
    if (this.waitingCharacters >= WAITING_CHARACTERS_MAX) {
      this.lost++;
      return;
    }
    this.waiting.push(line);
    this.waitingCharacters += line.length + 1;
    this.writing ??= this.writeWaiting();
  }

  /** Resolves when every queued line has been written or dropped. */
  async written(): Promise<void> {
    await this.writing;
  }

  private async writeWaiting(): Promise<void> {
    while (this.waiting.length > 0) {
      const { waiting: lines, lost } = this;
      this.waiting = [];
      this.waitingCharacters = 0;
      this.lost = 0;
      const note = lost === 0
        ? ""
        : `${lossLine(`${lost} lines were lost: they could not be written`)}\n`;
      await this.write(`${lines.join("\n")}\n${note}`).catch(() => {
        this.lost += lost + lines.length;
      });
    }
    this.writing = null;
  }

  private async write(text: string): Promise<void> {
    let bytes = ENCODER.encode(text);
    while (bytes.length > 0) bytes = bytes.subarray(await this.stream.write(bytes));
  }
}

const stdout = new Output(Deno.stdout);
const stderr = new Output(Deno.stderr);

/** Prints a line on standard output. Never throws and never blocks. */
export function printLine(line: string): void {
  stdout.print(line);
}

/** Prints a line on standard error. Never throws and never blocks. */
export function printError(line: string): void {
  stderr.print(line);
}

/** Exits the process once its last lines are written, or after a second if nobody reads them. */
export async function exitAfterOutput(code: number): Promise<never> {
  await waitAtMost(FLUSH_MS, Promise.all([stdout.written(), stderr.written()]));
  Deno.exit(code);
}
