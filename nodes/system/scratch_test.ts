import { deepEqual, equal } from "node:assert/strict";
import { readdirSync } from "node:fs";
import { basename, join } from "node:path";
import { withDirectory } from "../../tests/support/live_cluster.ts";
import { replaceFile } from "./replace_file.ts";
import { keepScratch, scratchDirectory } from "./scratch.ts";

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

/** Makes a directory as a killed launcher leaves it. */
function abandoned(parent, name) {
  const path = join(parent, `${name}.0123abcd.dynamo-scratch`);
  Deno.mkdirSync(join(path, "n1"), { recursive: true });
  for (const lock of [`${path}.lock`, join(path, "n1", "store.lock")]) {
    Deno.writeTextFileSync(lock, "");
  }
  return path;
}

const sweep = (parent) => scratchDirectory("next", parent)[Symbol.dispose]();

Deno.test("scratch: an abandoned directory stays while a process holds a lock inside it", () =>
  withDirectory((parent) => {
    const store = join(abandoned(parent, "ending"), "n1");
    {
      using lock = Deno.openSync(join(store, "store.lock"), { write: true });
      lock.lockSync(true);
      sweep(parent);
      deepEqual(readdirSync(store), ["store.lock"]);
    }
    sweep(parent);
    deepEqual(readdirSync(parent), []);
  }));

Deno.test("scratch: a directory that is kept, also through a link, is not removed", () =>
  withDirectory((parent) => {
    const path = abandoned(parent, "saved");
    Deno.symlinkSync(path, join(parent, "link"));
    keepScratch(join(parent, "link"));
    sweep(parent);
    deepEqual(readdirSync(join(path, "n1")), ["store.lock"]);
  }));

Deno.test("scratch: the target of a link with a scratch name is not removed", () =>
  withDirectory((parent) => {
    const target = join(parent, "results");
    const path = abandoned(parent, "link");
    Deno.renameSync(path, target);
    Deno.symlinkSync(target, path);
    sweep(parent);
    deepEqual(readdirSync(join(target, "n1")), ["store.lock"]);
  }));

Deno.test("scratch: replacing a file removes the draft of a killed writer", () =>
  withDirectory(async (parent) => {
    for (const name of ["old.0123abcd.draft", "old.0123abcd.draft.lock"]) {
      Deno.writeTextFileSync(join(parent, name), "");
    }
    await replaceFile(join(parent, "file"), "text");
    deepEqual(readdirSync(parent), ["file"]);
  }));
