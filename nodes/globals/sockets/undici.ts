/**
 * undici keeps two things in its module that a real process would have for itself: a pool of connections,
 * and one timer that counts down all longer timeouts. Both must outlast a crash and the end of a run. Its
 * diagnostics channels tell whose request a connection carries.
 */
import { subscribe } from "node:diagnostics_channel";
import type { Surroundings } from "../../../lib/own_code/surroundings.ts";
import { holdForCompilers } from "../real_work/computations.ts";
import { type Real, scopeIn, wrap } from "../routing.ts";
import { runs } from "../runs.ts";
import { handleOf, type InnerSocket, type MemoryHandle, systemError } from "./memory_handle.ts";

interface Message {
  readonly request: { aborted: boolean };
  readonly socket: InnerSocket;
}

const TICK = { name: "onTick", ms: 499 };
/** It has the second name from version 8. */
const ERROR_HANDLERS = ["onError", "onResponseError"];

const owners = new WeakMap<object, Surroundings>();
/** One for each copy of undici. Node.js has one of its own. */
const tickers = new Set<Ticker>();
/** The run whose time they count; without one, they count real time. */
let driver: Surroundings | undefined;
let isConnecting = false;

/** What undici gets for its timer. It calls `refresh` for as long as it has timeouts. */
class Ticker {
  #timer: ReturnType<typeof setTimeout> | undefined;

  constructor(readonly tick: () => void) {
    tickers.add(this);
    this.refresh();
  }

  refresh(): void {
    clearTimeout(this.#timer);
    this.#timer = runs.run(driver, () => setTimeout(() => this.tick(), TICK.ms));
    Object(this.#timer).unref?.();
  }

  unref(): void {}
}

/** Undefined unless these arguments of `setTimeout` are those of undici's timer. */
export function undiciTimer([act, ms]: unknown[]): object | undefined {
  const isTick = ms === TICK.ms && typeof act === "function" && act.name === TICK.name;
  return isTick ? new Ticker(act as () => void) : undefined;
}

function drive(main: Surroundings): void {
  if (driver !== undefined || main.hasEnded) return;
  driver = main;
  holdForCompilers(main);
  // A tick drops the timeouts that earlier runs have cleared, so each run finds the same state.
  for (const ticker of tickers) ticker.tick();
  main.onEnd(() => {
    driver = undefined;
    for (const ticker of tickers) ticker.refresh();
  });
}

/** The pool must hear that a connection is gone. After this code, it sends waiting requests on a new one. */
function pooled(handle: MemoryHandle): void {
  handle.onAbandoned = (socket) =>
    socket.destroy(systemError("read", socket.connecting ? "ECONNRESET" : "UND_ERR_SOCKET"));
  drive(handle.owner.main);
}

/** Called for each new connection within a run. */
export function noteConnection(handle: MemoryHandle): void {
  if (!isConnecting) return;
  isConnecting = false;
  pooled(handle);
  // It replaces that of a dead process, for a request that may be another's.
  if (handle.owner.hasEnded) handle.belongTo(handle.owner.main);
}

/** The pool and the timer fail a request from outside its process, which may be paused or dead. */
function onRequest({ request }: Message): void {
  const owner = runs.getStore();
  if (owner === undefined || owner.isOver) return;
  owners.set(request, owner);
  const scope = scopeIn(owner);
  const delivered: ProxyHandler<Real> = {
    apply(real, self, args) {
      if (request.aborted) return;
      request.aborted = true;
      if (owner.hasEnded) return;
      owner.deliver(() => {
        request.aborted = false;
        scope(() => Reflect.apply(real, self, args));
      });
    },
  };
  for (const name of ERROR_HANDLERS) wrap(request, name, delivered);
}

function onSend({ request, socket }: Message): void {
  const [owner, handle] = [owners.get(request), handleOf(socket)];
  if (owner === undefined || handle === undefined) return;
  pooled(handle);
  if (owner.main === handle.owner.main && owner.main === driver) return handle.belongTo(owner);
  owner.fail(
    new Error("Two runs use undici at once, which has one pool and one timer: run them in turn"),
  );
}

export function routeUndici(): void {
  subscribe("undici:request:create", (message) => onRequest(message as Message));
  subscribe("undici:client:sendHeaders", (message) => onSend(message as Message));
  subscribe("undici:client:beforeConnect", () => {
    isConnecting = true;
    Promise.resolve().then(() => isConnecting = false);
  });
}
