/** Holds virtual time during work on other threads: cryptography, compression and WebAssembly. */
import { errorMonitor } from "node:events";
import type { Transform } from "node:stream";
import { promisify } from "node:util";
import zlib from "node:zlib";
import type { Sandbox } from "../../../lib/own_code/sandbox.ts";
import { dns, nodeCrypto } from "../builtins.ts";
import { type InRun, liveSandbox, type Real, routed, wrap } from "../routing.ts";
import { isLoopback } from "../sockets/addresses.ts";
import { expectWakeUp } from "./races.ts";

const SUBTLE = "decrypt deriveBits deriveKey digest encrypt exportKey generateKey importKey sign " +
  "unwrapKey verify wrapKey decapsulateBits decapsulateKey encapsulateBits encapsulateKey " +
  "getPublicKey";
/** The functions of `node:crypto` that work on another thread if they are given a callback. */
const WITH_CALLBACKS = "argon2 checkPrime decapsulate diffieHellman encapsulate generateKey " +
  "generateKeyPair generatePrime hkdf pbkdf2 scrypt sign verify";

const compiling = new Set<Promise<unknown>>();

const heldPromise: InRun = (sandbox, args: unknown[], real) =>
  sandbox.hold(real(...args) as Promise<unknown>);

const heldCallback: InRun = (sandbox, args: unknown[], real) => {
  const callback = args.at(-1);
  if (typeof callback !== "function") return real(...args);
  let finish: (results: unknown[]) => void;
  const work = new Promise<unknown[]>((resolve) => finish = resolve);
  real(...args.slice(0, -1), (...results: unknown[]) => finish(results));
  sandbox.hold(work).then((results) => callback(...results));
  return undefined;
};

/** Holds virtual time during a DNS lookup of localhost, which Fastify makes before it listens. */
function lookup(held: InRun): ProxyHandler<Real> {
  return routed(held, ([host]) => isLoopback(host as string) ? liveSandbox() : undefined);
}

/**
 * Tracks the WebAssembly compilations under way, even outside a run. undici 6 starts to compile its
 * parser when it loads, and may not have finished when a run begins.
 *
 * In a run, a compilation holds virtual time. Its result is delivered even to a process that has
 * crashed, because libraries keep the promise in their module for all later runs.
 */
const COMPILE: ProxyHandler<Real> = {
  apply(real, self, args) {
    const work = (Reflect.apply(real, self, args) as Promise<unknown>).finally(() =>
      compiling.delete(work)
    );
    compiling.add(work);
    const sandbox = liveSandbox();
    if (sandbox === undefined) return work;
    const ended = Promise.allSettled([work]);
    return sandbox.realWork.hold(sandbox, () => ended).then(() => work);
  },
};

export function holdForCompilers(sandbox: Sandbox): void {
  const compiled = async (): Promise<void> => {
    while (compiling.size > 0) await Promise.allSettled(compiling);
  };
  if (compiling.size > 0) sandbox.hold(compiled());
}

/**
 * Holds virtual time while a zlib stream transforms one chunk. The chunk's output is buffered and
 * passed on afterwards, so that zlib never waits for a reader that needs virtual time to pass.
 */
const COMPRESS: ProxyHandler<Real> = {
  apply(real, stream: Transform, [chunk, encoding, done]) {
    const sandbox = liveSandbox();
    if (sandbox === undefined) return Reflect.apply(real, stream, [chunk, encoding, done]);
    const { push } = stream;
    const output: unknown[] = [];
    stream.push = (piece) => {
      output.push(piece);
      return true;
    };
    const work = new Promise((resolve) => {
      // On an error, zlib skips the callback and calls listeners outside a turn. That is no race.
      const onError = (): void => expectWakeUp(sandbox);
      const finish = (): void => resolve(stream.off("close", finish).off(errorMonitor, onError));
      stream.on("close", finish).on(errorMonitor, onError);
      Reflect.apply(real, stream, [chunk, encoding, finish]);
    });
    sandbox.hold(work).then(() => {
      stream.push = push;
      for (const piece of output) stream.push(piece);
      done();
    });
    return undefined;
  },
};

/**
 * In Deno, `generateKeyPair` has a promise form of its own for `util.promisify`. That property is
 * read-only, so it is wrapped on a copy of the function.
 */
function routePromisedKeyPairs(): void {
  const promised = Reflect.get(nodeCrypto.generateKeyPair, promisify.custom);
  if (promised === undefined) return;
  const copy = Object.assign(nodeCrypto.generateKeyPair.bind(nodeCrypto), {
    [promisify.custom]: promised,
  });
  wrap(copy, promisify.custom, routed(heldPromise));
  Object.assign(nodeCrypto, { generateKeyPair: copy });
}

export function routeComputations(): void {
  // Under jsdom the global `crypto` is not that of Node.js, so both are wrapped.
  for (const each of [globalThis.crypto, nodeCrypto.webcrypto]) {
    for (const name of SUBTLE.split(" ")) wrap(each?.subtle, name, routed(heldPromise));
  }
  routePromisedKeyPairs();
  for (const name of WITH_CALLBACKS.split(" ")) wrap(nodeCrypto, name, routed(heldCallback));
  for (const name of ["compile", "instantiate"]) wrap(globalThis.WebAssembly, name, COMPILE);
  for (const creator of Object.keys(zlib).filter((name) => name.startsWith("create"))) {
    const name = creator.slice("create".length);
    wrap(Reflect.get(zlib, name)?.prototype, "_transform", COMPRESS);
    // Wrap one-shot functions such as `gzip` too: in Node.js, they do not use a stream.
    wrap(zlib, name.replace(/^./, (first) => first.toLowerCase()), routed(heldCallback));
  }
  wrap(dns, "lookup", lookup(heldCallback));
  wrap(dns.promises, "lookup", lookup(heldPromise));
}
