/**
 * The modules of Node.js whose functions are wrapped. A named import is a copy of such a function. Node.js
 * renews these copies on request. Deno makes them at a module's first `import`, so it is required here.
 */
import module from "node:module";
import { runInThisContext } from "node:vm";

const require = module.createRequire(import.meta.url);

export const timers: typeof import("node:timers") = require("node:timers");
export const promises: typeof import("node:timers/promises") = require("node:timers/promises");
export const nodeCrypto: typeof import("node:crypto") = require("node:crypto");
export const fs: typeof import("node:fs") = require("node:fs");
/** Jest gives a test a copy of `process`, which gets no events. */
export const nodeProcess: NodeJS.Process = runInThisContext("process");

const WRAPPED = /^(?:node:)?((?:timers|fs)(?:\/promises)?|crypto|http2)$/;

export function renewNamedImports(): void {
  module.syncBuiltinESMExports();
  if (!("Deno" in globalThis)) return;
  // Deno has made those of `node:crypto` already. Modules that are loaded from now on get new ones.
  module.registerHooks({
    resolve(specifier, context, next) {
      const [, name] = WRAPPED.exec(specifier) ?? [];
      if (name === undefined || context.conditions?.includes("require")) {
        return next(specifier, context);
      }
      const names = Object.keys(require(`node:${name}`)).filter((each) => each !== "default");
      const source = `const all = process.getBuiltinModule("node:${name}"); export default all; ` +
        `export const { ${names.join()} } = all;`;
      return { url: `data:text/javascript,${encodeURIComponent(source)}`, shortCircuit: true };
    },
  });
}
