import assert from "node:assert/strict";
import { lockFor } from "./users_lock.ts";

Deno.test("the users' lock keeps what the product needs, also what tests need too", () => {
  const { specifiers, npm } = lockFor(["npm:/@a/app@1.0.0/"], {
    specifiers: { "npm:@a/app@1.0.0": "1.0.0_both@2.0.0", "npm:checker@3.0.0": "3.0.0" },
    npm: {
      "@a/app@1.0.0_both@2.0.0": { dependencies: ["both"] },
      "both@2.0.0": { optionalDependencies: ["twice@1.0.0"] },
      "checker@3.0.0": { dependencies: ["both", "twice@2.0.0"] },
      "twice@1.0.0": {},
      "twice@2.0.0": {},
    },
  });
  assert.deepEqual(Object.keys(specifiers), ["npm:@a/app@1.0.0"]);
  assert.deepEqual(Object.keys(npm), ["@a/app@1.0.0_both@2.0.0", "both@2.0.0", "twice@1.0.0"]);
});
