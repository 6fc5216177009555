import assert from "node:assert/strict";
import { RELEASE, releaseNote } from "./release.ts";
import { formatScenario, parseScenario } from "./scenario.ts";

const saved = JSON.parse(formatScenario(parseScenario({})));

Deno.test("release: a saved run names it, and only another one gets a note", () => {
  assert.equal(saved.release, RELEASE);
  assert.equal(releaseNote(saved), null);
  assert.equal(
    releaseNote({ ...saved, release: "99.0.0-rc.1" }),
    `This run was saved by release 99.0.0-rc.1, and this is ${RELEASE}, so its trace may differ.`,
  );
});

Deno.test("release: a file without it gets a note only if a program saved it", () => {
  assert.match(releaseNote({ ...saved, release: undefined }) ?? "", /by an earlier release/);
  assert.equal(releaseNote({}), null);
  const { format, version, nodes } = saved;
  assert.equal(releaseNote({ format, version, name: "mine", seed: 7, nodes, faults: [] }), null);
});

Deno.test("release: it is checked, changes no run, and is renewed by saving", () => {
  const scenario = parseScenario({ ...saved, release: "0.0.1" });
  assert.deepEqual(scenario, parseScenario({}));
  assert.equal(JSON.parse(formatScenario(scenario)).release, RELEASE);
  for (const release of [3, "", "\u001b[2J"]) {
    assert.throws(() => parseScenario({ release }), /release must be a version such as/);
  }
});
