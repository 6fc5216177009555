/**
 * Why did that happen? An explanation has two parts. The facts come from the records of the requests
 * concerned. A cause or a remedy is named only after a run with that change has confirmed it.
 */
import { listed } from "../../text/format.ts";
import { Causality, hadSeen } from "../checkers/causality.ts";
import { staleReads } from "../checkers/quorum_reads.ts";
import { type Operation, precedes } from "../workload/history.ts";
import { type Anomaly, counterpartOf, Experiments, firstHalfOf, type Guess } from "./cause.ts";
import { faultClause, faultReasons } from "./cause_words.ts";
import { AFTERMATH_US, type Mark } from "./marks.ts";
import {
  largerReads,
  longerTimeout,
  readingFirst,
  type Remedy,
  saferSettings,
  withStrictQuorums,
} from "./remedies.ts";
import { RequestWords, type Sentence } from "./request_words.ts";
import type { Timeline } from "./timeline.ts";

export interface Explanation {
  /** The answer in one sentence, or the admission that no cause was found. */
  readonly cause: string;
  /** The evidence. */
  readonly sentences: readonly Sentence[];
  /** The requests that it speaks of, the earliest first. */
  readonly operations: readonly number[];
  /** A scenario that was run, and in which it did not happen; null if none was found. */
  readonly remedy: Remedy | null;
}

type Finding = Omit<Explanation, "operations">;

/** The words before and after the "because" clause of an answer. */
interface Effect {
  readonly what: string;
  readonly sequel?: string;
}

export class Why {
  private readonly words: RequestWords;

  /** `clients` names the first clients of the finished run. */
  constructor(private readonly timeline: Timeline, clients: readonly string[] = []) {
    this.words = new RequestWords(timeline, clients);
  }

  /** Null for a mark that explains itself. */
  explain(mark: Mark): Explanation | null {
    const [first, ...others] = mark.operations.map((id) => this.operation(id));
    if (mark.kind === "suspicion") return this.suspected(mark);
    if (first === undefined) return null;
    switch (mark.kind) {
      case "stale":
        return this.stale(first, others.at(-1) as Operation);
      case "siblings":
        return this.siblings(first, others);
      case "refused":
        return this.refused(first);
      default:
        return this.lost(mark, first);
    }
  }

  /** How a request was served, and what took the time. */
  served(id: number): Explanation {
    const { words } = this;
    const operation = this.operation(id);
    const sentences = [
      ...words.failedRead(operation),
      ...words.told(operation),
      ...words.timing(operation),
    ];
    return { cause: words.success(operation), sentences, operations: [id], remedy: null };
  }

  private stale(read: Operation, write: Operation): Explanation {
    const { timeline, words } = this;
    const { n } = timeline.scenario.config;
    const sum = read.options.r + write.options.w;
    const shared = read.acks.filter((node) => write.acks.includes(node));
    const experiments = new Experiments(timeline, {
      ...this.around(write, read),
      canTell: (other) => this.haveEnded([write, read], other),
      isGone: (other) => this.areServed([write, read], other) && !this.isStale(read, other),
    });
    const reads = largerReads(timeline, read);
    const guesses = shared.length > 0
      ? [...saferSettings(timeline), "faults", ...reads] as const
      : sum > n
      ? ["faults", ...reads] as const
      : [...reads, "faults"] as const;
    const overlap = shared.length > 0
      ? `Both quorums have ${listed(shared)}.`
      : `No node is in both quorums; R + W = ${sum}, and N = ${n}.`;
    const strict = sum > n && shared.length === 0 ? this.strictly(experiments, write, read) : [];
    const found = this.cause(experiments, guesses, {
      what: `${words.label(read)} missed ${words.label(write)}`,
      sequel: shared.length === 0 ? ", so the two quorums shared no node" : "",
    });
    const facts = [...words.told(write), ...words.told(read), { text: overlap, at: read.endedAt }];
    return {
      ...found,
      sentences: [...facts, ...strict, ...found.sentences],
      operations: [write.id, read.id],
    };
  }

