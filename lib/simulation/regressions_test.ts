/**
 * Replays the shrunk scenarios in `tests/scenarios`, each of which has shown a bug in the protocol
 * or in a checker.
 */
import assert from "node:assert/strict";
import { runScenario } from "./run.ts";
import { parseScenario } from "./scenario/scenario.ts";

/** The behaviour that each scenario tests, by the name of its file. */
const REGRESSIONS = {
  membership_not_taken:
    "a membership that could not be saved is saved again, even without other activity",
  late_answer_of_orphaned_replicas:
    "a late result for an earlier check of orphaned replicas does not affect the next check",
  damaged_copy_on_a_stand_in: "a stand-in drops a copy that was damaged when it scanned its disk",
  late_check_of_refused_directory:
    "a late boot check of a refused data directory does not replace the current life",
  return_while_replaced: "a node does not return while another node is still replacing it",
  removal_that_failed: "a node whose removal failed can stay a member with its data directory",
  unconfirmed_owner_is_no_primary:
    "an owner whose disk is not confirmed counts as a stand-in, not towards PW",
  acknowledged_as_the_read_began:
    "a write that is acknowledged in the moment in which a read begins need not be read",
  ranges_joined_while_fencing:
    "a leaving node whose ranges are joined meanwhile fences no range by its old number",
  removed_while_joining:
    "a register writer that is removed while it joins ranges shares no epoch with its successor",
  removal_known_to_a_removed_node:
    "a removal of which only another removed node knows binds no member",
  dead_node_removed_by_a_removed_one:
    "a removal of which only another removed node knows binds no member",
  range_grown_beyond_its_fence:
    "a range that has grown beyond its fence still acknowledges the writes under way there",
  write_on_a_removed_node_only:
    "an unacknowledged write that only a removed node has stored may vanish",
  read_overtaken_by_a_drop:
    "a former owner keeps its copy for a slow read that it began as an owner",
  return_before_removal_is_answered:
    "a node may return with a new directory before its removal is answered",
  replacement_before_removal_is_answered:
    "a node may return with a new directory before its removal is answered",
  removal_answered_after_the_return:
    "a removal that is answered late says nothing of the directory that the node has returned with",
  two_owners_removed_after_confirming:
    "a stand-in may drop its copy although two owners have lost theirs since they confirmed them",
  drop_in_step_with_reaping:
    "a former owner drops a tombstone although reaping asks about it at the same moments",
  all_who_were_ahead_are_gone:
    "a disk that seemed outdated goes on when no member has a later era any more",
  move_stored_after_the_disks_returned:
    "a new owner may lack a write if it copied the range while W disks were missing",
  stand_in_owned_before_a_restore:
    "a stand-in that drops a tombstone reaps nothing, even if it owned the key before a restore",
  dot_of_a_failed_store:
    "a write that gets the dot of a failed store does not hold that one's value",
  boot_check_of_a_full_disk: "a peer whose disk is slow or full answers a boot check at once",
  links_as_slow_as_the_patience: "hints are delivered although the nodes always seem overloaded",
  hint_refused_after_a_removal: "a node forgets a removed target whose last delivery has failed",
  call_before_the_start: "a node answers no call before it has looked at its disk",
  two_lives_of_one_incarnation:
    "a node that was wiped twice in a row is known by its last life, also after late gossip",
  all_members_leave:
    "if all members are told to leave, all go but the one that took over their ranges",
  return_to_a_fenced_range:
    "a removed node that returns while it still owns a range fences it again",
  removal_by_another_order_lost: "a lost removal is repeated, whichever order had committed it",
  removed_owner_without_successor:
    "a removed owner without a successor counts until the coordinator hears of it",
  restored_and_alone:
    "where writes wait for all owners, a rolled-back node answers no strict read alone",
  backup_of_a_replaced_directory:
    "a directory that no member knew at its node's removal counts as an ordinary backup",
  backup_of_the_first_moment:
    "a founder asks its peers about a disk that was copied before its first start had stored anything",
  join_of_a_destroyed_machine: "no node is admitted whose machine is destroyed",
  key_lost_with_its_only_record: "a read ends a damaged record whose key no disk can tell",
  removal_of_a_node_that_runs_again:
    "a removal that fails because the node runs again forbids no directory",
  source_replaced_after_listing:
    "a refill does not take an empty disk's answers for the keys that a complete one has listed",
  era_known_only_in_memory: "an era that a full disk stores late has not begun anew",
  stand_in_tells_of_a_delete: "a stand-in that answers alone may tell of a delete in a lost range",
  backup_of_cached_damage: "a backup has the damage that a cache was hiding",
  last_copy_dropped_as_its_owner_dies:
    "a write may be lost whose only owner dies just after it has confirmed its copy",
  tombstone_lost_with_a_directory: "an earlier tombstone does not make up for a lost one",
  removal_known_to_two_removed_nodes: "an operator believes no node that knows it was removed",
  refilled_under_a_stale_ring: "a new disk also copies from owners that only a later ring names",
  heir_on_a_new_disk:
    "a node that lost its disk while it owned nothing takes over a range without owners",
  former_member_takes_a_write: "a former member hands over what it took on an empty disk",
  start_beside_a_silent_peer: "a node on a new disk waits for a silent peer only for patienceMs",
  killed_in_the_last_microsecond:
    "a fault at a fraction of a millisecond counts from its own microsecond",
  former_founder_alone: "an operator switches off a former member that no member can reach",
  removed_node_stores_late: "what a removed node stores brings no deleted key back",
  leave_forgotten_by_all: "a node that has left is removed if all who knew of it lose their disks",
  all_owners_wiped_beside_a_stand_in: "a copy that a stand-in drops is no repair",
  owner_asked_as_a_stand_in: "an owner's word that a range is lost counts, however it was asked",
  removed_unheard_with_a_copy:
    "a removed node's copy counts for nothing, also if its removal was not answered",
  refilled_from_a_backup: "a new disk copies from an owner of which a backup could not tell it",
  owner_of_a_forgotten_epoch: "PW counts the owners of its time, whoever owns the key at the end",
  put_lost_with_a_blind_delete: "a put is gone with the only tombstone of a delete that read it",
  two_removals_given_up: "a directory is not forbidden if two removals of its node both fail",
  delete_lost_with_the_last_member: "a delete is lost with the only owner that a cluster has left",
  two_sources_list_a_key_unknown:
    "a key that is listed without a digest is fetched from every source",
  receiver_damaged_before_it_owns:
    "a former owner may trust a receiver whose copy is damaged unseen",
  successor_with_the_founding_ring: "a node that replaces another takes no range that has moved on",
  stand_in_owns_unawares:
    "a stand-in tells of its own delete, although the range has become its own",
  suspect_without_peers: "a node stops doubting its disk's age when all who could tell are removed",
  only_copy_since_a_shrink: "a write that a shrink has left with one copy is lost with it",
  joined_through_a_new_disk:
    "new disks that know only each other keep their writes, also through a restart",
  readmitted_after_healthy: "a removed disk that was made up for counts for no later doubt",
  removed_life_in_a_backup:
    "a life that only a peer's old backup remembers makes no disk an older one",
  owner_again_without_a_transfer:
    "a range that comes back with a later register is no missing disk",
  removed_during_a_refill:
    "a disk that is refilled makes up for an owner that is removed meanwhile",
  new_owner_wiped_before_it_hears:
    "an owner that does not know that it is one answers as a stand-in",
  damaged_disk_returns: "a record is destroyed if a disk returns on which it is damaged",
  leave_behind_a_fence_set_again:
    "a node on a new disk finishes its stores before it gives a range up",
  era_back_with_a_held_message: "an era that began before a range was lost may be heard of later",
  owner_stands_in_on_a_new_disk: "an owner that has forgotten the ring counts as a stand-in",
  former_member_with_a_damaged_record: "a disk without a readable record may be set aside",
  get_begins_at_a_sweep: "a get keeps its timeout if the deadlines are swept as it begins",
  sole_owner_lost_during_an_older_doubt:
    "the end of a doubt about other disks does not end the loss of a range's only owner",
  leave_of_a_refilled_founder:
    "a founder that leaves after a refill fences its ranges again on another disk",
  readmitted_during_a_refill:
    "a refill asks a removed owner that is admitted again, and so counts its missing disk",
  removed_owner_retakes_its_range: "an owner that is back with an earlier register is no successor",
  register_wins_over_an_unheard_one:
    "an owner whose leave was not heard of has taken nobody's place",
  damaged_beside_an_unheard_owner:
    "a damaged record need not be asked of an owner that nobody has heard of",
  register_before_its_removal:
    "a survivor makes up for a removed owner, also if it first hears that the range has lost one",
  readmitted_founder_restarts: "a founder that is admitted anew does not miss its old disk",
  backup_remembers_a_removed_disk: "a peer's backup does not make a removed disk count as missing",
  removed_after_leaving: "a node that had given its ranges up leaves nothing to make up for",
  successor_damaged_beside_a_removal:
    "a removed disk that a successor has made up for is not missing",
  leave_heard_late_beside_a_refill: "a node that has left does not count as a missing disk",
  leave_unheard_beside_a_removal:
    "an owner that has gone raises no doubt until its removal is known",
  lost_write_on_an_outdated_backup: "an outdated backup with a lost write makes no doubt due",
  joined_beside_outdated_disks: "a node that was filled from outdated disks may set its own aside",
  tombstone_replaced_after_a_removal: "a replaced tombstone does not keep a removed disk missing",
  empty_outdated_backup: "an outdated backup without records answers no read before it is refilled",
  crash_within_a_restore:
    "a node that crashes after taking a restore's era still compares its snapshot",
  removed_after_a_new_disk:
    "a node that is removed with a new disk is not taken for removed with its first one",
  refill_told_by_a_removed_node:
    "a new disk that first hears a removed node's old ring counts no earlier removal as missing",
  move_lost_with_its_writer: "a move that only a lost disk knew does not make a safe stop unsafe",
  short_context_of_an_abandoned_run:
    "a shortened context from before a restore may bring a replaced value back",
  restore_without_a_member: "an operator cancels a restore for which no member has a snapshot",
  era_lost_with_all_disks: "members that have all lost the era may keep asking each other for it",
  read_outlasts_a_reaping: "a read that is open during a reaping returns no replaced value",
  read_on_a_node_that_left: "a node that leaves during a read, and misses a reaping, passes it on",
  delete_on_a_node_that_left: "a node that leaves while a sloppy delete reads does not store it",
  removal_never_confirmed: "no successor is due a write that only a removed node has",
  put_outlasts_a_move_and_its_return: "an owner may acknowledge a slow put once its range is back",
  key_lost_during_its_put:
    "a record that loses its key before any peer has it is still handed over",
  successor_damaged: "no doubt is due for a disk whose successor had the write",
  rewrite_fails: "a tree gets a cached record back although its first rewrite has failed",
  mark_left_behind: "a former owner drops the mark of a lost record after a slow read",
  full_sole_survivor: "a full node whose peers were all removed may call a key absent",
  leave_between_snapshots: "a node that left between the snapshots may count as a missing disk",
  restore_told_by_former_member:
    "an empty disk ends its wait for a restore when a former member says that it is over",
  removal_by_earlier_disks:
    "a removal cannot name a directory that only its member's lost disk knew",
  sender_wiped_behind_its_fence:
    "a range is lost if its only owner loses its disk between the two passes of a transfer",
  restart_just_after_a_backup_is_exposed:
    "a backup saves no higher incarnation before it has saved that it is a backup",
  last_copy_under_way_to_a_tombstone:
    "a range is not lost if a refill has its last copy under way, though no disk ever shows it",
  era_known_but_not_saved: "a new disk is not dated by a peer that has saved no era yet",
  register_heard_before_the_own_entry:
    "a node on an empty disk begins no epoch before it knows that it is a member",
  empty_backup_that_nobody_remembers:
    "an empty backup that is eras behind is refilled, whatever its peers remember",
  repair_beside_a_damaged_record:
    "a repair is not complete while the peer has not replaced its damaged record",
  left_in_its_own_snapshot_only:
    "a node that has left by its own snapshot owns no range after the restore",
  informed_peer_answers_but_never_calls: "a backup asks a peer that is back as soon as it answers",
  witness_restored_during_an_inquiry:
    "a suspect keeps the life that a peer has reported, and has forgotten since",
  new_owner_skips_the_epoch_of_a_removal:
    "a receiver makes up for a removed owner, also if one register tells it of both changes",
  copy_dropped_before_its_register_is_saved:
    "a register writer keeps its copies until its disk has the move",
  outdated_disk_beside_a_short_clock:
    "the order of merges may matter for the record of an outdated disk",
};

