/**
 * Makes `watch` of Deno KV follow virtual time. A run cannot wait for the real stream, which may
 * never report anything. So a watch in a run reads its keys again after each change that the run makes.
 */
import type { Sandbox } from "../../../lib/own_code/sandbox.ts";
import { type Real, routed } from "../routing.ts";
import { sandboxContext } from "../sandbox_context.ts";

/** For each run, what is called at the next change of any KV. */
const waiting = new WeakMap<Sandbox, (() => void)[]>();

/** Copies a key or a list of keys for later use, because the caller may reuse its arrays. */
export function copyOfKeys<T>(keys: T): T {
  if (keys instanceof Uint8Array) return new Uint8Array(keys) as T;
  return Array.isArray(keys) ? keys.map(copyOfKeys) as T : keys;
}

export function wakeWatchers({ main }: Sandbox): void {
  for (const wake of waiting.get(main)?.splice(0) ?? []) wake();
}

function nextChange({ main }: Sandbox): Promise<void> {
  return new Promise((wake) => waiting.set(main, [...waiting.get(main) ?? [], wake]));
}

function watchIn(sandbox: Sandbox, kv: Deno.Kv, keys: readonly Deno.KvKey[]): ReadableStream {
  let reported: string | undefined;
  let isCancelled = false;
  const read = () => sandboxContext.run(sandbox, () => kv.getMany(keys));
  return new ReadableStream({
    async pull(stream) {
      while (!sandbox.hasEnded) {
        // Listen before reading, so that a change during the read is not missed.
        const changed = nextChange(sandbox);
        const entries = await read().catch((error) => {
          if (!(error instanceof Deno.errors.BadResource)) throw error;
        });
        if (isCancelled) return;
        // As in Deno, the stream ends when its KV is closed.
        if (entries === undefined) return stream.close();
        const stamps = entries.map(({ versionstamp }) => versionstamp).join();
        if (stamps !== reported) {
          reported = stamps;
          return stream.enqueue(entries);
        }
        await changed;
      }
    },
    cancel() {
      isCancelled = true;
    },
  });
}

export const WATCH: ProxyHandler<Real> = routed((sandbox, args: [Deno.KvKey[]], real, kv) => {
  // The real function checks the arguments, and whether the KV is open.
  (real(...args) as ReadableStream).cancel();
  return watchIn(sandbox, kv as Deno.Kv, copyOfKeys(args[0]));
});
