/**
 * A test program that opens a store, which migrates it, and kills its own process partway. The
 * first argument is the store's path, and the second is the number of the step after which to die.
 * Each opening of a database, each commit, and each sync, link or rename of a file is a step.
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
