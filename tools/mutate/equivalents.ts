/**
 * The equivalent mutations: changes to the code that have no observable effect, each with its
 * reason. Mutation testing leaves them out of its sample.
 */
interface Equivalent {
  /** The file's path below `lib/dynamo`, or below the project's root if it begins with a slash. */
  readonly file: string;
  /** The whole expression or statement that is mutated. Null means every number on the line. */
  readonly code: string | null;
  /** Part of the line on which `code` begins. Needed only where `code` alone is ambiguous. */
  readonly line?: string;
  readonly reason: string;
}

const CACHE = "A cache: without it, or with another size, the same is worked out again.";

const CACHES: Readonly<Record<string, readonly string[]>> = {
  "ring/ring.ts": [
    "indexes.set(state, made);",
    "if (isGridSame) this.cachedGrid = before.cachedGrid;",
    "this.cachedGrid = before.cachedGrid;",
    "this.plannedByRange[range] = planned;",
  ],
  "ring/position.ts": [
    "if (known.size >= KNOWN_MAX) known.clear();",
    "known.size >= KNOWN_MAX",
    "known.clear();",
    "known.set(key, position);",
  ],
  "ring/ownership.ts": ["registers.set(range, made);"],
  "util/fingerprint.ts": ["known.set(entry, made);"],
  "membership/membership_difference.ts": ["known.set(state, digests);"],
  "membership/initial_index.ts": ["indexes.set(initialConfig, made);"],
};

/** Early returns that only save time: the lines below them would compute the same result. */
const SHORTCUTS: readonly (readonly [file: string, condition: string, statement: string])[] = [
  ["ring/ring.ts", "known !== undefined && known.n === n", "return known;"],
  ["ring/ring.ts", "cached !== undefined", "return cached;"],
  [
    "membership/membership.ts",
    "[members, tokens, registers].flat().length === 0",
    "return isNewEra;",
  ],
  ["membership/membership.ts", "!news.members && !news.plan", "return;"],
  ["membership/range_joining.ts", 'ring.state.partitioning !== "random-tokens"', "return [];"],
  ["ring/position.ts", "remembered !== undefined", "return remembered;"],
  ["ring/ownership.ts", "known?.end === end", "return [known];"],
  [
    "ring/ownership.ts",
    "segment.fenced === undefined && segment.filled === undefined",
    "return segment;",
  ],
  ["util/fingerprint.ts", "remembered !== undefined", "return remembered;"],
  ["membership/membership_difference.ts", "remembered !== undefined", "return remembered;"],
  ["membership/initial_index.ts", "known !== undefined", "return known;"],
  ["versions/clock.ts", "a.length === 0", "return b;"],
  ["versions/clock.ts", "b.length === 0", "return a;"],
  ["versions/clock.ts", "clock.length <= entriesMax", "return clock;"],
  ["versions/versions.ts", "a === b", "return a;"],
  ["versions/versions.ts", "added.length === 0", "return kept;"],
  ["versions/versions.ts", "versions.length < 2", "return versions;"],
  ["records/local_records.ts", "this.worksBusy === 0", "return records;"],
  ["records/hints.ts", "before.hintFor === after.hintFor && done.length === 0", "return null;"],
  ["repair/merkle.ts", "++this.changes % CHANGES_PER_CHECK !== 0", "return;"],
];

/**
 * Lines whose numbers could as well be one more or less, such as page sizes, table sizes and
 * polling intervals.
 */
const TUNED: Readonly<Record<string, readonly string[]>> = {
  "gossip/failure_detector.ts": ["let i = 0; i < 60;", "let high = 100;"],
  "gossip/gossip_core.ts": ["this.states.get(this.self)?.heartbeat ?? 0"],
  "gossip/gossip_driver.ts": ["JITTER_PERCENT = 20", "private livesSavedAt: Micros = 0;"],
  "membership/membership_acts.ts": ["private plans = 0;", "version: entry.version + 1"],
  "membership/membership_difference.ts": ["ERA_PART = 0"],
  "membership/orphaned_replicas.ts": ["private lookedAt: Micros = 0;", "private lookedIn = 0;"],
  "membership/planned_tokens.ts": ["{ position, owner, epoch: 1 }"],
  "membership/registry.ts": ["private revision = 0;"],
  "membership/epochs.ts": ["(ring.n + 1) * UNHEARD_MAX"],
  "membership/membership_plan.ts": [
    "starts.map((start) => ({ start, owners: [], epoch: 1 }))",
    "(membership.entry(id)?.version ?? 0) + 1",
  ],
  "context/calls.ts": ["this.sweepAbove = Math.max("],
  "context/liveness.ts": ["OVERDUE_PER_PATIENCE = 50", "SILENCES_PER_PATIENCE = 5"],
  "outbox.ts": ["now: Micros = 0;", "private lastId = 0;"],
  "recovery/lives.ts": ["INCARNATION_MAX = 33_554_432", "WITNESSES_MAX = 16"],
  "replica.ts": ["OVERDUE_US = 50", "REST_MS = 1_000", "boot.idsFrom ?? 0"],
  "records/local_records.ts": ["this.owner.knobs.worksKept + 2 * this.worksBusy"],
  "repair/exchange.ts": ["private level = 0;", "private depth = 0;", "private leaves = 0;"],
  "repair/exchange_turns.ts": ["turn = 0;"],
  "repair/leaf_check.ts": ["scan = 0;"],
  "repair/merkle.ts": [
    "CHANGES_PER_CHECK = 8",
    "% CHANGES_PER_CHECK !== 0",
    "private changes = 0;",
    "{ length: DEPTH_MAX + 2 }",
    "words ??= new Int32Array(2 *",
  ],
  "repair/reaping.ts": ["private pagesLeft = 0;"],
  "repair/tree_keeper.ts": ["Math.max(1, count / 64)"],
  "requests/forward_driver.ts": ["private sent = 0;"],
  "util/event_queue.ts": [
    "CAPACITY_MIN = 64",
    "this.allocate(2 * count);",
    "EARLY = -(2 ** 52)",
    "private lastSequence = 0;",
  ],
  "util/id_table.ts": ["this.ids.length - (this.ids.length >> 2)"],
  "types/knobs.ts": [": "],
};

