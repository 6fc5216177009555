/**
 * The planted bugs by which the fuzzer is measured. Each is a one-line mistake that breaks a
 * promise of `docs/guarantees.md`, and comes with a *proof*: a scripted scenario that exposes it.
 * The bugs were not chosen by what the fuzzer finds, and the fuzzer never sees their proofs.
 */
import { HELD_OUT } from "./bugs_apart.ts";
import { type Bug, down, failing, lags, REAPING, SLOPPY, wiped } from "./proofs.ts";

const REQUESTS: readonly Bug[] = [{
  name: "doubtful-store-counts",
  about: "a replica's error counts as an acknowledgement unless it is definite",
  file: "requests/writes.ts",
  text: 'reply.status === "stored"',
  replacement: 'reply.status !== "error" || !reply.error.definite',
  checker: "honest-replies",
  steps: [[500, "put", "n1"]],
  faults: [down("n3", 400, 500), failing("stores", "n2", 400, 500)],
}, {
  name: "refusal-gets-no-stand-in",
  about: "no stand-in is asked in place of a replica that refuses a write",
  file: "requests/writes.ts",
  text: "this.replace(conversation, put, from);",
  replacement: ";",
  checker: "always-writeable",
  nodes: 4,
  config: { ...SLOPPY, w: 3 },
  steps: [[2_000, "put", "n1"]],
  faults: [{ kind: "disk-full", atMs: 400, forMs: 3_000, node: "n2" }],
}, {
  name: "own-refill-counts",
  about: "a coordinator counts its own disk for a read while it is being refilled",
  file: "requests/reads.ts",
  text: "node.ownership.isTrustedFor(get.key)",
  replacement: "node.recovery.knowsItsRanges",
  checker: "quorum-reads",
  steps: [[500, "put", "n1"], [2_000, "get", "n2"]],
  faults: [lags("n3", 0, 900), down("n1", 1_000, 2_000), wiped("n2", 1_000)],
}, {
  name: "damage-healed-from-one",
  about: "a damaged record is replaced by the first answer of another owner",
  file: "requests/damaged_records.ts",
  text: "rescue.answered === rescue.asked",
  replacement: "rescue.answered === 1",
  checker: "quorum-reads",
  steps: [[300, "put", "n1"], [500, "put", "n1"], [1_500, "get", "n2"], [2_000, "get", "n2"]],
  faults: [
    lags("n3", 400, 500),
    down("n1", 1_000, 2_000),
    { kind: "disk-corrupt", atMs: 1_000, node: "n2", records: 24 },
  ],
}];

const RECOVERY: readonly Bug[] = [{
  name: "refilled-from-one",
  about: "a new disk is complete after copying from one owner",
  file: "recovery/copying.ts",
  text: "sources.length > 0",
  replacement: "false",
  checker: "quorum-reads",
  steps: [[500, "put", "n1"], [3_000, "get", "n2"]],
  faults: [lags("n3", 0, 900), down("n1", 1_000, 3_000), wiped("n2", 1_000)],
}, {
  name: "same-life-backup-trusted",
  about: "a backup of the same life is not recognised",
  file: "recovery/lives.ts",
  text: "isSameDirectory && remembered.writes > writes",
  replacement: "false",
  checker: "quorum-reads",
  steps: [[500, "put", "n1"], [3_000, "get", "n2"]],
  faults: [
    lags("n3", 0, 900),
    down("n1", 1_500, 3_000),
    { kind: "restore", atMs: 1_600, node: "n2", agoMs: 1_200, downMs: 50 },
  ],
}, {
  name: "failed-refill-dropped",
  about: "a range is not copied again after copying it has failed",
  file: "recovery/holdings.ts",
  text: "this.copies.set(start, { ...copy, sources: [...others, owner] });",
  replacement: ";",
  checker: "quorum-reads",
  steps: [[500, "put", "n1"], [3_000, "get", "n2"]],
  faults: [lags("n3", 0, 900), failing("loads", "n1", 1_000, 3_000), wiped("n2", 1_000)],
}, {
  name: "new-ring-ends-refill",
  about: "a change of the ring makes a node forget which of its ranges it has yet to refill",
  file: "recovery/holdings.ts",
  text: "new Map(this.copies)",
  replacement: "this.copies",
  checker: "quorum-reads",
  steps: [[500, "put", "n1"], [4_000, "get", "n2"]],
  faults: [
    lags("n3", 0, 900),
    down("n1", 1_000, 4_000),
    wiped("n2", 1_000),
    { kind: "join", atMs: 2_000, node: "s1" },
  ],
}];

