/**
 * The core's internal sizes, limits and periods. Users cannot set them: a node process always has
 * these values. Most fuzzer runs have at most a few dozen keys, too few to reach a second page or a
 * full table, so the fuzzer draws other, mostly lower values, as FoundationDB does with its knobs.
 * No value of a knob may put data at risk.
 */
export const KNOBS = {
  /** The most records in a page of the scans for Merkle trees, tombstones and orphaned copies. */
  pageRecords: 256,
  /**
   * The most records read for one answer in a transfer, a refill or anti-entropy. An answer for a
   * listing of keys may exceed this limit slightly.
   */
  pageKeys: 512,
  pageHints: 64,
  /**
   * Once open requests and repairs hold this many bytes of values, each transfer, anti-entropy
   * exchange or handoff to one target keeps only one record in flight.
   */
  backgroundBytesMax: 32 * 1_048_576,
  /**
   * A record with at least this many bytes of values is *large*: background work moves it only when
   * the link to the peer has room (`context/record_window.ts`).
   */
  largeRecordBytes: 4_096,
  /**
   * The deadlines of finished requests and other work are swept out when the number of all
   * deadlines has doubled since the last sweep, and exceeds this minimum.
   */
  deadlinesSweepMin: 1_024,
  /** The most forwarded writes that a node remembers in order to recognise duplicates. */
  forwardsMax: 65_536,
  /** The most read repairs in flight to peers. Others are left to later reads or anti-entropy. */
  readRepairsMax: 256,
  /** The most changes that may wait for one key. Further changes are refused. */
  changesPerKeyMax: 1_024,
  /** Limits the idle bookkeeping entries that `LocalRecords` keeps for recently changed keys. */
  worksKept: 64,
  /** The most dropped records for which a node remembers its own name in their vector clocks. */
  formerActorsMax: 10_000,
  /** The most damaged records that are remembered for repair. Later reads find the others again. */
  damagedMax: 1_000,
  /**
   * The number of children of an inner node of a Merkle tree: 2, 4, 8 or 16. All members must use
   * the same value, because they compare their trees by the positions of the hashes.
   */
  treeFanOut: 16,
  /** The most Merkle tree nodes whose children one `tree.children` call asks for. */
  treeNodesPerCall: 64,
  /**
   * The most neighbouring ranges that anti-entropy first compares by one combined root, if two
   * nodes share more than twice this many. If 65,536 ranges agree, only 256 hashes are sent.
   */
  groupRanges: 256,
  /** The most pages of the disk that reaping reads in one search for tombstones. */
  reapPagesPerLook: 64,
  /** A round of reaping begins once this many keys are found, or the search for them ends. */
  reapRoundKeys: 256,
  /** The search for tombstones stops while this many batches of them wait to be reaped. */
  reapRoundsMax: 64,
  /**
   * A node that reaps tombstones waits at least this many `timeoutMs` before it raises the era
   * counter again. Records in transit expire after two eras, and those of open requests should not.
   */
  timeoutsPerEra: 2,
  /**
   * The most keys that a member watches for changes while their tombstones are reaped. The member
   * objects to a batch of keys that does not fit.
   */
  watchedMax: 131_072,
  /**
   * A member stops watching a key for changes after this many request timeouts. That is usually
   * several times as long as reaping the key's tombstone takes.
   */
  timeoutsWatched: 64,
  /** The largest difference between two members' clocks at which reaping goes on. */
  clockOffsetMsMax: 3_600_000,
  /** Reaping shortens a value's clock once it has at least this many entries and extra dots. */
  pastMax: 32,
  /** The most peers that one announcement of a membership change goes to. The rest hear later. */
  toldMax: 64,
  /** The most calls to renew or change a list of owners that `RangeSender` has in flight. */
  advancesMax: 16,
  /** The time between a node's checks of its moving ranges, while such work is left. */
  moveTickMs: 50,
  /** The time between recovery's retries, such as of unanswered questions about a node's disk. */
  recoveryTickMs: 250,
  /** The least time between a node's questions to peers about ranges that may have lost data. */
  pollEveryMs: 1_000,
  /** The least time between the periodic saves of the peers' counts of disk changes. */
  livesSavedEveryMs: 60_000,
};

export type Knobs = Readonly<typeof KNOBS>;