/**
 * The scenarios that shrinking has left without a successful request, so that their runs are
 * unproven instead of ok.
 */
const UNPROVEN = [
  "restore_without_a_member",
  "mark_left_behind",
  "full_sole_survivor",
  "leave_heard_late_beside_a_refill",
  "get_begins_at_a_sweep",
  "killed_in_the_last_microsecond",
  "range_grown_beyond_its_fence",
  "two_lives_of_one_incarnation",
  "key_lost_with_its_only_record",
  "removal_of_a_node_that_runs_again",
  "new_owner_wiped_before_it_hears",
];

function replay(name: string) {
  const file = new URL(`../../tests/scenarios/${name}.json`, import.meta.url);
  return runScenario(parseScenario(JSON.parse(Deno.readTextFileSync(file))));
}

for (const [name, claim] of Object.entries(REGRESSIONS)) {
  Deno.test(`${claim} (${name})`, () => {
    const { ok, violations, holes } = replay(name);
    assert.deepEqual([ok, violations, holes], [!UNPROVEN.includes(name), [], []]);
  });
}

Deno.test("these scenarios last until their faults have begun", () => {
  const faults = (name: keyof typeof REGRESSIONS) => replay(name).faults;
  const notTaken = faults("membership_not_taken");
  assert.ok(notTaken.join && (notTaken["disk-failing"] ?? notTaken["disk-full"]));
  assert.ok(faults("late_answer_of_orphaned_replicas").remove);
  const lateCheck = faults("late_check_of_refused_directory");
  assert.ok(lateCheck.remove && lateCheck.return);
});
