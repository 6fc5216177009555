/**
 * Warns of the work that Deno schedules by the real clock: `Deno.cron`, and the queues and the
 * expiry of Deno KV. A run would pass without reaching that work.
 */
import type { Sandbox } from "../../../lib/own_code/sandbox.ts";
import { noted, wrap } from "../routing.ts";

/** For each key, as text, the virtual time in µs at which it should expire, or Infinity. */
type Expiries = Map<string, number>;

/** The expiries that an atomic operation sets or removes if it is committed. */
const planned = new WeakMap<object, Expiries>();
const committed = new WeakMap<Sandbox, Expiries>();

function warnOfRealClock({ live }: Sandbox, feature: string, advice: string): void {
  live.warnings.add(
    "real-clock",
    `Seed ${live.scenario.seed} has used ${feature}, which follows the real clock. So the run ` +
      `may pass without its effect. ${advice}`,
    feature,
  );
}

function plan({ live }: Sandbox, operation: object, key: unknown, expireIn = Infinity): void {
  const text = Deno.inspect(key, { iterableLimit: Infinity, strAbbreviateSize: Infinity });
  const expiries = planned.get(operation) ?? new Map();
  planned.set(operation, expiries.set(text, live.world.now + expireIn * 1_000));
}

export function noteCommit({ main }: Sandbox, operation: object): void {
  const expiries = committed.get(main) ?? new Map();
  committed.set(main, expiries);
  for (const [key, dueUs] of planned.get(operation) ?? []) {
    if (dueUs === Infinity) expiries.delete(key);
    else expiries.set(key, dueUs);
  }
}

/** Warns if a key is still stored that should have expired by this time. */
export function checkExpiries(sandbox: Sandbox): void {
  const { main, live } = sandbox;
  if (!committed.get(main)?.values().some((dueUs) => dueUs <= live.world.now)) return;
  warnOfRealClock(sandbox, "expireIn of Deno KV", "Store the deadline, and check it on reading");
}

/** `set` takes a key, a value and options, and `delete` takes only a key. */
const WRITE = noted((sandbox, [key, _value, options], operation) =>
  plan(sandbox, operation, key, Object(options).expireIn ?? undefined)
);
const MUTATE = noted((sandbox, mutations, operation) => {
  for (const { key, expireIn } of mutations) plan(sandbox, operation, key, expireIn ?? undefined);
});
const ENQUEUE = noted((sandbox) =>
  warnOfRealClock(sandbox, "a queue of Deno KV", "Mock enqueue, and call the handler yourself")
);
const CRON = noted((sandbox) =>
  warnOfRealClock(sandbox, "Deno.cron", "Call the job yourself, or use a library with timers")
);

export function routeDenoSchedules(): void {
  if (!("Deno" in globalThis)) return;
  const operation = Deno.AtomicOperation?.prototype;
  for (const name of ["set", "delete"]) wrap(operation, name, WRITE);
  wrap(operation, "mutate", MUTATE);
  wrap(operation, "enqueue", ENQUEUE);
  wrap(Deno, "cron", CRON);
}
