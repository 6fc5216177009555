import { deepEqual } from "node:assert/strict";
import { exposureLines } from "./status.ts";

Deno.test("status: it names the members that are open, and those without TLS beside others with it", () => {
  const lines = (...members: string[]) =>
    exposureLines(members.map((each, i) => {
      const [scheme, kvAccess] = each.split(" ");
      return { id: `n${i + 1}`, url: `${scheme}://host`, kvAccess } as never;
    }));
  deepEqual(lines("http token", "http withheld"), []);
  deepEqual(lines("https open", "https open"), ["Open without a token: n1, n2."]);
  deepEqual(lines("https token", "http open"), [
    "Open without a token: n2. A token is required only at n1.",
    "Without TLS: n2. The secret goes there in cleartext.",
  ]);
});
