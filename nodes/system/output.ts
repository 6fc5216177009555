/**
 * Standard output and error of a server. They may be closed, lead to a full disk, or be a pipe that
 * nobody reads, and the server must go on. So text is written in the background, only so much of it
 * waits, and what cannot be written is lost. `console.log` would block the process at a full pipe.
 */
import { waitAtMost } from "./wait_at_most.ts";

/** The most characters that wait for one stream. */
const WAITING_CHARACTERS_MAX = 1_048_576;
/** How long a process that ends waits for its last lines. */
const FLUSH_MS = 1_000;
const ENCODER = new TextEncoder();

let lossLine = (message: string) => `(${message})`;

/** Sets how the note about lost lines is written, so that it has the form of the other lines. */
export function wordLosses(line: (message: string) => string): void {
  lossLine = line;
}

export class Output {
  private waiting: string[] = [];
  private waitingCharacters = 0;
  private lost = 0;
  private writing: Promise<void> | null = null;

  constructor(private readonly stream: { write(bytes: Uint8Array): Promise<number> }) {}

  /** Adds a line break. Never throws and never blocks. */
  print(line: string): void {
    if (this.waitingCharacters >= WAITING_CHARACTERS_MAX) {
      this.lost++;
      return;
    }
    this.waiting.push(line);
    this.waitingCharacters += line.length + 1;
    this.writing ??= this.writeWaiting();
  }

  /** Resolves when every line is written or lost. */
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

/** Ends the process when its last lines are written, or after a second if nobody takes them. */
export async function exitAfterOutput(code: number): Promise<never> {
  await waitAtMost(FLUSH_MS, Promise.all([stdout.written(), stderr.written()]));
  Deno.exit(code);
}
