/**
 * The table of all kinds of faults, with their traits: what a kind does, where it can run, who may
 * draw it, and what it excuses. Code that treats several kinds alike asks this table, and code that
 * applies a fault switches over a whole group. So the compiler asks for all that a new kind needs.
 */
import type { BackupFault, Fault, FaultKind, LinkFault } from "./faults.ts";

interface FaultTraits {
  /** The description of the kind, for help texts and menus. */
  readonly about: string;
  /**
   * How the fault acts, which decides the code that applies it:
   *
   * - `link`: it changes what happens to messages.
   * - `outage`: it ends a node's process, which starts again at once or after `downMs`.
   * - `health`: a running node or its disk works worse for as long as the fault lasts.
   * - `clock`: it shifts a node's clock by `byMs`.
   * - `membership`: an operator changes the members, or gives up lost ranges.
   * - `other`: it has code of its own.
   */
  readonly group: "link" | "outage" | "health" | "clock" | "membership" | "other";
  /** True if every fault of this kind may destroy a node's copies. See also `mayDestroy`. */
  readonly destroys: boolean;
  /**
   * What others notice most of the fault. Null if it is none of these:
   *
   * - `cut`: the nodes are split into sides, and calls between the sides may get no answer.
   * - `no-answer`: calls wait until the fault ends. Here and for a `cut`, a question's judge advises
   *   turning gossip on.
   * - `queue`: work queues up, so the latencies of consecutive requests depend on each other.
   * - `no-room`: the node's disk refuses every new key with `NO_SPACE`. `honest-absence` then
   *   does not count the node towards R when a get finds absent a key that the node owns
   *   but never stored.
   */
  readonly symptom: "cut" | "no-answer" | "queue" | "no-room" | null;
  /** Why real processes cannot run the fault, as users are told it. Null if they can. */
  readonly simulatorOnly: string | null;
  /** Who draws the kind at random. `on-request` means only when the user names the kind. */
  readonly drawn: {
    /**
     * The fuzzer's scattered runs. `churn` is like `default`, but runs with churn draw the kind
     * more often, as it makes nodes copy ranges. Aimed runs draw all kinds (`aim/grammar.ts`).
     */
    readonly scattered: "default" | "churn" | "on-request";
    /**
     * The `fuzz` that tests a user's program. A new `default` changes what the seeds of every
     * user's tests draw.
     */
    readonly ownCode: "default" | "on-request" | "never";
  };
  /** What the fault excuses. Each excuse leaves something unchecked, so give as few as possible. */
  readonly checks: {
    /**
     * With `calm` or `obstacle`, `always-writeable` judges the puts during the fault. With
     * `excused`, it judges only the calm periods of a run that has the fault. The fuzzer's calm
     * runs draw `calm` kinds, and half of them `obstacle` kinds too.
     */
    readonly writeable: "calm" | "obstacle" | "excused";
    /**
     * True if a client may get no answer at all, not even an error, while the fault hits the node
     * that it has asked or the clients' links (`answers_in_time.ts`).
     */
    readonly excusesSilence: boolean;
    /** True if the fault can hold up the calls with which a node refills its disk (`copies.ts`). */
    readonly excusesSlowRefill: boolean;
  };
}

/** The rules by which the traits of the fault `F` must agree with its fields and each other. */
type Consistent<F extends Fault> =
  // Code finds the faults of a machine by their `node`, so the other groups need that field.
  & (F extends { node: string } ? unknown
    : { group: "link" | "membership" } | { "a fault of this group needs the field `node`": never })
  // Going back to a backup loses what was stored since.
  & (F extends BackupFault ? { destroys: true } : unknown)
  & (
    | { symptom: "no-answer" | "queue" | null }
    | { symptom: "cut"; group: "link" }
    | { symptom: "no-room"; group: "health" }
  )
  // Users who name no kinds are promised faults that destroy no copy and change no member.
  & (
    | { drawn: { ownCode: "on-request" | "never" } }
    | { destroys: false; group: Exclude<FaultTraits["group"], "membership"> }
  );

