/**
 * The themes of late plots. Any message or disk access may be held until any milestone, but that
 * makes hundreds of combinations. So each late plot has one *theme*, which favours the combinations
 * that belong to one mechanism.
 */
import type { Theme } from "./plot.ts";

const REAPED = ["asked", "asked", "marked", "reaped"] as const;
const REAPING = { reapIntervalMs: 100, tombstoneGraceMs: 200 };
/** Settings under which hints are delivered so slowly that one can outlast a reaping. */
const SLOW_HINTS = { ...REAPING, sloppy: true, handoffIntervalMs: 4_000 };
/**
 * Settings under which a call waits long enough for an answer that is held during an entire move or
 * refill.
 */
const PATIENT = { timeoutMs: 1_000, patienceMs: 100, reapIntervalMs: 0 };
/**
 * Settings with strict quorums, which give reads the strongest guarantees, and without
 * anti-entropy, which would repair a missing copy before a read notices.
 */
const STRICT = { ...PATIENT, sloppy: false, antiEntropyIntervalMs: 0 };
/** Settings under which hints are soon delivered, and nothing else repairs their targets. */
const QUICK_HINTS = {
  ...PATIENT,
  sloppy: true,
  handoffIntervalMs: 200,
  hintTtlMs: 60_000,
  antiEntropyIntervalMs: 0,
};
const THREE_COPIES = { n: 3, r: 2, w: 2 };

export const THEMES: Readonly<Record<string, Theme>> = {
  "copies and reaping": {
    disruptions: ["lag", "restart", "repair", "disk-corrupt", "join", "leave", "wipe"],
    favours: /^replica.(put|get)|foreign/,
    until: REAPED,
    config: REAPING,
  },
  "hints and reaping": {
    disruptions: ["lag", "disk-full"],
    favours: /^replica.put.*foreign/,
    until: ["asked"],
    config: SLOW_HINTS,
  },
  "stand-ins and reaping": {
    disruptions: ["lag", "disk-full"],
    favours: /foreign/,
    until: REAPED,
    config: SLOW_HINTS,
  },
  "reads and reaping": {
    disruptions: ["lag"],
    favours: /^replica.get/,
    until: ["marked", "reaped"],
    config: { ...REAPING, sloppy: false },
  },
  "steps of reaping": {
    disruptions: ["disk-failing", "disk-failing", "restart", "join", "leave"],
    favours: /^reap.(ask|drop)|^membership|^remove/,
    until: ["written", "deleted"],
    config: { ...REAPING, timeoutMs: 100 },
  },
  "hints": {
    disruptions: ["crash", "disk-failing", "disk-full"],
    favours: /handoff|^orphan|^(store|remove).*foreign/,
    until: ["written", "deleted", "handed off"],
    config: QUICK_HINTS,
  },
  "damage": {
    disruptions: ["leave", "crash"],
    favours: /^replica.put|^range.keys|^key/,
    until: ["rescued"],
    config: STRICT,
  },
  "requests and moves": {
    disruptions: [],
    favours: /^replica.(put|get)|^load|^store/,
    until: ["fenced", "moved", "dropped"],
    config: STRICT,
  },
  "steps of a move": {
    disruptions: ["join", "join", "leave"],
    favours: /^range|^membership/,
    until: ["restarted", "restarted", "refilled", "moved", "written"],
    config: STRICT,
  },
  "unheard registers": {
    disruptions: ["join", "leave"],
    favours: /^save for range.advance/,
    until: ["removed", "refilled"],
    config: STRICT,
  },
  "a lone owner": {
    disruptions: ["join", "leave", "disk-corrupt"],
    favours: /^load|^range|^forward/,
    until: ["dropped", "dropped", "moved", "restarted"],
    config: { ...STRICT, n: 1, r: 1, w: 1 },
  },
  "removal": {
    disruptions: ["ousted"],
    favours: /^range|^membership/,
    until: ["written"],
    config: STRICT,
  },
  "two lost copies": {
    disruptions: ["wipe", "wipe", "restore", "remove", "replace"],
    atOnce: 2,
    favours: /^range.keys|^boot/,
    until: ["refilled", "moved"],
    config: { ...STRICT, ...THREE_COPIES },
  },
  "lost records": {
    disruptions: ["disk-corrupt"],
    atOnce: 2,
    favours: /^replica.get|^key/,
    until: ["rescued", "moved", "restarted"],
    config: { ...STRICT, n: 2, r: 1, w: 2 },
  },
  "a cluster that shrinks": {
    disruptions: ["remove", "remove", "leave"],
    favours: /^range.keys recovery|^orphan/,
    until: ["restarted"],
    nodes: 3,
    config: { ...STRICT, ...THREE_COPIES },
  },
  "backups": {
    disruptions: ["restore", "restore", "wipe"],
    favours: /^boot|^save/,
    until: ["written", "restarted"],
    nodes: 3,
    config: { ...STRICT, ...THREE_COPIES, gossipIntervalMs: 100 },
  },
  "failing disks": {
    disruptions: ["disk-failing"],
    atOnce: 2,
    favours: /^scan|^store/,
    until: ["written"],
    nodes: 2,
    config: { n: 1, r: 1, w: 1, antiEntropyIntervalMs: 300 },
  },
  "refill": {
    disruptions: ["wipe", "restore", "unmount", "unmount"],
    favours: /^range.keys|^boot|^load for get|^replica.get$|^save/,
    until: ["refilled", "refilled", "restarted", "moved"],
    config: STRICT,
  },
};

/**
 * Themes about the *window* of a background job: the time between two of its steps, in which the
 * job relies on what the first step has found. Their holds end inside the window, where a mishap
 * (`mishaps.ts`) is the second rare event. N is 3, so that a quorum outlasts the mishap.
 */
export const WINDOWS: Readonly<Record<string, Theme>> = {
  "window of a reaping": {
    disruptions: ["lag", "lag", "disk-full"],
    favours: /^replica.put.*foreign/,
    until: ["watched"],
    config: { ...SLOW_HINTS, ...THREE_COPIES },
    isWindow: true,
  },
  "window of a move": {
    disruptions: ["join", "join", "leave"],
    favours: /^replica.put replicate$|^store|^range/,
    until: ["fenced", "fenced", "moved", "written"],
    config: { ...STRICT, ...THREE_COPIES },
    isWindow: true,
  },
  "window of a handoff": {
    disruptions: ["lag", "crash", "disk-full"],
    favours: /handoff|^orphan|foreign/,
    until: ["written", "handed off", "dropped"],
    config: { ...QUICK_HINTS, ...THREE_COPIES },
    isWindow: true,
  },
  "window of a refill": {
    disruptions: ["wipe", "wipe", "restore", "remove"],
    favours: /^range.keys|^replica.get repair|^store|^save/,
    until: ["written", "refilled"],
    config: { ...STRICT, ...THREE_COPIES },
    isWindow: true,
  },
};
