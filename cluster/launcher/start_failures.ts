/**
 * Explains why a process could not start. Error messages of the system, Deno or SQLite often do not say
 * what to do.
 *
 * An explanation has one line that says why and one that says what to do. If the cause is unknown, the
 * process's own output follows after an empty line.
 */
import { stripVTControlCharacters } from "node:util";
import { operatingSystem } from "../../nodes/system/operating_system.ts";

/** The command that downloads everything that the tasks need. */
const FETCH_COMMAND = "npx --yes deno@2.9 task fetch";

export type FailureCause =
  | "package-missing"
  | "port-taken"
  | "disk-full"
  | "disk-failing"
  | "not-writable"
  | "out-of-memory";

interface Explanation {
  readonly cause: FailureCause;
  /** The cause in words, as the rest of a sentence that ends in "could not start: ". */
  readonly why: string;
  /** Sentences that tell the user what to do about the failure. */
  readonly advice: string;
}

/**
 * The port and the directory of the process that failed, if known, so that an explanation can name
 * them.
 */
interface Subject {
  readonly port?: string;
  readonly directory?: string;
}

interface Pattern {
  readonly cause: FailureCause;
  readonly output: RegExp;
  readonly advice: string;
  why(subject: Subject, output: string): string;
}

/** The end of a sentence of advice that says how to choose another directory. */
export const ELSEWHERE =
  `with --data, or with ${operatingSystem().temporaryVariable} where the data is temporary.`;
const PACKAGE =
  /(?:not found in cache: "|for package "|npm package ')((?:@[^/"']+\/)?[^@"']+)(?:@[^"']*)?["']/;

/** The known causes of a failed start, each with a pattern for its output. The first match wins. */
const PATTERNS: readonly Pattern[] = [
  {
    cause: "package-missing",
    output:
      /not found in cache|--cached-only|Failed (loading|caching).* package|failed to download esbuild/,
    why: (_, output) =>
      `a package is missing from Deno's cache${bracketed(PACKAGE.exec(output)?.[1])}`,
    advice: `Connect to the network once and run: ${FETCH_COMMAND}`,
  },
  {
    cause: "port-taken",
    output: /port is taken|address (already )?in use|EADDRINUSE|os error 10048/i,
    why: ({ port }) => `${port === undefined ? "its port" : `port ${port}`} is taken`,
    advice: "Stop the program that listens there, or choose another port.",
  },
  {
    cause: "disk-full",
    output: /No space left|not enough space|disk is full|ENOSPC|disk quota/i,
    why: ({ directory }) =>
      `the disk ${directory === undefined ? "" : `that holds ${directory} `}is full`,
    advice: `Free some space, or choose a directory on another disk: ${ELSEWHERE}`,
  },
  {
    cause: "disk-failing",
    // SQLite reports an I/O error for a damaged disk, and sometimes for a full one.
    output: /disk I\/O error|Input\/output error/i,
    why: ({ directory }) =>
      `the disk ${directory === undefined ? "" : `that holds ${directory} `}fails, or is full`,
    advice: `Free some space, or choose a directory on another disk: ${ELSEWHERE}`,
  },
  {
    cause: "not-writable",
    output:
      /Permission denied|Access is denied|Read-only file system|readonly database|cannot be written|EACCES|EROFS/i,
    why: ({ directory }) => `${directory ?? "its data directory"} cannot be written`,
    advice: `Change its permissions, or choose another directory: ${ELSEWHERE}`,
  },
  {
    cause: "out-of-memory",
    output: /out of memory|cannot allocate memory|ENOMEM/i,
    why: () => "there is not enough memory",
    advice: "Close other programs, or start fewer nodes.",
  },
];

/**
 * Looks for a known cause in a process's output or an error message, and returns its explanation,
 * or null if none matches.
 */
export function explain(output: string, subject: Subject = {}): Explanation | null {
  const plain = withoutColours(output);
  const found = PATTERNS.find((pattern) => pattern.output.test(plain));
  if (found === undefined) return null;
  return { cause: found.cause, why: found.why(subject, plain), advice: found.advice };
}

/** Removes a terminal's control codes, which mean nothing outside of a terminal. */
export function withoutColours(output: string): string {
  return stripVTControlCharacters(output);
}

/** Formats a process's output for quoting in an error message. */
export function quoted(output: string): string {
  const text = withoutColours(output).trim();
  return text === "" ? "It printed nothing." : `It printed:\n${text}`;
}

function bracketed(name: string | undefined): string {
  return name === undefined ? "" : ` (${name})`;
}