const MEMBERSHIP: readonly Bug[] = [{
  name: "removal-copies-from-one",
  about: "a removal copies from one survivor",
  file: "membership/range_receiver.ts",
  text: "isSenderAlive ? [sender] : survivors",
  replacement: "isSenderAlive ? [sender] : survivors.slice(0, 1)",
  checker: "quorum-reads",
  nodes: 4,
  steps: [[500, "put", "n1"], [4_000, "get", "n3"]],
  faults: [lags("n3", 0, 900), { kind: "remove", atMs: 1_000, node: "n2" }, down("n1", 3_900, 500)],
}, {
  name: "no-pass-after-fence",
  about: "a receiver does not copy what the sender took between the first pass and its fence",
  file: "membership/range_receiver.ts",
  text: "[transfer.sender as NodeId]",
  replacement: "[]",
  checker: "quorum-reads",
  config: { n: 1, r: 1, w: 1 },
  steps: [[1_100, "put", "n1"], [1_300, "put", "n1"], [1_500, "put", "n1"], [4_000, "get", "s1"]],
  faults: [
    { kind: "join", atMs: 1_000, node: "s1" },
    { kind: "delay", atMs: 1_000, forMs: 2_000, from: ["s1"], latency: "100" },
    lags("s1", 0, 5_000),
  ],
}, {
  name: "failed-key-skipped",
  about: "a transfer goes on without a key that it could not fetch or store",
  file: "membership/range_receiver.ts",
  text: "transfer.hasFailed = true;",
  replacement: ";",
  checker: "quorum-reads",
  config: { n: 1, r: 1, w: 1 },
  steps: [[500, "put", "n1"], [4_000, "get", "s1"]],
  faults: [
    lags("s1", 0, 5_000),
    { kind: "key-limit", atMs: 900, forMs: 2_000, node: "s1" },
    { kind: "join", atMs: 1_000, node: "s1" },
  ],
}, {
  name: "down-owner-not-awaited",
  about: "a copy of a foreign key is dropped once the owners that are up have it",
  file: "membership/orphaned_replicas.ts",
  text: "new Set(this.node.ring.primariesOfKey(record.key))",
  replacement:
    "new Set(this.node.ring.primariesOfKey(record.key).filter((id) => this.node.liveness.isUp(id)))",
  checker: "kept-copies",
  nodes: 4,
  config: { ...SLOPPY, n: 2, hintTtlMs: 1_000 },
  steps: [[2_000, "put", "n1"], [6_000, "get", "n1"]],
  faults: [down("n2", 400, 6_000)],
}];

