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
  /** Keeps a dropped record's actor from being reused by a write that has not seen all its dots. */
  "actor-unseen",
  /** Keeps a late duplicate of a forwarded write from being carried out a second time. */
  "forward-forgotten",
  /** Keeps a second coordinator from repeating a write that the first may have received. */
  "forward-unsure",
  /** Keeps a second coordinator from repeating a write that a failing disk may have kept. */
  "store-unsure",
  /** Keeps an owner whose disk had no room for a key from making the key look absent. */
  "absent-but-full",
  /** Keeps the empty disks of a lost range from making a key look absent. */
  "absent-but-lost",
  /** Keeps a key whose record was damaged on all owners from looking absent. */
  "absent-but-damaged",
  /** Keeps a damaged record from being replaced before every other owner has answered. */
  "rescue-incomplete",
  /** Keeps a damaged record from being replaced while a write that counted it is in flight. */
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
  /** Keeps a range's sender from serving the range after the receiver's last copy. */
  "fenced",
  /** Keeps a receiver's last copy from missing a write that the sender is still storing. */
  "fence-during-write",
  /** Keeps a quorum from counting both an owner and its successor, as only one keeps its copy. */
  "slot-counted",
  /** Keeps a read from counting a former owner, which may lack writes or have dropped its copy. */
  "read-at-non-owner",
  /** Keeps a listing from counting a former owner, which may lack some of the range's keys. */
  "listed-at-non-owner",
  /** Keeps a write from counting a former owner, which later reads do not ask. */
  "write-at-non-owner",
  /** Keeps a node from committing a delete if it gave the range up during the delete's read. */
  "commit-at-non-owner",
  /** Keeps a late request of a transfer from acting on a later list of owners. */
  "other-epoch",
  /** Keeps a transfer from listing keys on one disk and fetching them from an emptier disk. */
  "source-restarted",
  /** Keeps a receiver from inheriting a slot from a disk that lacks some of the slot's writes. */
  "source-untrusted",
  /**
   * Keeps an owner from supplying a transfer that it has not heard of. Such an owner might go on
   * reaping the range's tombstones, or acknowledging writes together with a removed node.
   */
  "source-unaware",
  /** Keeps a register writer whose disk was replaced from beginning the same epoch twice. */
  "writer-unsure",
  /** Keeps a removed register writer's successor from repeating an epoch of the removed node. */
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
  /** Keeps a backup's life from replacing the later life by which peers can expose the backup. */
  "life-unconfirmed",
  /** Keeps a replica from answering a peer's read from an unconfirmed or unfilled disk. */
  "disk-untrusted",
  /** Keeps a coordinator from counting its own disk while the disk is unconfirmed or unfilled. */
  "own-disk-untrusted",
  /** Keeps a listing from counting a disk that is unconfirmed or not yet refilled. */
  "listed-disk-untrusted",
  /** Keeps a read from counting a record that was loaded just before the disk's refill ended. */
  "read-before-refill",
  /** Keeps an unconfirmed disk from answering an R = 1 read that promises the latest write. */
  "strict-read-alone",
  /** Keeps a restarted node from serving a range that it gave away while on another disk. */
  "ranges-unknown",
  /** Keeps a refill from ending before it has copied from every owner that may have a write. */
  "sources-left",
  /** Keeps a refill from copying from a restarted node before peers could expose it as a backup. */
  "source-unconfirmed",
  /** Keeps a node that turns out to run on a backup from forgetting its peers' missing disks. */
  "backup-copied",
  /** Keeps a refill from missing an acknowledged write that its source is still storing. */
  "source-storing",
  /** Keeps empty disks that copy a range from each other from calling the range complete. */
  "source-empty",
  /** Keeps a node from serving a range whose fence it has lost with its disk. */
  "fences-lost",
  /** Keeps the possible loss of a write on W missing disks from going unreported. */
  "disks-missing",
  /** Refuses a delete without a context in a range in doubt, as a returning disk could undo it. */
  "delete-in-doubt",
  /** Keeps a doubt from ending while the returned disk still has the only copy of a write. */
  "not-handed-back",
  /** Keeps a refilled backup from being taken for the missing disk, which would end the doubt. */
  "not-the-missing-disk",
  /** Holds the eras back, so that a missing disk with the only copy of a write stays usable. */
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
  /** Keeps a node from reaping, or raising the era, without a member that it has not heard of. */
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
  /** Keeps a member from falling two eras behind, which would make its disk look outdated. */
  "era-unconfirmed",
  /** Keeps a crash from taking a member back to an era that it has confirmed to be over. */
  "era-unsaved",
  /** Keeps a late write, hint or repair from bringing back a value whose tombstone was reaped. */
  "copy-outdated",
  /** Keeps a read, repair or transfer from spreading a value fetched two or more eras ago. */
  "answer-outdated",
  /** Keeps a backup from before a reaping from bringing deleted values back. */
  "disk-outdated",
  /** Keeps an outdated backup from giving its records out before a peer has exposed it. */
  "disk-withheld",
  /** Keeps an outdated backup or a former member from adopting eras that would hide its age. */
  "era-unchecked",

  // Restoring all disks ---------------------------------------------------------------------------
  /** Keeps a restore from going on before all members have started and agree on the membership. */
  "snapshots-awaited",
  /** Keeps snapshots with another restore between them from being merged as one backup. */
  "snapshot-unfit",
  /** Keeps a restored node from serving, and so outdating the snapshots that lack the new era. */
  "restore-unsaved",
  /** Keeps a node from learning members or registers of the run that a restore has abandoned. */
  "other-timeline",
  /** Keeps a disk that was left out of a restore from going on serving. */
  "disk-abandoned",
] as const;

export type Guard = typeof GUARDS[number];

/** The part of `Outbox` that a class needs if it has a guard and no other effects. */
export interface Guarding {
  guard(name: Guard, refuses: boolean): boolean;
}
