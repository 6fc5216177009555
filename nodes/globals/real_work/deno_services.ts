/**
 * Holds virtual time during calls of Deno KV. The expiry of keys, queues and `Deno.cron` follow the
 * real clock inside the runtime, so a run would pass without reaching them. They cause a warning.
 */
import type { Sandbox } from "../../../lib/own_code/sandbox.ts";
import { type InRun, liveSandbox, type Real, routed, wrap } from "../routing.ts";
import { watched } from "../sockets/real_sockets.ts";
import { wakeWatchers, WATCH } from "./kv_watch.ts";

/** For each run, the first virtual time in µs at which a key that it has set should expire. */
const firstExpiryUs = new WeakMap<Sandbox, number>();

function warnOfRealClock({ live }: Sandbox, feature: string, advice: string): void {
  live.warnings.add(
    "real-clock",
    `Seed ${live.scenario.seed} has used ${feature}, which follows the real clock. So the run ` +
      `may pass without its effect. ${advice}`,
    feature,
  );
}

function noteExpiry({ main, live }: Sandbox, options?: { readonly expireIn?: number }): void {
  if (options?.expireIn === undefined) return;
  const dueUs = live.world.now + options.expireIn * 1_000;
  firstExpiryUs.set(main, Math.min(dueUs, firstExpiryUs.get(main) ?? Infinity));
}

/**
 * Starts a call when all earlier real work has finished, so that the order of the calls decides
 * which of two commits wins. A paused process gets the result later, and a crashed one never.
 */
const held: InRun = async (sandbox, args: unknown[], real) => {
  if (sandbox.live.world.now >= (firstExpiryUs.get(sandbox.main) ?? Infinity)) {
    warnOfRealClock(sandbox, "expireIn of Deno KV", "Store the deadline, and check it on reading");
  }
  const result = sandbox.realWork.hold(sandbox, () => real(...args) as Promise<unknown>);
  // A clean-up function runs in a sandbox that has ended, and may empty the KV for the next run.
  if (sandbox.hasEnded) return result;
  await Promise.allSettled([result]);
  return new Promise((resolve) => sandbox.deliver(() => resolve(result)));
};

const HELD = routed(held);

/** The watchers are woken at once. Their reads are queued behind the change, and so see it. */
const CHANGE = routed((sandbox, args, real) => {
  const result = held(sandbox, args, real);
  wakeWatchers(sandbox);
  return result;
});

/** A remote KV counts as a real socket in each run that uses it, wherever it was opened. */
const OPEN: ProxyHandler<Real> = {
  apply(real, self, args) {
    const [path] = args;
    const open = (): Promise<Deno.Kv> => HELD.apply?.(real, self, args);
    if (!/^https?:\/\//.test(path) || !URL.canParse(path)) return open();
    const remote = watched(() => new URL(path).host);
    return remote.apply?.(open, self, args).then((kv: Deno.Kv) => {
      // Some of these methods are wrappers already, which `wrap` would skip.
      for (const name of ["get", "getMany", "list", "watch", "delete", "atomic"] as const) {
        Object.assign(kv, { [name]: new Proxy(kv[name] as Real, remote) });
      }
      return kv;
    });
  },
};

/**
 * Makes a write of `Deno.Kv` an atomic operation, which has the same result. The operation copies
 * the value at once, as the real call does, although its commit may have to wait.
 */
function atomic(name: "set" | "enqueue"): ProxyHandler<Real> {
  const write = async (kv: Deno.Kv, args: unknown[]): Promise<unknown> => {
    const operation = kv.atomic();
    Reflect.apply(operation[name], operation, args);
    return await operation.commit();
  };
  return {
    apply: (real, kv, args) => liveSandbox() ? write(kv, args) : Reflect.apply(real, kv, args),
  };
}

/** Returns a handler that calls `note` for code in a run, and then calls the real function. */
function noted(note: (sandbox: Sandbox, args: never[]) => void): ProxyHandler<Real> {
  return {
    apply(real, self, args) {
      const sandbox = liveSandbox();
      if (sandbox !== undefined) note(sandbox, args as never[]);
      return Reflect.apply(real, self, args);
    },
  };
}

const SET = noted((sandbox, [_key, _value, options]) => noteExpiry(sandbox, options));
const MUTATE = noted((sandbox, mutations) => {
  for (const mutation of mutations) noteExpiry(sandbox, mutation);
});
const ENQUEUE = noted((sandbox) =>
  warnOfRealClock(sandbox, "a queue of Deno KV", "Mock enqueue, and call the handler yourself")
);
const CRON = noted((sandbox) =>
  warnOfRealClock(sandbox, "Deno.cron", "Call the job yourself, or use a library with timers")
);

/** Without its flag `--unstable-…`, Deno lacks a service, and there is nothing to wrap. */
export function routeDenoServices(): void {
  if (!("Deno" in globalThis)) return;
  const [kv, operation] = [Deno.Kv?.prototype, Deno.AtomicOperation?.prototype];
  wrap(Deno, "openKv", OPEN);
  for (const name of ["get", "getMany"]) wrap(kv, name, HELD);
  wrap(kv, "delete", CHANGE);
  for (const name of ["set", "enqueue"] as const) wrap(kv, name, atomic(name));
  wrap(kv, "watch", WATCH);
  wrap(kv, "close", noted(wakeWatchers));
  wrap(Deno.KvListIterator?.prototype, "next", HELD);
  wrap(operation, "commit", CHANGE);
  wrap(operation, "set", SET);
  wrap(operation, "mutate", MUTATE);
  wrap(operation, "enqueue", ENQUEUE);
  wrap(Deno, "cron", CRON);
}