/** Code that only serves asserts. Removing it changes nothing unless there is a bug elsewhere. */
const ASSERTING: readonly (readonly [file: string, code: string])[] = [
  ["storage_completions.ts", "this.parts.rangeSender.requireUnfenced(key);"],
  [
    "storage_completions.ts",
    "if (change.hintFor === null) this.parts.rangeSender.requireUnfenced(key);",
  ],
  ["records/hints.ts", "this.requireSums();"],
  ["requests/replica_responses.ts", "this.requireSum();"],
  ["repair/merkle.ts", "this.requirePath(leaf);"],
  ["repair/merkle.ts", "++this.changes"],
  ["repair/merkle.ts", "++this.changes % CHANGES_PER_CHECK"],
  ["repair/merkle.ts", "++this.changes % CHANGES_PER_CHECK !== 0"],
  ["membership/membership.ts", "requireSuccession(before, ownership.list);"],
  ["membership/membership_acts.ts", "if (!(error instanceof ActError)) throw error;"],
  ["membership/membership_acts.ts", "throw error;"],
  ["membership/registry.ts", "if (isNews) this.revision++;"],
  ["membership/registry.ts", "this.revision++;"],
  ["membership/registry.ts", "this.revision++"],
  ["membership/range_transfer.ts", "this.queue.length + this.pulling"],
  ["membership/range_sender.ts", "this.promised.set(mark.start, mark);"],
  ["membership/register_writer.ts", "return new Set(ids).size < ids.length;"],
  ["membership/register_writer.ts", "new Set(ids).size < ids.length"],
];

/** Expressions that only decide how often finished entries are swept out of a table. */
const SWEEPS: Readonly<Record<string, readonly string[]>> = {
  "context/calls.ts": [
    "this.node.deadlines.size > this.sweepAbove",
    "2 * this.node.deadlines.size",
    "this.sweepAbove = Math.max(this.node.knobs.deadlinesSweepMin, 2 * this.node.deadlines.size);",
  ],
  "records/local_records.ts": [
    "this.works.size >= this.owner.knobs.worksKept + 2 * this.worksBusy",
    "this.owner.knobs.worksKept + 2 * this.worksBusy",
    "2 * this.worksBusy",
  ],
  "requests/forward_core.ts": ["incarnation !== floor"],
};

/**
 * Comparisons whose mutation changes nothing, because the operands are never equal or both branches
 * give the same result.
 */
const COMPARISONS: readonly Equivalent[] = [
  {
    file: "ring/initial_ring.ts",
    code: "2",
    line: "near.includes(hand) ? 2",
    reason: "Only the order of the penalties counts.",
  },
  {
    file: "replica.ts",
    code: "out.now - this.wake.at > OVERDUE_US",
    reason: "One microsecond more or less is as good.",
  },
  {
    file: "ring/ring.ts",
    code: "step < tokens.length",
    reason: "The first token comes again, and its owner was found before.",
  },
  {
    file: "ring/ring.ts",
    code: "this.zoneCount > 1",
    line: "const planned =",
    reason: "In a single zone both ways find the same nodes.",
  },
  ...["register.epoch > segment.epoch", "owners < held"].map((code) => ({
    file: "ring/ownership.ts",
    code,
    reason: "They differ there.",
  })),
  {
    file: "ring/slots.ts",
    code: "0",
    line: "slots[0] ?? 0",
    reason: "All slots of a range are in one series, and so are 0 and 1.",
  },
  ...["by < 0", "0"].map((code) => ({
    file: "records/hints.ts",
    code,
    line: "if (by < 0) this.removed",
    reason: "It only asserts.",
  })),
];

