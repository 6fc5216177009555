/**
 * For tests: opens the store at the first argument, and kills its own process at a step. Steps are the
 * moments after each opening, each commit and each change of a file. The second argument numbers the step.
 */
import { openStorage } from "../../open_storage.ts";

const [location = "", last] = Deno.args;
let steps = 0;

function step(): void {
  if (++steps === Number(last)) Deno.kill(Deno.pid, "SIGKILL");
}

function watch(owner: object, name: string): void {
  const original = Reflect.get(owner, name);
  Reflect.set(owner, name, async function (this: unknown, ...args: unknown[]) {
    const result = await original.apply(this, args);
    step();
    return result;
  });
}

watch(Deno.AtomicOperation.prototype, "commit");
watch(Deno.FsFile.prototype, "sync");
for (const name of ["openKv", "link", "rename"]) watch(Deno, name);
await (await openStorage({ location })).close();
console.log(steps);
