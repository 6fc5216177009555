/**
 * Makes the random functions deterministic inside a run. The real function is still called to check
 * the arguments, and its result is replaced with one from the seed.
 */
import { Buffer } from "node:buffer";
import type { Sandbox } from "../../lib/own_code/sandbox.ts";
import { nodeCrypto } from "./builtins.ts";
import { dateOf } from "./clocks.ts";
import { type InRun, routed, wrap } from "./routing.ts";
import { sandboxContext } from "./sandbox_context.ts";

type Fillable = ArrayBufferView & { readonly BYTES_PER_ELEMENT?: number } | ArrayBuffer;

/**
 * Fills `target` with seeded bytes, and returns it. `offset` and `size` count elements, not bytes.
 */
function filled<T extends Fillable>(sandbox: Sandbox, target: T, offset = 0, size?: number): T {
  const view = ArrayBuffer.isView(target) ? target : new Uint8Array(target as ArrayBuffer);
  const unit = (view as { BYTES_PER_ELEMENT?: number }).BYTES_PER_ELEMENT ?? 1;
  const length = size === undefined ? view.byteLength - offset * unit : size * unit;
  const bytes = new Uint8Array(view.buffer, view.byteOffset + offset * unit, length);
  for (let at = 0; at < length; at++) bytes[at] = sandbox.bytes.uint32();
  return target;
}

const randomFilled: InRun = (sandbox, args: unknown[], real) =>
  filled(sandbox, real(...args) as Fillable);

const integer: InRun = (sandbox, args: number[], real) => {
  real(...args);
  const [min = 0, max = 0] = args[1] === undefined ? [0, args[0]] : args;
  return min + Math.floor(sandbox.bytes.float() * (max - min));
};

function uuidOf(sandbox: Sandbox, version: 4 | 7): string {
  const bytes = filled(sandbox, Buffer.alloc(16));
  if (version === 7) bytes.writeUIntBE(dateOf(sandbox), 0, 6);
  const hex = bytes.toString("hex");
  const variant = "89ab"[parseInt(hex.charAt(16), 16) & 3];
  return hex.replace(/(.{8})(.{4}).(.{3}).(.{3})/, `$1-$2-${version}$3-${variant}$4-`);
}

const uuid: InRun = (sandbox) => uuidOf(sandbox, 4);

/** Adds the callback form to a random function: the callback gets the result in a later turn. */
function orCallback(draw: InRun): InRun {
  return (sandbox, args: unknown[], real, self) => {
    const callback = args.at(-1);
    if (typeof callback !== "function") return draw(sandbox, args as never, real, self);
    const result = draw(sandbox, args.slice(0, -1) as never, real, self);
    setImmediate(() => callback(null, result));
    return undefined;
  };
}

export function routeRandomness(): void {
  wrap(Math, "random", routed((sandbox) => sandbox.numbers.float()));
  // Under jsdom the global `crypto` is not that of Node.js, so both are wrapped.
  for (const each of [globalThis.crypto, nodeCrypto.webcrypto]) {
    wrap(each, "getRandomValues", routed(randomFilled));
    wrap(each, "randomUUID", routed(uuid));
  }
  const { randomFillSync } = nodeCrypto;
  const fill: InRun = (sandbox, args: [Fillable, number?, number?]) => {
    sandboxContext.run(undefined, randomFillSync, ...args as Parameters<typeof randomFillSync>);
    return filled(sandbox, ...args);
  };
  wrap(nodeCrypto, "getRandomValues", routed(randomFilled));
  wrap(nodeCrypto, "randomUUID", routed(uuid));
  wrap(nodeCrypto, "randomUUIDv7", routed((sandbox) => uuidOf(sandbox, 7)));
  wrap(nodeCrypto, "randomFillSync", routed(fill));
  wrap(nodeCrypto, "randomFill", routed(orCallback(fill)));
  for (const name of ["randomBytes", "pseudoRandomBytes", "prng", "rng"]) {
    wrap(nodeCrypto, name, routed(orCallback(randomFilled)));
  }
  wrap(nodeCrypto, "randomInt", routed(orCallback(integer)));
}
