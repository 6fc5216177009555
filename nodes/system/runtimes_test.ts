import { deepEqual } from "node:assert/strict";
import { oldRuntime } from "./runtimes.ts";

Deno.test("versions compare by their numbers, and Deno's version of Node.js does not count", () => {
  const olderOf = (versions, of) => versions.filter((each) => oldRuntime(of(each)) !== null);
  const nodes = ["8.17.0", "25.9.0", "26.0.0", "100.0.0"];
  deepEqual(olderOf(nodes, (node) => ({ node })), ["8.17.0", "25.9.0"]);
  const denos = ["1.46.3", "2.9.9", "2.9.10", "2.9.10+1a2b3c4", "2.10.0", "3.0.0"];
  deepEqual(olderOf(denos, (deno) => ({ node: "24.0.0", deno })), ["1.46.3", "2.9.9"]);
});
