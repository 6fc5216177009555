import "./mod.ts";
import { deepEqual, match } from "node:assert/strict";
import { simulate } from "../client/simulation.ts";

function Limiter() {
  this.startedMs = Date.now();
  this.usedMs = Date.now();
}

const ageOf = ({ startedMs }) => Date.now() - startedMs;

Deno.test("a constructor that runs again is known, even if its frame is not marked as one", async () => {
  // A run renews the number of readings that are inspected outside of runs.
  await simulate({}, () => {});
  const old = new Limiter();
  const again = await simulate({}, () => {
    const fresh = {};
    Limiter.call(fresh);
    ageOf(fresh);
  });
  deepEqual(again.warnings, []);
  match((await simulate({}, () => ageOf(old))).warnings.join(), /Time has run backwards/);
});

Deno.test("a function is not taken for the constructor because both have no name", async () => {
  await simulate({}, () => {});
  const age = new (class {
    startedMs = 0;
    constructor() {
      this.startedMs = Date.now();
    }
    ager() {
      return () => Date.now() - this.startedMs;
    }
  })().ager();
  match((await simulate({}, () => age())).warnings.join(), /Time has run backwards/);
});
