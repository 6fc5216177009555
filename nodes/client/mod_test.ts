import { doesNotMatch, match, throws } from "node:assert/strict";
import type { ClientOptions } from "../../lib/client/mod.ts";
import { CERT, KEY } from "../rpc/testing/certificates.ts";
import { DynamoClient } from "./mod.ts";

Deno.test("client: a token or a CA that cannot work is refused, and is not shown", () => {
  const cases: [Partial<ClientOptions>, RegExp][] = [
    [{ token: "" }, /^token must be/],
    [{ token: "hidden\nlines" }, /^token must be/],
    [{ ca: "hidden.pem" }, /^ca must be the text of a PEM file/],
    [{ ca: KEY }, /^ca must be the text of a PEM file/],
    [{ ca: CERT, fetch }, /^ca cannot be given with fetch/],
  ];
  for (const [options, reason] of cases) {
    throws(() => new DynamoClient({ nodes: ["https://127.0.0.1:1"], ...options }), (error) => {
      match((error as Error).message, reason);
      doesNotMatch((error as Error).message, /hidden|PRIVATE/);
      return error instanceof RangeError;
    });
  }
});
