/**
 * Reaches the inner state of Deno's `Request` and `Response`, which Deno keeps under symbols.
 *
 * Deno's server and its `fetch` act on facts that no public member shows, such as whether a body
 * was given as a stream. The probes in `tests/application/deno_serve.test.mjs` fail if a release of
 * Deno moves this state.
 */

export interface InnerBody {
  /** A stream, or an object that holds the whole content. */
  readonly streamOrStatic: object;
  /** The string, bytes or blob from which the body was made. Null for a stream. */
  readonly source: unknown;
  /** True if the body has a reader, or has been read from. */
  unusable(): boolean;
}

interface Inner {
  readonly body: InnerBody | null;
  /** True for a response that `fetch` has decompressed. */
  bodyDecoded?: boolean;
}

export const IS_DENO = "Deno" in globalThis;

function findSlot(owner: object, description: string): symbol | undefined {
  return Object.getOwnPropertySymbols(owner).find((each) => each.description === description);
}

/** Returns the symbol with this description under which Deno keeps a part of a request's state. */
export function slotOf(request: Request, description: string): symbol {
  const slot = findSlot(request, description);
  if (slot !== undefined) return slot;
  throw new Error(
    `Cannot simulate Deno.serve on Deno ${Deno.version.deno}: a Request has no inner "${description}". ` +
      "Run the test on Deno 2.9, and with Deno's own Request class",
  );
}

/** Returns the inner state of a request or a response, or undefined in another runtime. */
export function innerOf(owner: Request | Response): Inner | undefined {
  const slot = IS_DENO && findSlot(owner, owner instanceof Request ? "request" : "response");
  return slot ? Reflect.get(owner, slot) : undefined;
}

/** The lengths of incoming bodies. Deno's `fetch` states the length when it passes such a body on. */
export const streamLengths = new WeakMap<object, string>();
