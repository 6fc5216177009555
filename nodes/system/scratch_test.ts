import { deepEqual, equal } from "node:assert/strict";
import { readdirSync } from "node:fs";
import { basename, join } from "node:path";
import { withDirectory } from "../../tests/support/live_cluster.ts";
import { replaceFile } from "./replace_file.ts";
import { scratchDirectory } from "./scratch.ts";

Deno.test("scratch: a new directory takes the place of abandoned ones, and not of one in use", () =>
  withDirectory((parent) => {
    const leave = (name) => Deno.writeTextFileSync(join(parent, name), "");
    {
      using used = scratchDirectory("used", parent);
      Deno.mkdirSync(join(parent, "killed.0123abcd.dynamo-scratch"));
      leave("killed.0123abcd.dynamo-scratch/copy");
      leave("killed.0123abcd.dynamo-scratch.lock");
      leave("killed-early.0123abcd.dynamo-scratch.lock");
      using next = scratchDirectory("next", parent);
      const names = [next, used].map(({ path }) => basename(path));
      deepEqual(readdirSync(parent).sort(), names.flatMap((name) => [name, `${name}.lock`]));
      equal(Deno.statSync(next.path).mode & 0o777, 0o700);
    }
    deepEqual(readdirSync(parent), []);
  }));

Deno.test("scratch: replacing a file removes the draft of a killed writer", () =>
  withDirectory(async (parent) => {
    for (const name of ["old.0123abcd.draft", "old.0123abcd.draft.lock"]) {
      Deno.writeTextFileSync(join(parent, name), "");
    }
    await replaceFile(join(parent, "file"), "text");
    deepEqual(readdirSync(parent), ["file"]);
  }));