  /** What becomes of a stale read where stand-ins do not count. */
  private strictly(experiments: Experiments, write: Operation, read: Operation): Sentence[] {
    if (!write.options.sloppy && !read.options.sloppy) return [];
    const other = experiments.run(withStrictQuorums(this.timeline.scenario));
    if (other === null || this.isStale(read, other)) return [];
    const outcome = !this.areServed([write], other)
      ? "the write is not acknowledged"
      : this.areServed([read], other)
      ? "the read is not stale"
      : "the read is refused";
    return [{
      text: `In a run with strict quorums, without stand-ins, ${outcome}.`,
      at: read.endedAt,
    }];
  }

  private siblings(read: Operation, returned: readonly Operation[]): Explanation {
    const { timeline, words } = this;
    const pair = returned.toSorted((a, b) => a.id - b.id).slice(0, 2) as [Operation, Operation];
    const [earlier, later] = pair;
    const source = later.contextFrom === 0 ? null : this.operation(later.contextFrom);
    const knew = hadSeen(timeline.finished.driver.history, later.id, earlier.id)
      ? "had"
      : "had not";
    const facts: Sentence[] = [
      { text: `${words.label(read)} returned ${words.values(read.returned)}.`, at: read.endedAt },
      ...words.told(earlier),
      ...source?.kind === "get" ? words.told(source) : [],
      ...words.failedRead(later),
      {
        text: `${words.label(later)} ${knew} seen ${words.values([earlier.id])}.`,
        at: later.startedAt,
      },
    ];
    const experiments = new Experiments(timeline, {
      ...this.around(earlier, ...source === null ? [] : [source], later),
      canTell: (other) => knew === "had not" && this.haveEnded(pair, other),
      isGone: (other) => {
        const [one, two] = pair.map((write) => counterpartOf(write, timeline, other)?.id ?? 0);
        const { history } = other;
        // An unacknowledged write may leave no sibling either, but that is no remedy.
        return this.areServed(pair.filter(({ outcome }) => outcome === "ok"), other) &&
          one !== undefined && two !== undefined && one > 0 && two > 0 &&
          (knew === "had"
            ? !this.isMarked("siblings", read, other)
            : hadSeen(history, Math.max(one, two), Math.min(one, two)));
      },
    });
    const waiting = readingFirst(timeline, pair, words.writer(later));
    // Writers that overlap in time, or do not read, need no fault to miss each other.
    const isRace = later.act !== "update" ||
      !precedes(earlier, firstHalfOf(later, timeline));
    const guesses = knew === "had"
      ? saferSettings(timeline)
      : isRace
      ? [...waiting, "faults"] as const
      : ["faults", ...waiting] as const;
    const verb = knew === "had" ? "replace" : "see";
    const { cause, sentences, remedy } = this.cause(experiments, guesses, {
      what: `${words.label(later)} did not ${verb} ${words.label(earlier)}`,
      sequel: ", so both versions are kept",
    });
    return {
      cause,
      sentences: [...facts, ...sentences],
      operations: [earlier.id, later.id],
      remedy,
    };
  }

  private refused(operation: Operation): Explanation {
    const { timeline, words } = this;
    const experiments = new Experiments(timeline, {
      ...this.around(operation),
      canTell: (other) => Number.isFinite(counterpartOf(operation, timeline, other)?.endedAt),
      isGone: (other) => this.areServed([operation], other),
    });
    const guesses = ["faults", ...longerTimeout(timeline, operation)] as const;
    const what = `${words.label(operation)} failed`;
    const { cause, sentences, remedy } = this.cause(experiments, guesses, { what });
    const facts = [...words.told(operation), ...words.failure(operation)];
    return { cause, sentences: [...facts, ...sentences], operations: [operation.id], remedy };
  }

  /** An acknowledged write is gone, or a deleted one is back. */
  private lost({ kind, at }: Mark, write: Operation): Explanation {
    const { timeline, words } = this;
    const { simulation, driver: { record } } = timeline.finished;
    const holders = simulation.machines
      .filter(({ index }) => (record.committedAt(write.id, index) ?? Infinity) <= at)
      .map(({ id }) => id);
    const experiments = new Experiments(timeline, {
      from: write.startedAt,
      to: timeline.endAt,
      nodes: [...this.around(write).nodes, ...holders],
      isGone: (other) =>
        (write.outcome !== "ok" || this.areServed([write], other)) &&
        !this.isMarked(kind, write, other),
    });
    const guesses = [...saferSettings(timeline), "faults"] as const;
    const what = `${words.label(write)} ${kind === "returned" ? "came back" : "is lost"}`;
    const { cause, sentences, remedy } = this.cause(experiments, guesses, { what });
    const text = kind === "returned"
      ? "It was deleted, and came back."
      : `It was stored by ${listed(holders) || "no node"}, and is gone in the end.`;
    const facts = [...words.told(write), { text, at }];
    return { cause, sentences: [...facts, ...sentences], operations: [write.id], remedy };
  }

