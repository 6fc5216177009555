/**
 * Reads this node's keys for one slice of a listing, which is a span within one range. The answer
 * may end early. Up to its end, it implies that every matching key it leaves out is absent on this
 * node. So a node refuses if it cannot be sure of that, as when its disk is not trusted, or it is
 * asked as an owner of a range that it has given up.
 */
import type { NodeContext } from "../node_context.ts";
import { md5Of, type Position } from "../ring/position.ts";
import { earlierEnd, positionBetween, restOfRange, type Span } from "../ring/span.ts";
import type { ErrorReply } from "../types/client_messages.ts";
import { type DynamoError, refusal } from "../types/errors.ts";
import type { Event } from "../types/events.ts";
import type { Micros } from "../types/ids.ts";
import type { KeyVersions, SliceReply, SliceRequest } from "../types/listing.ts";
import type { KeyPlace } from "../types/records.ts";
import type { Version } from "../versions/versions.ts";

/** A slice is read in steps of at most this many records, so other requests can run in between. */
const STEP_RECORDS = 32;
/**
 * A replica stops reading a slice once it has at least this many keys, because gets have to wait
 * while the coordinator merges the answers.
 */
const SLICE_KEYS = 96;
const SCANS_MAX = 64;

type Scanned = Event & { kind: "scanned" };
/** Who gets the keys that a scan finds: a peer's request, or a listing run by this node. */
export type Asker = { readonly request: number } | { readonly conversation: number };

interface Scan {
  readonly asker: Asker;
  readonly request: SliceRequest;
  /** The range's bounds, owners and epoch when the scan began. A change restarts the scan. */
  readonly register: string;
  readonly end: Span["end"];
  readonly startedAt: Micros;
  readonly entries: KeyVersions[];
  examined: number;
  after: KeyPlace | null;
}

interface Answers {
  answer(asker: Asker, reply: SliceReply | ErrorReply): void;
}

export class SliceScans {
  /** The open scans of slices, by the id of the disk access that each scan waits for. */
  private readonly scans = new Map<number, Scan>();

  constructor(
    private readonly node: NodeContext,
    private readonly answers: Answers,
  ) {}

  /** Begins to scan a slice, and answers later. Returns an error if the scan cannot begin. */
  start(asker: Asker, request: SliceRequest): DynamoError | null {
    const error = this.scans.size < SCANS_MAX
      ? this.whyRefused(request)
      : refusal("overloaded", `it reads for ${SCANS_MAX} listings already`);
    if (error === null) this.begin(asker, request);
    return error;
  }

  private whyRefused({ start, owners }: SliceRequest): DynamoError | null {
    const { ring, self, membership, ownership, recovery, removal } = this.node;
    const range = ring.rangeAt(start);
    const isOwner = ring.primaries(range).includes(self);
    const isUntrusted = !recovery.knowsItsRanges || !ownership.isRangeTrusted(range);
    if (this.node.out.guard("listed-disk-untrusted", isUntrusted)) {
      return refusal("recovering", "its disk is not known to be complete yet");
    }
    const isGivenUp = owners.includes(self) && (!isOwner || membership.isFenced(range));
    if (this.node.out.guard("listed-at-non-owner", isGivenUp)) {
      const registers = ownership.registersAt(start);
      return { ...refusal("wrong-owner", "it hands the range over to another owner"), registers };
    }
    if (isOwner && recovery.holdings.wasNeverComplete(ring.range(range).start)) {
      return refusal("range-lost", "no owner has a disk that was ever complete");
    }
    return removal.whyRefused(null);
  }

  private begin(asker: Asker, request: SliceRequest): void {
    const { ring, ownership, out } = this.node;
    this.step({
      asker,
      request,
      register: ownership.registerNameAt(request.start),
      // Stop at the range's end in this node's ring: the asker may not know that a range was split.
      end: earlierEnd(request.end, restOfRange(ring, request.start).end),
      startedAt: out.now,
      entries: [],
      examined: 0,
      after: null,
    });
  }

  private get stepRecords(): number {
    return Math.min(STEP_RECORDS, this.node.knobs.pageKeys);
  }

  private step(scan: Scan): void {
    const span = { from: scan.request.start, ...scan.end !== null && { to: scan.end } };
    this.scans.set(this.node.out.scan("listing", span, scan.after, this.stepRecords), scan);
  }

