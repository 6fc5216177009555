/**
 * Makes undici, the HTTP client behind Node.js's `fetch`, work across simulated processes.
 *
 * undici keeps two things in its module that each real process would have for itself: a pool of
 * connections, and a single timer that counts down all longer timeouts. Both must survive a crash
 * and the end of a run. Its diagnostics channels reveal whose request a connection carries.
 */
import { subscribe } from "node:diagnostics_channel";
import type { Sandbox } from "../../../lib/own_code/sandbox.ts";
import { holdForCompilers } from "../real_work/computations.ts";
import { type Real, scopeIn, wrap } from "../routing.ts";
import { sandboxContext } from "../sandbox_context.ts";
import type { Connection, InnerSocket } from "./connection.ts";
import { handleOf, systemError } from "./memory_handle.ts";
import { mockOf } from "./mock_socket.ts";

interface Message {
  readonly request: { aborted: boolean };
  readonly socket: InnerSocket;
}

const TICK = { name: "onTick", ms: 499 };
/** The methods by which undici fails a request. The second name is used from version 8 on. */
const ERROR_HANDLERS = ["onError", "onResponseError"];
const TWO_RUNS = "Two runs use undici at once, which has one pool and one timer: run them in turn";

const owners = new WeakMap<object, Sandbox>();
/** The shared timer of each loaded copy of undici. Node.js bundles a copy of its own. */
const tickers = new Set<Ticker>();
/** The main sandbox whose virtual time drives undici's timers. If undefined, real time does. */
let driver: Sandbox | undefined;
let isConnecting = false;

/** Replaces the handle of undici's shared timer. undici calls `refresh` while it has timeouts. */
class Ticker {
  #timer: ReturnType<typeof setTimeout> | undefined;

  constructor(readonly tick: () => void) {
    tickers.add(this);
    this.refresh();
  }

  refresh(): void {
    clearTimeout(this.#timer);
    this.#timer = sandboxContext.run(driver, () => setTimeout(() => this.tick(), TICK.ms));
    Object(this.#timer).unref?.();
  }

  unref(): void {}
}

/**
 * Returns a `Ticker` if these `setTimeout` arguments start undici's shared timer, else undefined.
 */
export function undiciTimer([callback, ms]: unknown[]): object | undefined {
  const isTick = ms === TICK.ms && typeof callback === "function" && callback.name === TICK.name;
  return isTick ? new Ticker(callback as () => void) : undefined;
}

function drive(main: Sandbox): void {
  if (driver !== undefined || main.hasEnded) return;
  driver = main;
  holdForCompilers(main);
  // Tick once to drop the timeouts that earlier runs cleared, so every run starts in the same
  // state.
  for (const ticker of tickers) ticker.tick();
  main.onEnd(() => {
    driver = undefined;
    for (const ticker of tickers) ticker.refresh();
  });
}

/**
 * Marks a connection as part of undici's pool, which must be told when the connection's owner dies.
 * On the error code `UND_ERR_SOCKET`, undici sends its waiting requests on a new connection.
 */
function pooled(connection: Connection): void {
  connection.onAbandoned = (socket) =>
    socket.destroy(systemError("read", socket.connecting ? "ECONNRESET" : "UND_ERR_SOCKET"));
  drive(connection.owner.main);
}

/** Is called for each new connection of a run, and adopts those that undici is opening. */
export function noteConnection(connection: Connection): void {
  if (!isConnecting) return;
  isConnecting = false;
  pooled(connection);
  // undici is replacing a dead process's connection, perhaps for the request of a live process.
  if (connection.owner.hasEnded) connection.setOwner(connection.owner.main);
}

/**
 * Records which sandbox owns a new undici request, and routes the request's errors through that
 * sandbox. The shared pool and timer would otherwise call into a process that is paused or dead.
 */
function onRequest({ request }: Message): void {
  const owner = sandboxContext.getStore();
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
  const owner = owners.get(request);
  // A mocked socket that lets requests through has both.
  for (const connection of [mockOf(socket), handleOf(socket)]) {
    if (owner === undefined || connection === undefined) continue;
    pooled(connection);
    if (owner.main === connection.owner.main && owner.main === driver) connection.setOwner(owner);
    else owner.fail(new Error(TWO_RUNS));
  }
}

export function routeUndici(): void {
  subscribe("undici:request:create", (message) => onRequest(message as Message));
  subscribe("undici:client:sendHeaders", (message) => onSend(message as Message));
  subscribe("undici:client:beforeConnect", () => {
    isConnecting = true;
    Promise.resolve().then(() => isConnecting = false);
  });
}
