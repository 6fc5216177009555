/**
 * Puts the calls of Deno KV into virtual time. The clock stands still while the real call works,
 * and its result then takes a short time that follows from the seed. So another request can come
 * between two calls, as it can on a real Deno.
 */
import type { Sandbox } from "../../../lib/own_code/sandbox.ts";
import { liveSandbox, noted, type Real, routed, wrap } from "../routing.ts";
import { watched } from "../sockets/real_sockets.ts";
import { checkExpiries, noteCommit } from "./deno_schedules.ts";
import { copyOfKeys, wakeWatchers, WATCH } from "./kv_watch.ts";

const LATENCY_MS = { min: 0.1, max: 1 };
/** The most results in a row that take no time. More would be taken for a loop that polls. */
const INSTANT_MAX = 4_000;
const WRITES = ["set", "delete", "enqueue"] as const;

/** The lists that have given an entry. Their further entries come in batches, and take no time. */
const begun = new WeakSet<object>();
/** For each run, the number of results in a row that have taken no time. */
const instantResults = new WeakMap<Sandbox, number>();

/**
 * True if the next result takes time. None does in `setup`, nor in the user's function before its
 * first request. A test may there delete what an earlier run has left, and must still repeat exactly.
 */
function takesTime({ main, processName }: Sandbox, isInstant: boolean): boolean {
  const count = instantResults.get(main) ?? 0;
  const { requests, requestsOfSetup } = main;
  const isPreparing = processName === undefined
    ? requests <= requestsOfSetup
    : requests < requestsOfSetup;
  const takes = !(isInstant || isPreparing) || count === INSTANT_MAX;
  instantResults.set(main, takes ? 0 : count + 1);
  return takes;
}

/**
 * Starts a call when the turn is over and all earlier real work has finished. So the order of the
 * calls decides which of two commits wins, and a `close` in the same turn always comes first. A
 * paused process gets the result later, and a crashed one never.
 */
async function held(sandbox: Sandbox, call: () => unknown, isInstant = false): Promise<unknown> {
  const { main, network, realWork } = sandbox;
  checkExpiries(sandbox);
  if (!realWork.isHolding) realWork.holdForTurn(sandbox);
  const result = realWork.hold(sandbox, call as () => Promise<unknown>);
  // A clean-up function runs in a sandbox that has ended, and may empty the KV for the next run.
  if (sandbox.hasEnded) return result;
  await Promise.allSettled([result]);
  return new Promise((resolve) => {
    const deliver = (): void => sandbox.deliver(() => resolve(result));
    const { min, max } = LATENCY_MS;
    if (!takesTime(sandbox, isInstant)) deliver();
    else if (!main.isOver) main.after(min + network.float() * (max - min), deliver);
  });
}

const HELD = routed((sandbox, args: unknown[], real) => {
  const given = copyOfKeys(args);
  return held(sandbox, () => real(...given));
});

const NEXT = routed((sandbox, _args, real, list) => {
  const isInstant = begun.has(list);
  begun.add(list);
  return held(sandbox, real, isInstant);
});

/** Opening takes no time, because a module may open its KV only in the first run. */
const OPENING = routed((sandbox, args: unknown[], real) =>
  held(sandbox, () => real(...args), true)
);

/** The watchers are woken at once. Their reads are queued behind the change, and so see it. */
const COMMIT = routed((sandbox, _args, real, operation) => {
  const result = held(sandbox, async () => {
    const outcome = await real() as Deno.KvCommitResult | Deno.KvCommitError;
    if (outcome.ok) noteCommit(sandbox, operation);
    return outcome;
  });
  wakeWatchers(sandbox);
  return result;
});

/** A remote KV counts as a real socket in each run that uses it, wherever it was opened. */
const OPEN: ProxyHandler<Real> = {
  apply(real, self, args) {
    const [path] = args;
    const open = (): Promise<Deno.Kv> => OPENING.apply?.(real, self, args);
    if (!/^https?:\/\//.test(path) || !URL.canParse(path)) return open();
    const remote = watched(() => new URL(path).host);
    return remote.apply?.(open, self, args).then((kv: Deno.Kv) => {
      // Some of these methods are wrappers already, which `wrap` would skip.
      for (const name of ["get", "getMany", "list", "watch", "atomic", ...WRITES] as const) {
        Object.assign(kv, { [name]: new Proxy(kv[name] as Real, remote) });
      }
      return kv;
    });
  },
};

/**
 * Makes a write of `Deno.Kv` an atomic operation, which has the same effect. The operation copies
 * the value at once, as the real call does, although its commit has to wait.
 */
function asAtomic(name: typeof WRITES[number]): ProxyHandler<Real> {
  // Taken on load, so that a user's mock of `atomic` does not see these writes.
  const atomic = Deno.Kv.prototype.atomic;
  const write = async (kv: Deno.Kv, args: unknown[]): Promise<unknown> => {
    const operation = atomic.call(kv);
    Reflect.apply(
      operation[name],
      operation,
      name === "enqueue" ? args : [copyOfKeys(args[0]), ...args.slice(1)],
    );
    const result = await operation.commit();
    return name === "delete" ? undefined : result;
  };
  return {
    apply: (real, kv, args) => liveSandbox() ? write(kv, args) : Reflect.apply(real, kv, args),
  };
}

export function routeDenoKv(): void {
  // Without the flag `--unstable-kv`, Deno has no KV.
  const kv = globalThis.Deno?.Kv?.prototype;
  if (kv === undefined) return;
  wrap(Deno, "openKv", OPEN);
  for (const name of ["get", "getMany"]) wrap(kv, name, HELD);
  for (const name of WRITES) wrap(kv, name, asAtomic(name));
  wrap(kv, "watch", WATCH);
  for (const name of ["close", Symbol.dispose]) wrap(kv, name, noted(wakeWatchers));
  wrap(Deno.KvListIterator.prototype, "next", NEXT);
  wrap(Deno.AtomicOperation.prototype, "commit", COMMIT);
}