  onScanned(page: Scanned): void {
    const scan = this.take(page.id);
    const { asker, request } = scan;
    const error = this.whyRefused(request);
    if (error !== null) return this.refuse(scan, error);
    // If the range's owners, bounds or epoch have changed, the scan begins again. This node may
    // have given up part or all of the range meanwhile, and dropped those records.
    if (scan.register !== this.node.ownership.registerNameAt(request.start)) {
      return this.begin(asker, request);
    }
    scan.examined += page.records.length;
    for (const { key, siblings } of page.records) {
      if (key.startsWith(request.prefix)) scan.entries.push([key, siblings.map(withoutValue)]);
    }
    const damage = this.firstDamageIn(page, request.prefix);
    if (damage?.position === request.start) {
      return this.refuse(scan, refusal("record-damaged", damage.why));
    }
    // End the answer at the damaged record, so that this replica still counts for earlier keys.
    if (damage !== undefined) return this.finish(scan, page, damage.position);
    if (page.next === null) return this.finish(scan, page, scan.end);
    const end = this.hasReadEnough(scan, page) ? endBefore(page.next, page, scan.after) : null;
    if (end !== null) return this.finish(scan, page, end);
    scan.after = page.next;
    this.step(scan);
  }

  onScanFailed(id: number, reason: string): void {
    this.refuse(this.take(id), refusal("storage-failed", `its disk failed (${reason})`));
  }

  private take(id: number): Scan {
    const scan = this.scans.get(id) as Scan;
    this.scans.delete(id);
    return scan;
  }

  /**
   * True if the scan should stop early, having reached its limit of keys, records, bytes or time.
   * If a step returns fewer records than requested, the disk may have hit its limit of bytes.
   */
  private hasReadEnough(scan: Scan, { records }: Scanned): boolean {
    const { knobs, calls, config, out } = this.node;
    return scan.entries.length >= Math.min(SLICE_KEYS, scan.request.limit + 1) ||
      scan.examined >= knobs.pageKeys ||
      records.length < this.stepRecords || out.now - scan.startedAt > calls.patienceUs(config) / 4;
  }

  /** Finds a scan step's first damaged or lost record whose key has the prefix or is unknown. */
  private firstDamageIn(
    { records, damaged = [], keyless = [] }: Scanned,
    prefix: string,
  ): { readonly position: Position; readonly why: string } | undefined {
    const givenUp = records.filter(({ isLost }) => isLost).map(({ key }) => key);
    const named = [...damaged, ...givenUp].filter((key) => key.startsWith(prefix)).map((key) => ({
      position: md5Of(key),
      why: `its record of '${key}' is damaged, and a get of that key repairs it or says what to do`,
    }));
    const why = "a record is damaged so that its key is unknown (see `admin status`)";
    return [...named, ...keyless.map((position) => ({ position, why }))]
      .sort((a, b) => a.position < b.position ? -1 : 1)[0];
  }

  private finish(
    { asker, request, entries, examined }: Scan,
    { full }: Scanned,
    end: Span["end"],
  ): void {
    const { membership, peers, recovery } = this.node;
    this.answers.answer(asker, {
      status: "slice",
      entries,
      end,
      examined,
      removed: request.owners.filter((owner) => membership.isGone(owner)),
      // A full disk matters only if there are peers, which may hold keys that this node refused.
      isFull: full === true && peers.length > 0,
      isInDoubt: recovery.doubts.overlaps({ start: request.start, end }),
    });
  }

  private refuse({ asker }: Scan, error: DynamoError): void {
    this.answers.answer(asker, { status: "error", error });
  }
}

/**
 * Returns a position at which a slice can end after reading up to the record `last`. The position
 * excludes `last`, because an unread key with the same MD5 may follow. Returns null if there is no
 * previous record, or if the previous record has the same position as `last`.
 */
function endBefore(last: KeyPlace, { records }: Scanned, after: KeyPlace | null): Position | null {
  const previous = records.at(-2);
  const lower = previous === undefined ? after?.position : md5Of(previous.key);
  return lower === undefined || lower === last.position
    ? null
    : positionBetween(lower, last.position);
}

/** Returns the version with an empty value. A listing only has to tell values from tombstones. */
function withoutValue(version: Version): Version {
  return { ...version, value: version.value === null ? null : "", contentType: "-" };
}