/** The traits that all link faults share. A real node applies them with the simulator's rules. */
const LINK = { group: "link", destroys: false, simulatorOnly: null } as const;
const MEMBERSHIP = { group: "membership", symptom: null } as const;
const ONE_CLOCK = "processes of one machine share its clock";

const LINK_FAULTS = {
  "loss": {
    ...LINK,
    about: "messages are lost with a given probability",
    symptom: null,
    drawn: { scattered: "default", ownCode: "default" },
    checks: { writeable: "excused", excusesSilence: true, excusesSlowRefill: true },
  },
  "duplicate": {
    ...LINK,
    about: "messages arrive twice with a given probability",
    symptom: null,
    drawn: { scattered: "default", ownCode: "default" },
    checks: { writeable: "excused", excusesSilence: true, excusesSlowRefill: false },
  },
  "reorder": {
    ...LINK,
    about: "some messages are delayed, so that later ones overtake them",
    symptom: null,
    drawn: { scattered: "default", ownCode: "default" },
    checks: { writeable: "excused", excusesSilence: true, excusesSlowRefill: true },
  },
  "delay": {
    ...LINK,
    about: "messages are delayed by a given distribution",
    symptom: null,
    drawn: { scattered: "default", ownCode: "default" },
    checks: { writeable: "excused", excusesSilence: true, excusesSlowRefill: true },
  },
  "priorities": {
    ...LINK,
    about: "messages of some links always overtake those of others",
    symptom: null,
    drawn: { scattered: "default", ownCode: "never" },
    checks: { writeable: "excused", excusesSilence: true, excusesSlowRefill: true },
  },
  "bandwidth": {
    ...LINK,
    about: "a link carries only a given number of bytes a second",
    symptom: "queue",
    drawn: { scattered: "default", ownCode: "default" },
    checks: { writeable: "excused", excusesSilence: true, excusesSlowRefill: true },
  },
  "clog": {
    ...LINK,
    about: "a link holds all messages and delivers them at the end",
    symptom: "no-answer",
    drawn: { scattered: "default", ownCode: "default" },
    checks: { writeable: "excused", excusesSilence: true, excusesSlowRefill: true },
  },
  "partition": {
    ...LINK,
    about: "groups of nodes cannot reach each other",
    symptom: "cut",
    drawn: { scattered: "default", ownCode: "default" },
    checks: { writeable: "obstacle", excusesSilence: true, excusesSlowRefill: true },
  },
  "partition-oneway": {
    ...LINK,
    about: "some nodes cannot reach others, which can reach them",
    symptom: "cut",
    drawn: { scattered: "default", ownCode: "default" },
    checks: { writeable: "obstacle", excusesSilence: true, excusesSlowRefill: true },
  },
  "flapping": {
    ...LINK,
    about: "a link goes down and up again and again",
    symptom: null,
    drawn: { scattered: "default", ownCode: "default" },
    checks: { writeable: "excused", excusesSilence: true, excusesSlowRefill: true },
  },
} as const satisfies Record<LinkFault["kind"], FaultTraits & typeof LINK>;

