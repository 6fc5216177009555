/** Runs a program to its end, and returns its exit code and what it has written. */
import { CACHED_ONLY, ownPath } from "../../nodes/system/installation.ts";

type Options = Pick<Deno.CommandOptions, "cwd" | "env" | "signal">;

export async function runProgram(program: string, args: readonly string[], options?: Options) {
  const command = new Deno.Command(program, { ...options, args: [...args] });
  const { code, stdout, stderr } = await command.output();
  return { code, out: new TextDecoder().decode(stdout), err: new TextDecoder().decode(stderr) };
}

/** Runs a file of this project, such as `cli/admin.ts`. */
export function runOwn(file: string, args: readonly string[], options?: Options) {
  const all = ["run", "-A", ...CACHED_ONLY, ownPath(file), ...args];
  return runProgram(Deno.execPath(), all, options);
}
