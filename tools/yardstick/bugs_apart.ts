// Ten of the yardstick's bugs, which a language model planted without seeing the fuzzer's generator.
// The fuzzer is tuned on them too, so they are no independent test of it.
import { type Bug, down, failing, lags, REAPING, SLOPPY, wiped } from "./proofs.ts";

const REQUESTS: readonly Bug[] = [{
  name: "last-forward-repeated",
  about: "a late copy of the forwarded write that was forgotten last is carried out again",
  file: "requests/forward_core.ts",
  text: "sequence <= Math.max(sender.forgottenTo, sender.refusedTo)",
  replacement: "sequence < Math.max(sender.forgottenTo, sender.refusedTo)",
  checker: "unique-dots",
  nodes: 5,
  steps: [[500, "put", "n1"], [500, "put", "n2", 1], [3_000, "get", "n1"]],
  faults: [{ kind: "duplicate", atMs: 400, forMs: 300, probability: 1, withinMs: 2_000 }],
}, {
  name: "awaited-owner-counts",
  about: "an owner that has yet to answer counts towards PW",
  file: "requests/put_coordinator.ts",
  text: "answeredPrimaries >= this.options.pw",
  replacement: "!this.lacksPrimaries",
  checker: "honest-replies",
  nodes: 4,
  config: { ...SLOPPY, pw: 2 },
  steps: [[500, "put", "n1"]],
  faults: [down("n2", 400, 500), lags("n3", 400, 500)],
}];

const RECOVERY: readonly Bug[] = [{
  name: "restart-ends-refill",
  about: "a restored disk is taken for complete if its node restarts during the refill",
  file: "recovery/recovery.ts",
  text: 'condition === "recovering" || stored?.replaced !== undefined',
  replacement: "false",
  checker: "no-exceptions",
  steps: [[500, "put", "n1"], [4_000, "get", "n2"]],
  faults: [
    lags("n3", 0, 900),
    down("n1", 1_500, 4_000),
    { kind: "restore", atMs: 1_600, node: "n2", agoMs: 1_200, downMs: 50 },
    down("n2", 2_800, 50),
  ],
}, {
  name: "failed-state-save-hangs",
  about: "the state of a disk is never saved again after one save of it has failed",
  file: "recovery/recovery_driver.ts",
  text: "this.disk.onFailed();",
  replacement: ";",
  checker: "convergence",
  steps: [[500, "put", "n1"], [3_000, "get", "n2"]],
  faults: [wiped("n2", 1_000), failing("stores", "n2", 1_050.05, 500)],
}];

const MEMBERSHIP: readonly Bug[] = [{
  name: "damaged-key-unlisted",
  about: "a range is handed over without the keys whose records are damaged",
  file: "membership/range_listings.ts",
  text: "[...damaged, ...listing.sent]",
  replacement: "[...listing.sent]",
  checker: "quorum-reads",
  steps: [[500, "put", "n1"], [4_000, "get", "s1"]],
  faults: [
    lags("n3", 0, 900),
    { kind: "disk-corrupt", atMs: 1_000, node: "n2", records: 24 },
    { kind: "join", atMs: 1_000, node: "s1" },
    down("n1", 3_900, 500),
  ],
}, {
  name: "idle-fence-stays",
  about: "a node never asks for the end of a fence on a range that it keeps",
  file: "membership/range_sender.ts",
  text: "this.liftIdleFences();",
  replacement: ";",
  checker: "convergence",
  steps: [[500, "put", "n1"], [5_000, "get", "n1"]],
  faults: [{ kind: "join", atMs: 1_000, node: "s1" }, wiped("n2", 3_000)],
}];

const REPAIR: readonly Bug[] = [{
  name: "hint-for-former-owner",
  about: "a hint is offered to its target although that member has given the key's range up",
  file: "repair/handoff.ts",
  text: "owners.includes(run.target)",
  replacement: "node.membership.isActive(run.target)",
  checker: "convergence",
  nodes: 4,
  config: { ...SLOPPY, handoffIntervalMs: 5_000 },
  steps: [[500, "put", "n1"], [6_000, "get", "n1"]],
  faults: [down("n2", 400, 300), { kind: "join", atMs: 1_000, node: "s1" }],
}, {
  name: "unread-record-agrees",
  about: "a member that cannot read its record agrees that the key's tombstone may go",
  file: "repair/reap_answers.ts",
  text: "this.node.tombstones.end(look.round, key);",
  replacement: ";",
  checker: "deleted-stays-deleted",
  config: REAPING,
  steps: [[300, "put", "n1"], [500, "delete", "n1"], [5_000, "get", "n3"]],
  faults: [lags("n3", 400, 500), failing("loads", "n3", 600, 4_000)],
}];

const VERSIONS: readonly Bug[] = [{
  name: "changed-copy-let-go",
  about: "a copy of a foreign key is dropped although it has changed since its owners confirmed it",
  file: "records/local_records.ts",
  text: 'out.guard("orphan-changed", !isSame(work.record, change.digest))',
  replacement: "false",
  checker: "kept-copies",
  config: { ...SLOPPY, n: 2, timeoutMs: 2_000, handoffIntervalMs: 1_000 },
  steps: [[500, "put", "n1"], [1_500, "put", "n1"], [4_000, "get", "n1"]],
  faults: [
    down("n2", 400, 300),
    { kind: "delay", atMs: 900, forMs: 1_000, from: ["n2"], to: ["n3"], latency: "300" },
    down("n2", 1_450, 1_000),
  ],
}, {
  name: "gap-folded-into-clock",
  about: "a context that has single dots folds them into its clock across a gap",
  file: "versions/versions.ts",
  text: "counterOf(clock, next[0]) === next[1] - 1",
  replacement: "counterOf(clock, next[0]) <= next[1] - 1",
  checker: "no-lost-write",
  steps: [
    [100, "put", "n1", 1],
    [300, "put", "n1"],
    [500, "put-with-context", "n1"],
    [700, "put-with-context", "n1"],
  ],
  faults: [],
}];

export const PLANTED_BLIND: readonly Bug[] = [REQUESTS, RECOVERY, MEMBERSHIP, REPAIR, VERSIONS]
  .flat();
