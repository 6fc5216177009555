/**
 * Checks what a "Why?" answer says about stand-ins and about the overlap of quorums: that it is
 * true, and that nothing is left out. The evidence is the ring, the disks, the clients' history and
 * a fresh run, and not the coordinators' records from which the answer is made.
 */
import assert from "node:assert/strict";
import type { Timeline } from "../../lib/simulation/time_machine/timeline.ts";
import type { Operation } from "../../lib/simulation/workload/history.ts";

const SLOPPY = "a sloppy quorum also counts stand-ins";

/** In other runs, a coordinator may not take the ring's owners for owners. */
const isSettled = ({ scenario }: Timeline) =>
  !scenario.faults.some(({ kind }) => ["join", "leave", "remove", "wipe"].includes(kind));
const copyAt = (run: Timeline, at: number, key: string, node: string) =>
  run.frameAt(at, key).keys.find((each) => each.key === key)?.copies
    .find((copy) => copy.node === node);

/** Checks a list such as "n1 and stand-in n4" against a request's quorum. Returns its owners. */
function checkCounted(run: Timeline, { acks, key, startedAt }: Operation, list: string): string[] {
  const names = list.split(/, | and /);
  assert.deepEqual(names.map((name) => name.replace("stand-in ", "")), acks);
  const named = names.filter((name) => acks.includes(name));
  const owners = run.ringAt(startedAt).primariesOfKey(key);
  if (isSettled(run)) assert.deepEqual(named, acks.filter((node) => owners.includes(node)));
  return named;
}

/** Checks the answer about a successful request. Returns true if it credits the sloppy quorum. */
export function checkStandIns(run: Timeline, operation: Operation, answer: string): boolean {
  const { id, key, kind, options: { r, w, sloppy } } = operation;
  const [, list = ""] = / because (.+?) (?:stored it|answered), which is enough/.exec(answer) ?? [];
  const isCredited = answer.includes(`in time, but ${SLOPPY}.`);
  assert.equal(isCredited, checkCounted(run, operation, list).length < (kind === "get" ? r : w));
  assert.ok(sloppy || !isCredited);
  const hints = [...answer.matchAll(/(\w+)(?: took the write)? as a hint for (\w+)/g)];
  if (isSettled(run) && kind === "put") {
    assert.equal(hints.length, list.split("stand-in").length - 1);
  }
  for (const [, holder = "", owner = ""] of hints) {
    const { simulation, driver } = run.finished;
    const index = simulation.machines.findIndex((machine) => machine.id === holder);
    const copy = copyAt(run, driver.record.committedAt(id, index) ?? 0, key, holder);
    assert.ok(copy?.hintFor.includes(owner), `${holder} has no hint for ${owner}`);
  }
  return isCredited;
}

/**
 * Checks what an answer says of the quorums of a stale read and of the write that it missed.
 * Returns the kind of reason that it gives.
 */
export function checkGap(
  run: Timeline,
  [write, read]: readonly [Operation, Operation],
  answer: string,
  isStaleIfStrict: () => boolean,
): "none" | "small" | "sloppy" {
  const counted = /That write counted (.+?), and the read counted (.+?)\./.exec(answer);
  const [, sum, not, n, but] =
    /R \+ W = (\d) is (not )?more than N = (\d)(?:, but (.+?))?, so two/.exec(answer) ?? [];
  if (isSettled(run)) {
    const owners = run.ringAt(write.startedAt).primariesOfKey(write.key);
    const isShared = owners.some((node) => write.acks.includes(node) && read.acks.includes(node));
    assert.deepEqual([counted === null, sum === undefined], [isShared, isShared]);
  }
  if (counted === null) {
    assert.equal(sum, undefined);
    return "none";
  }
  const ofWrite = checkCounted(run, write, counted[1] as string);
  const ofRead = checkCounted(run, read, counted[2] as string);
  assert.ok(!ofWrite.some((node) => ofRead.includes(node)));
  if (sum === undefined) return "none";
  assert.deepEqual(
    [Number(sum), Number(n)],
    [read.options.r + write.options.w, run.scenario.config.n],
  );
  assert.equal(not !== undefined, Number(sum) <= Number(n));
  assert.equal(not !== undefined, but === undefined);
  if (not !== undefined) return "small";
  assert.equal(but, SLOPPY);
  assert.ok(ofWrite.length < write.options.w || ofRead.length < read.options.r);
  assert.ok(!isStaleIfStrict(), "the read is stale with strict quorums too");
  return "sloppy";
}
