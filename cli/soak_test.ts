/** Tests what the soak's ledger counts as a lost write, and the soak's flags. */
import assert from "node:assert/strict";
import { dirname } from "node:path";
import { fileURLToPath } from "node:url";
import type { PutResult } from "../lib/client/client.ts";
import { Ledger, setOfText, textOfSet } from "../cluster/soak/ledger.ts";
import { runOwn } from "../tests/support/programs.ts";

const PROJECT = dirname(dirname(fileURLToPath(import.meta.url)));
const ERROR = { message: "", status: 503, code: "quorum-not-met", tried: [] };
const OK: PutResult = {
  outcome: "ok",
  context: "",
  coordinator: "n1",
  acks: ["n1", "n2"],
  hints: [],
  node: "",
};

Deno.test("soak: acknowledged writes must exist, refused ones must not, the others may", () => {
  const ledger = new Ledger();
  const ends: readonly [string, PutResult][] = [
    ["kept", OK],
    ["gone", OK],
    ["refused", { outcome: "failed", error: ERROR }],
    ["unsure", { outcome: "indeterminate", error: ERROR }],
  ];
  for (const [element, result] of ends) {
    ledger.begin("k", element);
    ledger.end("k", element, result);
  }
  ledger.begin("k", "under way");
  const found = setOfText(textOfSet(new Set(["kept", "refused", "unsure", "nobody's"])));
  const { lost, surfaced, strangers } = ledger.compare("k", found);
  assert.deepEqual(lost.map(({ element }) => element), ["gone"]);
  assert.deepEqual([surfaced, strangers], [["refused"], ["nobody's"]]);
  const { acknowledged, failed, indeterminate, puts } = ledger.counts;
  assert.deepEqual([acknowledged, failed, indeterminate, puts], [2, 1, 1, 5]);
  assert.deepEqual(ledger.compare("other", new Set()).lost, []);
});

Deno.test("soak: a wrong flag is rejected before anything starts", async () => {
  const cases: readonly [readonly string[], RegExp][] = [
    [["--clients", "0"], /--clients.*'0'.*whole number from 1 to 1000/],
    [["--acts", "kill,leave"], /--acts.*leave needs join/],
    [["--acts", "jump"], /--acts.*stop-all, join, leave, no-flags, .*: 'jump' is not/],
    [["--acts", "partiton"], /'partiton' is not\. Did you mean 'partition'\?/],
    [["--acts", "clock-skew"], /A soak cannot do clock-skew: .* share its clock/],
    [["--acts", "replace", "--w", "1"], /Cannot soak with replace and W=1/],
    [["--acts", "wipe", "--w", "1"], /Cannot soak with wipe and W=1.*must be 2 or more/],
    [["--acts", "move", "--n", "1"], /Cannot soak with move and one copy.*must be 2 or more/],
    [["--node-program", "cli/node.ts"], /--node-program is for hand-started nodes/],
    [["--acts", "move", "--node-program", "none.ts"], /--node-program.*there is no none\.ts/],
  ];
  for (const [flags, wrong] of cases) {
    const { code, err } = await runOwn("cli/soak.ts", flags, { cwd: PROJECT });
    assert.equal(code, 2);
    assert.match(err, wrong);
  }
});