  private suspected({ at, text }: Mark): Explanation {
    const { timeline } = this;
    // In another run the same suspicion may come a little later.
    const countIn = ({ marks }: Timeline) =>
      marks.filter((mark) => mark.text === text && mark.at <= at + AFTERMATH_US).length;
    const experiments = new Experiments(timeline, {
      from: at,
      to: at,
      nodes: text.split(" "),
      isGone: (other) => countIn(other) < countIn(timeline),
    });
    return { ...this.cause(experiments, ["faults"], { what: text }), operations: [] };
  }

  /** Tries the guesses, and puts what a run confirms into words. */
  private cause(experiments: Experiments, guesses: readonly Guess[], effect: Effect): Finding {
    const found = experiments.causeAmong(guesses);
    if (found === null) {
      const reason = experiments.isTooLong
        ? "this run is too long to repeat with changes"
        : "none of the changes that were tried put this right";
      return { cause: `No cause was found: ${reason}.`, sentences: [], remedy: null };
    }
    const { changes, faults, scenario } = found;
    const reasons = [
      ...faultReasons(faults, experiments.faultsMeanwhile),
      ...changes.flatMap((change) => change.reasons),
    ];
    const [lead, without] = faults.length === 1
      ? ["A cause", "without this fault"]
      : ["One of the causes", `without these ${faults.length} faults`];
    const texts = [...faults.length === 0 ? [] : [without], ...changes.map(({ text }) => text)];
    return {
      cause: `${effect.what} because ${listed(reasons)}${effect.sequel ?? ""}.`,
      sentences: faults.map((fault) => ({
        text: `${lead}: ${faultClause(fault)}.`,
        at: fault.atMs * 1_000,
      })),
      remedy: { text: texts.join(", "), scenario },
    };
  }

  /** The time and the nodes of these requests: the key's owners, and all that were asked. */
  private around(...operations: readonly Operation[]): Omit<Anomaly, "isGone"> {
    const { timeline } = this;
    const nodes = operations.flatMap(({ id, kind, key, node, startedAt }) => [
      node,
      // A listing walks the ring, so it may need any node.
      ...kind === "list"
        ? timeline.finished.simulation.machines.map((machine) => machine.id)
        : timeline.ringAt(startedAt).primariesOfKey(key),
      ...timeline.requests.of(id)?.replicas.map((replica) => replica.node) ?? [],
    ]);
    return {
      from: Math.min(...operations.map(({ startedAt }) => startedAt)),
      to: Math.max(...operations.map(({ endedAt }) => endedAt)),
      nodes,
    };
  }

  private areServed(operations: readonly Operation[], other: Timeline): boolean {
    return operations.every((each) => counterpartOf(each, this.timeline, other)?.outcome === "ok");
  }

  /** Whether the requests have ended in the other run, and so have all that may bear on them. */
  private haveEnded(operations: readonly Operation[], other: Timeline): boolean {
    return operations.every((operation) => {
      const same = counterpartOf(operation, this.timeline, other);
      return same !== undefined &&
        other.operations.every((each) =>
          each.key !== same.key || precedes(same, each) || Number.isFinite(each.endedAt)
        );
    });
  }

  /** It asks the checker, because a run has no marks until its end. */
  private isStale(read: Operation, other: Timeline): boolean {
    const id = counterpartOf(read, this.timeline, other)?.id;
    const causality = new Causality(other.history);
    return staleReads({ history: other.history, writes: causality.byKey, causality })
      .some(({ operations }) => operations?.[0] === id);
  }

  /** Whether the other run has a mark of that kind for the same operation. */
  private isMarked(kind: Mark["kind"], operation: Operation, other: Timeline): boolean {
    const id = counterpartOf(operation, this.timeline, other)?.id;
    return other.marks.some((mark) => mark.kind === kind && mark.operations[0] === id);
  }

  private operation(id: number): Operation {
    return this.timeline.finished.driver.history.get(id);
  }
}