const REPAIR: readonly Bug[] = [{
  name: "reaped-beside-stand-in",
  about: "a stand-in's copy does not hold up reaping",
  file: "repair/reap_answers.ts",
  text: 'out.guard("reap-other-copy", record !== null)',
  replacement: "false",
  checker: "deleted-stays-deleted",
  nodes: 4,
  config: { ...SLOPPY, ...REAPING, handoffIntervalMs: 20_000 },
  steps: [[500, "put", "n1"], [2_000, "delete", "n1"], [21_000, "get", "n1"]],
  faults: [down("n2", 400, 300)],
}, {
  name: "failed-round-kept",
  about: "tombstones are never asked about again after a member has failed to answer",
  file: "repair/reaping.ts",
  text: "for (const key of call.keys.keys()) this.underWay.delete(key);",
  replacement: ";",
  checker: "tombstones-go",
  config: { ...REAPING, antiEntropyIntervalMs: 1_000 },
  steps: [[300, "put", "n1"], [500, "delete", "n1"], [2_000, "get", "n1"]],
  faults: [{ kind: "pause", atMs: 680, forMs: 500, node: "n2" }],
}, {
  name: "only-missing-keys-repaired",
  about: "anti-entropy repairs keys that one side lacks, but not those that differ",
  file: "repair/exchange.ts",
  text: "own.get(key) !== theirs.get(key)",
  replacement: "own.has(key) !== theirs.has(key)",
  checker: "convergence",
  steps: [[300, "put", "n1"], [500, "put-with-context", "n1"]],
  faults: [lags("n3", 400, 500)],
}, {
  name: "failed-scan-ends-handoff",
  about: "hints are never delivered after one scan for them has failed",
  file: "repair/hint_runs.ts",
  text: "if (run !== undefined) this.runs.delete(run.target);",
  replacement: "if (run !== undefined) run.queue = [];",
  checker: "convergence",
  nodes: 4,
  config: SLOPPY,
  steps: [[500, "put", "n1"], [3_000, "get", "n1"]],
  faults: [down("n2", 400, 300), failing("loads", "n4", 600, 2_000)],
}];

const VERSIONS: readonly Bug[] = [{
  name: "actor-outlives-failed-store",
  about: "an actor goes on after the store of a write has failed that was sent already",
  file: "records/local_records.ts",
  text: "if (sent.length > 0) this.owner.actors.onSentLost();",
  replacement: ";",
  checker: "no-lost-write",
  steps: [[300, "put", "n1"], [500, "put", "n1"], [1_000, "put", "n1"]],
  faults: [{ kind: "disk-full", atMs: 400, forMs: 300, node: "n1" }],
}, {
  name: "actor-outlives-restart",
  about: "actors are named after the data directory alone, so they go on after a power loss",
  file: "context/actors.ts",
  text: "`${self}/${dataId}/${incarnation}-${bootNumber.toString(36)}.`",
  replacement: "`${self}/${dataId}/`",
  checker: "no-lost-write",
  steps: [[300, "put", "n1"], [500, "put", "n1"], [1_500, "put", "n1"]],
  faults: [
    { kind: "disk-slow", atMs: 400, forMs: 200, node: "n1", factor: 100 },
    { kind: "kill", atMs: 520, node: "n1", downMs: 200, torn: 0 },
  ],
}, {
  name: "former-actor-goes-on",
  about: "the actor of a record that was given away goes on for a client that has not seen it",
  file: "records/former_actors.ts",
  text: "!hasSeenAll",
  replacement: "false",
  checker: "no-lost-write",
  config: { ...SLOPPY, n: 1, r: 1, w: 1 },
  steps: [[500, "put", "n1"], [4_000, "put", "n1", 1]],
  faults: [down("n2", 400, 300), down("n2", 3_900, 300)],
}, {
  name: "read-forgets-single-dots",
  about: "a read's context lacks the dots that the writers had seen beyond their clocks",
  file: "versions/versions.ts",
  text: "for (const dot of dots) context = withDot(context, dot);",
  replacement: ";",
  checker: "exact-siblings",
  steps: [
    [100, "put", "n1", 1],
    [300, "put", "n1"],
    [500, "put-with-context", "n2"],
    [700, "update", "n2"],
  ],
  faults: [down("n3", 400, 500)],
}];

export const PLANTED: readonly Bug[] = [REQUESTS, RECOVERY, MEMBERSHIP, REPAIR, VERSIONS, HELD_OUT]
  .flat();
