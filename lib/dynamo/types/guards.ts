/**
 * A *guard* is a check that exists only to prevent a rare harm. Ordinary runs pass without it, so a
 * green test says nothing about a guard that had nothing to refuse. Each guard therefore passes its
 * verdict through `Outbox.guard`, and the simulator counts the runs in which it refused something.
 *
 * A guard is named after what it finds. Its comment says what could happen without it.
 */
export const GUARDS = [
  // Versions and requests -------------------------------------------------------------------------
  /** An actor whose last dots the disk may lack issues one of them again. */
  "actor-retired",
  /** The actor of a record that was given away covers writes that its client has not seen. */
  "actor-unseen",
  /** A late copy of a forwarded write is carried out a second time. */
  "forward-forgotten",
  /** A second coordinator repeats a write that the first may have received. */
  "forward-unsure",
  /** A second coordinator repeats a write that a failing disk may have kept. */
  "store-unsure",
  /** An owner without room for a key makes the key look absent. */
  "absent-but-full",
  /** The empty disks of a lost range make a key look absent. */
  "absent-but-lost",
  /** A record that was damaged on all owners looks absent. */
  "absent-but-damaged",
  /** A damaged record is replaced without the answer of the one owner that has a write. */
  "rescue-incomplete",
  /** A damaged record is replaced before the others have a write that counted this copy. */
  "rescue-during-put",
  /** A range is handed over without a damaged record whose key is unreadable. */
  "key-unknown",
  /** The search for such a key misses a copy that moves, and the record is given up. */
  "lookup-other-ring",

  // Hints, and copies on nodes that do not own them -----------------------------------------------
  /** A hint ends although its target has refused the record. */
  "hint-unacknowledged",
  /** A hint ends although the record has gained a write since it was sent. */
  "hint-changed",
  /** A copy is dropped before every owner has it. */
  "orphan-unconfirmed",
  /** A copy is dropped with a write that it has gained since the owners confirmed it. */
  "orphan-changed",
  /** A copy is dropped under a read that counts it, or while its range may be this node's again. */
  "orphan-in-use",

  // Moving a range --------------------------------------------------------------------------------
  /** The sender serves a range after the receiver's last copy. */
  "fenced",
  /** The receiver's last copy misses a write that the sender was still storing. */
  "fence-during-write",
  /** A quorum counts an owner and its successor, which leave one copy. */
  "slot-counted",
  /** A read counts a former owner, which has missed writes or dropped its copy. */
  "read-at-non-owner",
  /** A listing counts a former owner, and leaves out the keys that this one has missed. */
  "listed-at-non-owner",
  /** A write counts a former owner, which no read asks. */
  "write-at-non-owner",
  /** A delete that has read first is committed by a node that has given the range up since. */
  "commit-at-non-owner",
  /** A late request of a transfer acts on a later list of owners. */
  "other-epoch",
  /** A transfer takes its list of keys from one disk, and their records from an emptier one. */
  "source-restarted",
  /** A receiver inherits a slot from a disk that lacks some of its writes. */
  "source-untrusted",
  /** An owner gives its data out, and goes on reaping, or writing with a removed node. */
  "source-unaware",
  /** A register writer with another disk begins an epoch that it has begun before. */
  "writer-unsure",
  /** The successor of a removed register writer begins an epoch that the removed one has begun. */
  "writer-removed",
  /** A quorum counts the copy of a removed node. */
  "answer-of-removed",
  /** A removed node completes a write behind its successor's back, or spreads a deleted value. */
  "call-of-removed",
  /** A member serves from the directory with which it was once removed. */
  "directory-removed",
  /** Clients' requests keep the calls of a transfer from ever arriving in time. */
  "transfer-starved",

  // Recovery --------------------------------------------------------------------------------------
  /** An empty disk passes for the node's latest. */
  "disk-replaced",
  /** A backup passes for the node's latest disk. */
  "disk-rolled-back",
  /** The life of a backup overwrites the later one, which alone could have exposed it. */
  "life-unconfirmed",
  /** A peer's read trusts a disk that is unconfirmed or not yet refilled. */
  "disk-untrusted",
  /** A coordinator trusts its own disk while that is unconfirmed or not yet refilled. */
  "own-disk-untrusted",
  /** A listing trusts a disk that is unconfirmed or not yet refilled. */
  "listed-disk-untrusted",
  /** A read counts what a disk held before its refill, because the refill ended during the load. */
  "read-before-refill",
  /** A backup that reaches no peer answers a read with R = 1 that promises the latest write. */
  "strict-read-alone",
  /** A restarted node serves a range that it gave away while it ran on another disk. */
  "ranges-unknown",
  /** A refill ends without the one owner that has a write. */
  "sources-left",
  /** A refill copies from a backup that is about to be exposed, and does not count it as missing. */
  "source-unconfirmed",
  /** A backup that is exposed late forgets the missing disk of a peer that has refilled from it. */
  "backup-copied",
  /** A refill misses a write that its source is still storing, and that its lost disk had acknowledged. */
  "source-storing",
  /** Empty disks that copy from each other call the range complete. */
  "source-empty",
  /** A node serves a range whose fence it has lost with its disk. */
  "fences-lost",
  /** Refills succeed without a write that was on W missing disks, and nobody says so. */
  "disks-missing",
  /** A returning disk undoes a delete without a context. */
  "delete-in-doubt",
  /** A doubt ends while the returned disk still has the only copy of a write. */
  "not-handed-back",
  /** A refilled backup passes for the missing disk, and ends the doubt. */
  "not-the-missing-disk",
  /** A missing disk with the only copy of a write becomes outdated. */
  "disk-may-return",

  // Reaping ---------------------------------------------------------------------------------------
  /** A tombstone goes while a stand-in or former owner has the value. */
  "reap-other-copy",
  /** A tombstone goes while an owner has the value. */
  "reap-owner-differs",
  /** A tombstone goes while a record that could not be read has the value. */
  "reap-unread",
  /** A tombstone goes while a transfer or a refill may still bring the value. */
  "reap-unsettled",
  /** A tombstone goes, or an era begins, without a member that the asker does not know. */
  "reap-other-plan",
  /** A tombstone goes while a message with the value would still be accepted. */
  "reap-too-early",
  /** A tombstone goes although the value has arrived somewhere since the ask step. */
  "reap-key-changed",
  /** A tombstone goes while the value is on its way to a disk. */
  "reap-key-busy",
  /** A tombstone goes although a member has restarted, and cannot say what has changed. */
  "reap-round-forgotten",
  /** A drop takes a later tombstone, or the past of a later value, about which nobody was asked. */
  "drop-of-changed",
  /** Owners that drop a tombstone at different moments bring it back to each other. */
  "tombstone-dropped",
  /** A member falls two eras behind, so its good disk is taken for a backup. */
  "era-unconfirmed",
  /** A crash takes a member back to an era that it has confirmed to be over. */
  "era-unsaved",
  /** A late write, hint or repair brings a value back whose tombstone is gone. */
  "copy-outdated",
  /** A read, a repair or a transfer does the same with a value that it fetched eras ago. */
  "answer-outdated",
  /** A backup from before a reaping brings deleted values back. */
  "disk-outdated",
  /** Such a backup gives its records out before a peer has exposed it. */
  "disk-withheld",
  /** Such a backup catches up with the eras through late messages, or as a former member. */
  "era-unchecked",

  // Restoring all disks ---------------------------------------------------------------------------
  /** A restore begins without a member's snapshot, or with different ideas of the members. */
  "snapshots-awaited",
  /** Snapshots with another restore between them are merged as one backup. */
  "snapshot-unfit",
  /** A node serves before all snapshots have the new era, and so makes the others outdated. */
  "restore-unsaved",
  /** A node learns members or registers of the run that a restore has abandoned. */
  "other-timeline",
  /** A disk of that run goes on serving. */
  "disk-abandoned",
] as const;

export type Guard = typeof GUARDS[number];

/** The part of `Outbox` that a class needs if it has a guard and no other effects. */
export interface Guarding {
  guard(name: Guard, refuses: boolean): boolean;
}