export const EQUIVALENTS: readonly Equivalent[] = [
  ...COMPARISONS,
  ...Object.entries(TUNED).flatMap(([file, lines]) =>
    lines.map((line) => ({ file, code: null, line, reason: "One more or less is as good." }))
  ),
  ...Object.entries(SWEEPS).flatMap(([file, codes]) =>
    codes.map((code) => ({ file, code, reason: "How often to sweep is only a matter of speed." }))
  ),
  ...Object.entries(CACHES).flatMap(([file, codes]) =>
    codes.map((code) => ({ file, code, reason: CACHE }))
  ),
  ...SHORTCUTS.flatMap(([file, condition, statement]) => {
    const line = `if (${condition}) ${statement}`;
    const reason = "A shortcut: without it, the lines below come to the same.";
    return [{ file, code: line, line, reason }, { file, code: statement, line, reason }];
  }),
  ...[
    "sequence > (sequences[parent] as number)",
    "(sequences[a] as number) < (sequences[b] as number)",
  ].map((code) => ({
    file: "util/event_queue.ts",
    code,
    reason: "Sequence numbers are distinct.",
  })),
  {
    file: "membership/planned_tokens.ts",
    code: "id < other",
    reason: "Two members have different ids.",
  },
  {
    file: "ring/initial_ring.ts",
    code: "2",
    line: "near.includes(hand) ? 2 :",
    reason: "Only the order counts, and 3 comes last as well.",
  },
  {
    file: "gossip/failure_detector.ts",
    code: "phiOf(middle, 0, 1) < phi",
    reason: "The search ends at the same number, but for the last bit.",
  },
  {
    file: "gossip/failure_detector.ts",
    code: "exponent > 0",
    reason: "At 0 both formulas give the same.",
  },
  {
    file: "ring/initial_ring.ts",
    code: "next[1] > most[1]",
    reason: "Of those that have the most, any may give one.",
  },
  {
    file: "util/id_table.ts",
    code: "this.count > this.ids.length - (this.ids.length >> 2)",
    reason: "Whether the table grows with this entry or with the next one is the same.",
  },
  {
    file: "repair/handoff.ts",
    code: "ageUs < node.config.hintTtlMs * MICROS_PER_MS",
    reason: "A microsecond more or less of three hours.",
  },
  ...["ageUs >= graceUs", "ageUs < -graceUs"].map((code) => ({
    file: "repair/reaping.ts",
    code,
    reason: "A microsecond more or less of a day.",
  })),
  ...[
    "this.rounds.length >= node.knobs.reapRoundsMax",
    "this.found.size >= this.node.knobs.reapRoundKeys",
  ].map((code) => ({
    file: "repair/reaping.ts",
    code,
    reason: "One round or key more is as good.",
  })),
  ...["1", "0", "level >= 0"].map((code) => ({
    file: "repair/merkle.ts",
    code,
    line: "words !== null && level >= 0",
    reason: "It only asserts.",
  })),
  {
    file: "util/vlq.ts",
    code: "128",
    reason: "Past the last digit, one code more has no value either.",
  },
  ...[["0", "let size = 0;"], ["false", "let isNegative = false;"]].map((
    [code = "", line = ""],
  ) => ({
    file: "util/vlq.ts",
    code,
    line,
    reason: "The first digit of a number sets it.",
  })),
  {
    file: "/cli/admin/backup/files.ts",
    code: "65_536",
    reason: "A buffer of another size reads the same bytes.",
  },
  {
    file: "/cli/admin/backup/ring_reader.ts",
    code: "a < b",
    reason: "Of two equal numbers, either is the least.",
  },
  {
    file: "/cli/admin/backup/ring_reader.ts",
    code: "0",
    line: "retryAtMs ?? 0",
    reason: "The process has run for more than a millisecond by then.",
  },
  ...ASSERTING.map(([file, code]) => ({ file, code, reason: "It only asserts." })),
];

/** Converts an entry's `file` to a path from the project's root. */
export function pathOf(file: string): string {
  return file.startsWith("/") ? file.slice(1) : `lib/dynamo/${file}`;
}

/**
 * True if the entry matches the expression or statement `code`, which begins on the source line
 * `line`.
 */
export function namesCode(entry: Equivalent, line: string, code: string): boolean {
  const isSame = entry.code === null ? /^[\d_]+$/.test(code) : entry.code === code;
  return isSame && line.includes(entry.line ?? "");
}

/**
 * True if mutating `code`, which begins on the source line `line` of `path`, is known to change
 * nothing.
 */
export function isEquivalent(path: string, line: string, code: string): boolean {
  return EQUIVALENTS.some((entry) => pathOf(entry.file) === path && namesCode(entry, line, code));
}
