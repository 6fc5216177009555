/**
 * Runs Deno under valgrind, which counts the instructions of all threads, but not of the kernel.
 */

/**
 * Flags that make V8 deterministic. Without them it compiles and collects garbage on other threads
 * and by the clock, and counts vary by a fifth.
 */
const PREDICTABLE = [
  "--predictable",
  "--predictable-gc-schedule",
  "--random-seed=1",
  "--hash-seed=1",
];

/** Returns the command line of `deno run` under valgrind. The caller appends the program. */
export function countedDeno(v8Flags: readonly string[]): string[] {
  return [
    "valgrind",
    "--tool=cachegrind",
    "--cache-sim=no",
    "--cachegrind-out-file=/dev/null",
    "--vgdb=no",
    // Valgrind must check for self-modifying code, because V8 generates code at run time.
    "--smc-check=all-non-file",
    Deno.execPath(),
    "run",
    "-A",
    "--cached-only",
    "--no-code-cache",
    `--v8-flags=${[...v8Flags, ...PREDICTABLE].join(",")}`,
  ];
}

/** Returns the instruction counts in valgrind's output: one for each process that has ended. */
export function countsIn(stderr: string): number[] {
  return [...stderr.matchAll(/^==\d+== I +refs: +([\d,]+)\n/gm)]
    .map(([, count = ""]) => Number(count.replaceAll(",", "")));
}

export function requireValgrind(): void {
  try {
    new Deno.Command("valgrind", { args: ["--version"] }).outputSync();
  } catch {
    throw new Error("The count needs valgrind on PATH: on Debian, apt-get install valgrind");
  }
}
