/**
 * The lessons and exercises that come with the program, in the order in which the pages list them.
 */
import { type Lesson, readLesson } from "../../islands/lesson/lesson.ts";
import damaged from "../../static/bugs/damaged.json" with { type: "json" };
import earlyYes from "../../static/bugs/early-yes.json" with { type: "json" };
import halfARecord from "../../static/bugs/half-a-record.json" with { type: "json" };
import lostHint from "../../static/bugs/lost-hint.json" with { type: "json" };
import noQuorum from "../../static/bugs/no-quorum.json" with { type: "json" };
import originalBug from "../../static/bugs/original-bug.json" with { type: "json" };
import reusedName from "../../static/bugs/reused-name.json" with { type: "json" };
import tombstones from "../../static/bugs/tombstones.json" with { type: "json" };
import vectorClockPerNode from "../../static/bugs/vector-clock-per-node.json" with { type: "json" };
import zombie from "../../static/bugs/zombie.json" with { type: "json" };
import alwaysWriteable from "../../static/lessons/always-writeable.json" with { type: "json" };
import cart from "../../static/lessons/cart.json" with { type: "json" };
import clocks from "../../static/lessons/clocks.json" with { type: "json" };
import equalPartitions from "../../static/lessons/equal-partitions.json" with { type: "json" };
import gossip from "../../static/lessons/gossip.json" with { type: "json" };
import hashing from "../../static/lessons/hashing.json" with { type: "json" };
import hints from "../../static/lessons/hints.json" with { type: "json" };
import join from "../../static/lessons/join.json" with { type: "json" };
import lastWriter from "../../static/lessons/last-writer.json" with { type: "json" };
import merkle from "../../static/lessons/merkle.json" with { type: "json" };
import overlap from "../../static/lessons/overlap.json" with { type: "json" };
import partition from "../../static/lessons/partition.json" with { type: "json" };
import preferenceList from "../../static/lessons/preference-list.json" with { type: "json" };
import ring from "../../static/lessons/ring.json" with { type: "json" };
import siblings from "../../static/lessons/siblings.json" with { type: "json" };
import sloppyQuorum from "../../static/lessons/sloppy-quorum.json" with { type: "json" };
import stale from "../../static/lessons/stale.json" with { type: "json" };
import vectorClocks from "../../static/lessons/vector-clocks.json" with { type: "json" };
import virtualNodes from "../../static/lessons/virtual-nodes.json" with { type: "json" };

export interface Chapter {
  /**
   * The chapter's title; null for the introductory lesson, which comes before the chapters on
   * protocols.
   */
  readonly title: string | null;
  /** The view of the front page that shows the chapter's protocol. */
  readonly view?: string;
  readonly lessons: readonly Lesson[];
}

/**
 * The chapters of the course: Dynamo's goal, and then its five protocols. Each lesson uses only
 * terms that it explains itself, or that an earlier lesson explained. `tools/record_previews.ts`
 * records each lesson's preview for the course map.
 */
export const CHAPTERS: readonly Chapter[] = [
  { title: null, files: [alwaysWriteable] },
  {
    title: "Consistent hashing",
    view: "hashing",
    files: [hashing, virtualNodes, equalPartitions, preferenceList],
  },
  {
    title: "Quorums and hints",
    view: "quorums",
    files: [ring, stale, overlap, hints, sloppyQuorum],
  },
  {
    title: "Vector clocks",
    view: "clocks",
    files: [siblings, vectorClocks, clocks, lastWriter, cart],
  },
  { title: "Anti-entropy", view: "anti-entropy", files: [partition, merkle] },
  { title: "Gossip", view: "gossip", files: [gossip, join] },
].map(({ files, ...chapter }) => ({ ...chapter, lessons: files.map(readLesson) }));

export const LESSONS: readonly Lesson[] = CHAPTERS.flatMap(({ lessons }) => lessons);

/**
 * The exercises that name their bug and play like lessons. They are also served directly below
 * `/learn`.
 */
export const WORKED_EXERCISES: readonly Lesson[] = [originalBug, tombstones].map(readLesson);

/** All exercises. Each shows nodes with a deliberate bug. */
export const EXERCISES: readonly Lesson[] = [
  ...WORKED_EXERCISES,
  ...[earlyYes, vectorClockPerNode, noQuorum, zombie, damaged, lostHint, halfARecord, reusedName]
    .map(readLesson),
];
