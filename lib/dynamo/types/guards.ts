/**
 * A *guard* is a check that exists only to prevent a rare harm. Ordinary runs pass without the
 * check, so a passing test says nothing about a guard that had nothing to refuse. Each guard
 * therefore passes its verdict through `Outbox.guard`, and the simulator counts the runs in which
 * the guard refused something.
 *
 * A guard is named after what it finds, and its comment states the harm that it prevents.
 */
export const GUARDS = [
  // Versions and requests -------------------------------------------------------------------------
  /** Keeps an actor from issuing a dot twice when the disk may lack the actor's last dots. */
  "actor-retired",
  /**
   * Keeps a write from reusing a dropped record's actor (the coordinator's name in the clock),
   * unless the write has seen all of that actor's writes to the key.
   */
  "actor-unseen",
  /** Keeps a late duplicate of a forwarded write from being carried out a second time. */
  "forward-forgotten",
  /** Keeps a write that a reverted machine forwards from getting the reply of an earlier write. */
  "forward-id-reused",
  /** Keeps a second coordinator from repeating a write that the first may have received. */
  "forward-unsure",
  /** Keeps a second coordinator from repeating a write that a failing disk may have kept. */
  "store-unsure",
  /** Keeps an owner whose disk had no room for a key from making the key look absent. */
  "absent-but-full",
  /** Keeps the empty disks of a lost range from making a key look absent. */
  "absent-but-lost",
  /** Keeps a key from looking absent when its record was damaged and no other copy was found. */
  "absent-but-damaged",
  /** Keeps a damaged record from being replaced before all peers asked for a copy have answered. */
  "rescue-incomplete",
  /** Keeps a node from replacing a damaged record that a write it coordinates may have counted. */
  "rescue-during-put",
  /** Keeps a transfer from skipping a damaged record whose key is unreadable. */
  "key-unknown",
  /** Keeps the search for a damaged record's key from missing a copy that is being moved. */
  "lookup-other-ring",

  // Hints, and copies on nodes that do not own them -----------------------------------------------
  /** Keeps a hint from being removed when its target has refused the record. */
  "hint-unacknowledged",
  /** Keeps a hint from being removed when the record has gained a write since it was sent. */
  "hint-changed",
  /** Keeps a non-owner from dropping its copy before every owner has the record. */
  "orphan-unconfirmed",
  /** Keeps a non-owner from dropping a copy that has changed since the owners confirmed it. */
  "orphan-changed",
  /** Keeps a node from dropping a copy that a read still needs, or that it may own again. */
  "orphan-in-use",

  // Moving a range --------------------------------------------------------------------------------
  /** Keeps a range's old owner from serving it during and after the new owner's final copy. */
  "fenced",
  /** Keeps a new owner's final copy from missing a write that the old owner is still storing. */
  "fence-during-write",
  /** Keeps a quorum from counting both a range's old and new owner, as only one keeps its copy. */
  "slot-counted",
  /** Keeps a read from counting a former owner as an owner: its copy may be stale or dropped. */
  "read-at-non-owner",
  /** Keeps a listing from counting a former owner as an owner: it may lack some of the keys. */
  "listed-at-non-owner",
  /**
   * Keeps a write from counting a former owner as an owner, since later reads may not ask it. Also
   * keeps a non-member from storing a hint, which the reaping of tombstones would miss.
   */
  "write-at-non-owner",
  /**
   * Keeps a node from committing a delete under a strict quorum if it gave the range up during the
   * delete's read.
   */
  "commit-at-non-owner",
  /** Keeps a late request of a transfer from acting on a later list of owners. */
  "other-epoch",
  /** Keeps a transfer from listing keys on one disk and fetching them from an emptier disk. */
  "source-restarted",
  /** Keeps a new owner from taking a range over from a disk that may have lost writes. */
  "source-untrusted",
  /**
   * Keeps an owner from supplying a transfer that it has not heard of. Such an owner might go on
   * reaping the range's tombstones, or acknowledging writes together with a removed node.
   */
  "source-unaware",
  /** Keeps a node whose disk was replaced from giving two lists of owners the same epoch number. */
  "writer-unsure",
  /** Keeps a new list of owners from getting an epoch number that a removed node has used. */
  "writer-removed",
  /** Keeps a quorum from counting the copy of a removed node. */
  "answer-of-removed",
  /** Keeps a removed node from completing a write unnoticed, or from spreading a deleted value. */
  "call-of-removed",
  /** Keeps a member from serving from a data directory with which it was once removed. */
  "directory-removed",
  /** Keeps an overload of client requests from making every call of a transfer time out. */
  "transfer-starved",

  // Recovery --------------------------------------------------------------------------------------
  /** Keeps an empty disk from being taken for the node's latest disk. */
  "disk-replaced",
  /** Keeps a backup from being taken for the node's latest disk. */
  "disk-rolled-back",
  /** Keeps a machine that was reverted with its memory from serving on its older disk. */
  "boot-reverted",
  /** Keeps a machine that was reverted to an earlier boot from issuing that boot's dots again. */
  "boot-overtaken",
  /** Keeps peers from forgetting a node's latest disk when the node restarts on a backup. */
  "life-unconfirmed",
  /** Keeps a client's read from counting a peer's disk if that disk may have lost writes. */
  "disk-untrusted",
  /**
   * Keeps a read from counting the coordinator's own disk if that disk may have lost writes. A
   * restarted node that no peer has answered may still serve a read with R = 1.
   */
  "own-disk-untrusted",
  /** Keeps a listing of keys from counting a disk that may have lost writes. */
  "listed-disk-untrusted",
  /** Keeps a read from counting a record loaded just before the disk got its lost data back. */
  "read-before-refill",
  /** Keeps a possibly stale disk from answering an R = 1 read that promises the latest write. */
  "strict-read-alone",
  /** Keeps a node on an old or empty disk from serving a range that it has already given away. */
  "ranges-unknown",
  /**
   * Keeps a node that copies a range again from skipping an owner that may have a write's only
   * copy. Removed owners are skipped.
   */
  "sources-left",
  /**
   * Keeps a restarted node from supplying a range to a peer before its peers have had a chance to
   * expose its disk as an old backup.
   */
  "source-unconfirmed",
  /** Keeps a node that turns out to run on a backup from forgetting that peers lost disks too. */
  "backup-copied",
  /** Keeps a disk's refill from missing an acknowledged write that a peer is still storing. */
  "source-storing",
  /** Keeps empty disks that copy a range from each other from calling the range complete. */
  "source-empty",
  /** Keeps a node from serving a range when its lost disk held a promise to stop serving it. */
  "fences-lost",
  /** Keeps a write's possible loss from going unreported when W disks (at least 2) are missing. */
  "disks-missing",
  /** Keeps the loss of a sloppy write from going unreported when its two disks share no range. */
  "member-unheard",
  /** Keeps a key on a missing disk from being called absent, or deleted without a context. */
  "delete-in-doubt",
  /** Keeps a warning of data loss from ending while a returned disk has a write's only copy. */
  "not-handed-back",
  /** Keeps a backup from passing for a missing disk, which would end the warning of data loss. */
  "not-the-missing-disk",
  /** Delays the reaping of tombstones, so a missing disk with a write's only copy stays usable. */
  "disk-may-return",

  // Reaping ---------------------------------------------------------------------------------------
  /** Keeps a tombstone from being reaped while a stand-in or former owner has the value. */
  "reap-other-copy",
  /** Keeps a tombstone from being reaped while an owner still has the deleted value. */
  "reap-owner-differs",
  /** Keeps a tombstone from being reaped while an unreadable record may have the value. */
  "reap-unread",
  /** Keeps a tombstone from being reaped while a transfer or a refill may still bring the value. */
  "reap-unsettled",
  /** Keeps the reaping of tombstones from leaving out a member that this node has not heard of. */
  "reap-other-plan",
  /** Keeps a tombstone from being reaped while a message with the value would still be accepted. */
  "reap-too-early",
  /** Keeps a tombstone from being reaped if the value has reached a member during the reaping. */
  "reap-key-changed",
  /** Keeps a tombstone from being reaped while a member may be storing the value. */
  "reap-key-busy",
  /** Keeps a tombstone from being reaped if a member has stopped watching the key for changes. */
  "reap-round-forgotten",
  /** Keeps reaping from dropping a record that has changed since the members were asked. */
  "drop-of-changed",
  /** Keeps owners that drop a tombstone at different times from copying it back to each other. */
  "tombstone-dropped",
  /**
   * Keeps the era, the cluster's counter for reaping tombstones, from getting two ahead of a
   * member, which would make that member's disk look outdated.
   */
  "era-unconfirmed",
  /** Keeps a crash from undoing a member's confirmation of an era, the counter for reaping. */
  "era-unsaved",
  /** Keeps a late write, hint or repair from bringing back a value whose tombstone was reaped. */
  "copy-outdated",
  /** Keeps a late answer to a read, repair or transfer from bringing a deleted value back. */
  "answer-outdated",
  /** Keeps a backup from before a reaping from bringing deleted values back. */
  "disk-outdated",
  /** Keeps a machine that was reverted in its first boot from bringing deleted values back. */
  "era-skipped",
  /** Keeps a reverted machine from giving a deleted value to a peer before gossip has told it. */
  "reader-ahead",
  /** Keeps an outdated backup from giving out its records before a peer has noticed its age. */
  "disk-withheld",
  /**
   * Keeps an outdated backup or a former member from hiding its age by adopting later values of the
   * era, the cluster's counter for reaping tombstones.
   */
  "era-unchecked",

  // Restoring all disks ---------------------------------------------------------------------------
  /** Keeps a restore from going on before all members have started and agree on the membership. */
  "snapshots-awaited",
  /** Keeps a snapshot from before an earlier restore from being merged with one from after it. */
  "snapshot-unfit",
  /**
   * Keeps a restored node from serving before all snapshots have recorded the restore. A snapshot
   * that has not done so could then be rejected as outdated.
   */
  "restore-unsaved",
  /** Keeps a node from learning changes of members or range owners that a restore has undone. */
  "other-timeline",
  /** Keeps a used disk that was left out of a restore from going on serving. */
  "disk-abandoned",
] as const;

export type Guard = typeof GUARDS[number];

/** The part of `Outbox` that a class needs if it has a guard and no other effects. */
export interface Guarding {
  guard(name: Guard, refuses: boolean): boolean;
}