/** Seeds draw kinds in the order of this table, so reordering it changes what they draw. */
export const FAULTS = {
  ...LINK_FAULTS,
  "crash": {
    about: "a process ends and is started again later",
    group: "outage",
    destroys: false,
    symptom: null,
    simulatorOnly: null,
    drawn: { scattered: "default", ownCode: "default" },
    checks: { writeable: "calm", excusesSilence: true, excusesSlowRefill: true },
  },
  "kill": {
    about: "power loss: writes in progress are lost or torn",
    group: "outage",
    destroys: false,
    symptom: null,
    simulatorOnly: null,
    drawn: { scattered: "default", ownCode: "default" },
    checks: { writeable: "calm", excusesSilence: true, excusesSlowRefill: true },
  },
  "restart": {
    about: "a process is stopped and started at once",
    group: "outage",
    destroys: false,
    symptom: null,
    simulatorOnly: null,
    drawn: { scattered: "default", ownCode: "default" },
    checks: { writeable: "calm", excusesSilence: true, excusesSlowRefill: true },
  },
  "pause": {
    about: "a process pauses for a while and then continues",
    group: "other",
    destroys: false,
    symptom: "no-answer",
    simulatorOnly: null,
    drawn: { scattered: "default", ownCode: "default" },
    checks: { writeable: "obstacle", excusesSilence: true, excusesSlowRefill: true },
  },
  "slow-node": {
    about: "a node needs longer for every event",
    group: "health",
    destroys: false,
    symptom: "queue",
    simulatorOnly: "a node has no setting that makes each of its steps take longer",
    drawn: { scattered: "default", ownCode: "default" },
    checks: { writeable: "excused", excusesSilence: true, excusesSlowRefill: true },
  },
  "wipe": {
    about: "a node comes back with an empty disk",
    group: "outage",
    destroys: true,
    symptom: null,
    simulatorOnly: null,
    drawn: { scattered: "churn", ownCode: "on-request" },
    checks: { writeable: "calm", excusesSilence: true, excusesSlowRefill: true },
  },
  "restore": {
    about: "a node comes back with an older copy of its disk",
    group: "outage",
    destroys: true,
    symptom: null,
    simulatorOnly: null,
    drawn: { scattered: "churn", ownCode: "never" },
    checks: { writeable: "excused", excusesSilence: true, excusesSlowRefill: true },
  },
  "revert": {
    about: "a node's machine goes back to a snapshot, with its memory",
    group: "other",
    destroys: true,
    symptom: null,
    simulatorOnly: "a process cannot be put back to an earlier state of its memory",
    drawn: { scattered: "churn", ownCode: "never" },
    checks: { writeable: "excused", excusesSilence: true, excusesSlowRefill: true },
  },
  "disk-slow": {
    about: "loads and stores take a multiple of their time",
    group: "health",
    destroys: false,
    symptom: null,
    simulatorOnly: null,
    drawn: { scattered: "default", ownCode: "default" },
    checks: { writeable: "calm", excusesSilence: false, excusesSlowRefill: true },
  },
  "disk-failing": {
    about: "loads, stores or both fail with a probability",
    group: "health",
    destroys: false,
    symptom: null,
    simulatorOnly: null,
    drawn: { scattered: "default", ownCode: "default" },
    checks: { writeable: "excused", excusesSilence: false, excusesSlowRefill: true },
  },
  "disk-full": {
    about: "stores fail, but loads work",
    group: "health",
    destroys: false,
    symptom: "no-room",
    simulatorOnly: null,
    drawn: { scattered: "default", ownCode: "default" },
    checks: { writeable: "obstacle", excusesSilence: false, excusesSlowRefill: true },
  },
  "disk-corrupt": {
    about: "records become unreadable",
    group: "other",
    destroys: true,
    symptom: null,
    simulatorOnly: "a node can make its disk slow, full or failing, but cannot damage a record",
    drawn: { scattered: "default", ownCode: "never" },
    checks: { writeable: "excused", excusesSilence: false, excusesSlowRefill: true },
  },
  "clock-skew": {
    about: "a node's clock is ahead or behind for a while",
    group: "clock",
    destroys: false,
    symptom: null,
    simulatorOnly: ONE_CLOCK,
    drawn: { scattered: "default", ownCode: "default" },
    checks: { writeable: "excused", excusesSilence: true, excusesSlowRefill: false },
  },
  "clock-jump": {
    about: "a node's clock is set forward or back",
    group: "clock",
    destroys: false,
    symptom: null,
    simulatorOnly: ONE_CLOCK,
    drawn: { scattered: "default", ownCode: "default" },
    checks: { writeable: "excused", excusesSilence: true, excusesSlowRefill: false },
  },
  "join": {
    ...MEMBERSHIP,
    about: "a spare node joins the cluster",
    destroys: false,
    simulatorOnly: null,
    drawn: { scattered: "churn", ownCode: "never" },
    checks: { writeable: "excused", excusesSilence: true, excusesSlowRefill: true },
  },
  "leave": {
    ...MEMBERSHIP,
    about: "a node hands its data over and leaves",
    destroys: false,
    simulatorOnly: null,
    drawn: { scattered: "churn", ownCode: "never" },
    checks: { writeable: "excused", excusesSilence: true, excusesSlowRefill: true },
  },
  "remove": {
    ...MEMBERSHIP,
    about: "a node dies for good and is removed",
    destroys: true,
    simulatorOnly: null,
    drawn: { scattered: "churn", ownCode: "never" },
    checks: { writeable: "excused", excusesSilence: true, excusesSlowRefill: true },
  },
  "replace": {
    ...MEMBERSHIP,
    about: "a node dies for good and a spare takes its place",
    destroys: true,
    simulatorOnly: null,
    drawn: { scattered: "churn", ownCode: "never" },
    checks: { writeable: "excused", excusesSilence: true, excusesSlowRefill: true },
  },
  "return": {
    ...MEMBERSHIP,
    about: "a removed node joins again, first with its old disk",
    destroys: false,
    simulatorOnly:
      "the disk of a removed node is not kept, and none is rebuilt from a member's view",
    drawn: { scattered: "churn", ownCode: "never" },
    checks: { writeable: "excused", excusesSilence: true, excusesSlowRefill: true },
  },
  "unmount": {
    about: "a node runs on an empty directory until its disk is back",
    group: "outage",
    destroys: true,
    symptom: null,
    simulatorOnly: null,
    drawn: { scattered: "on-request", ownCode: "never" },
    checks: { writeable: "excused", excusesSilence: true, excusesSlowRefill: true },
  },
  "key-limit": {
    about: "a node stores no further key",
    group: "health",
    destroys: false,
    symptom: "no-room",
    simulatorOnly: "the limit of keys is fixed when a node starts",
    drawn: { scattered: "on-request", ownCode: "default" },
    checks: { writeable: "excused", excusesSilence: false, excusesSlowRefill: true },
  },
  "accept-loss": {
    ...MEMBERSHIP,
    about: "an operator gives up the ranges that are lost or in doubt",
    destroys: false,
    simulatorOnly: null,
    drawn: { scattered: "on-request", ownCode: "never" },
    checks: { writeable: "excused", excusesSilence: false, excusesSlowRefill: true },
  },
  "hold": {
    about: "one message or disk access of a node is late",
    group: "other",
    destroys: false,
    symptom: null,
    simulatorOnly: "a node cannot hold back one chosen message or disk access",
    drawn: { scattered: "on-request", ownCode: "never" },
    checks: { writeable: "excused", excusesSilence: false, excusesSlowRefill: true },
  },
  "repair": {
    about: "an operator has a node compare its data with the other owners",
    group: "other",
    destroys: false,
    symptom: null,
    simulatorOnly: "only the simulator knows what the disks held when the repair began",
    drawn: { scattered: "on-request", ownCode: "never" },
    checks: { writeable: "excused", excusesSilence: false, excusesSlowRefill: true },
  },
} as const satisfies { [F in Fault as F["kind"]]: FaultTraits & Consistent<F> };

export const FAULT_KINDS = Object.keys(FAULTS) as FaultKind[];
export const LINK_KINDS = Object.keys(LINK_FAULTS) as LinkFault["kind"][];

/** The faults whose kinds have these traits in the table. */
export type FaultWith<Traits extends { [T in keyof FaultTraits]?: Partial<FaultTraits[T]> }> =
  Extract<
    Fault,
    { kind: { [K in FaultKind]: typeof FAULTS[K] extends Traits ? K : never }[FaultKind] }
  >;

/** Returns the kinds whose traits pass the test, in the order of the table. */
export function kindsWith(test: (traits: FaultTraits) => boolean): FaultKind[] {
  return FAULT_KINDS.filter((kind) => test(FAULTS[kind]));
}
