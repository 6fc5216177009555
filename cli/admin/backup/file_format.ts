/**
 * The file of an export, as docs/backup.md describes it: a head line, a line for each key, and a last
 * line with their count and the SHA-256 of all lines before it.
 */
import { createHash } from "node:crypto";
import { z } from "zod";
import { jsonLine } from "../../../lib/text/json_text.ts";
import { ClusterError } from "../../../cluster/client/cluster_error.ts";
import { valuesOf, VERSION_MODES } from "../../../lib/dynamo/versions/versions.ts";
import { plural } from "../../../lib/text/format.ts";
import { type KeyVersions, validateKeyVersions } from "../../../nodes/backup/messages.ts";
import { isObject } from "../../../nodes/codec/guards.ts";
import { RECORD_BYTES_MAX } from "../../../nodes/storage/storage.ts";

const FORMAT = "dynamo-export";
const VERSION = 1;
/**
 * An input whose head line has not ended within this many bytes is refused: it is no export, and
 * may be endless.
 */
const BYTES_TO_HEAD_MAX = 65_536;
const SKIPPED_LINES_MAX = 100_000;

/** The settings that an import compares between the exported cluster and the target cluster. */
export const SETTINGS = z.object({
  mode: z.enum(VERSION_MODES),
  siblingsMax: z.number(),
  siblingBytesMax: z.number(),
});
const HEAD = SETTINGS.extend({
  cluster: z.string(),
  clusterId: z.string().optional(),
  startedAt: z.string(),
  /** The cluster's reaping era when the export began. */
  reapingEra: z.number().optional(),
  /** The last restore from snapshots that the cluster had been through before the export. */
  restore: z.object({ name: z.string(), at: z.string() }).optional(),
  /** Set in the export of a single store: the id of its data directory, and its count of writes. */
  source: z.object({ dataId: z.string(), writes: z.number() }).optional(),
});
/** The fields of the end line that list what may be missing from the export. */
const GAPS = z.object({
  unreachable: z.array(z.string()),
  /** The ranges for which no owner with complete data was read. */
  missingRanges: z.array(z.object({
    start: z.string(),
    end: z.string(),
    share: z.number(),
    owners: z.array(z.string()).readonly(),
  })).optional(),
  damagedRecords: z.array(z.object({ position: z.string(), key: z.string().nullable() }))
    .optional(),
  /** The number of pages in a store's log that are so damaged that their keys are unknown. */
  lostPages: z.number().optional(),
  /**
   * Set if the export covers only one node's store. That node may have stopped long before the
   * export.
   */
  store: z.object({ node: z.string(), lastWriteAt: z.string() }).optional(),
});
const END = GAPS.extend({ keys: z.number(), sha256: z.string() });
/**
 * Matches the messages that `admin export` prints at its end. A remote shell may have appended them
 * to the exported data.
 */
const OWN_MESSAGE = /^(Exported [\d,]+ keys?\b|warning: |\{"keys":\d+,"unreachable":)/;

export type Head = z.infer<typeof HEAD>;
export type Gaps = z.infer<typeof GAPS>;
export type End = z.infer<typeof END>;

/**
 * Produces the text of an export piece by piece, and keeps the count and checksum for its end line.
 */
export class ExportText {
  keys = 0;
  /** How many of the keys have only tombstones. */
  deletedKeys = 0;
  private readonly hash = createHash("sha256");

  head(head: Head): string {
    return this.lines([{ format: FORMAT, version: VERSION, ...head }]);
  }

  records(records: readonly KeyVersions[]): string {
    this.keys += records.length;
    this.deletedKeys += records.filter(({ siblings }) => valuesOf(siblings).length === 0).length;
    return this.lines(records.map(({ key, siblings }) => ({ key, siblings })));
  }

  end(gaps: Gaps = { unreachable: [] }): string {
    const sha256 = this.hash.digest("hex");
    return `${jsonLine({ end: true, keys: this.keys, ...gaps, sha256 })}\n`;
  }

  private lines(objects: readonly object[]): string {
    const text = objects.map((each) => `${jsonLine(each)}\n`).join("");
    this.hash.update(text);
    return text;
  }
}

/**
 * Parses an export in one pass. Throws {@link ClusterError} if the input is no export, is damaged
 * or is cut short.
 */
export class ExportReader {
  /** The export's head line. Like `end`, it is null until that line has been read. */
  head: Head | null = null;
  end: End | null = null;
  private readonly hash = createHash("sha256");
  private lineNumber = 0;
  private keys = 0;
  /** The number of consecutive lines that were skipped, such as empty lines. */
  private skipped = 0;

  constructor(private readonly name: string) {}

  /** Yields the records of each chunk of input, each record with the length of its line. */
  async *records(
    chunks: AsyncIterable<Uint8Array>,
  ): AsyncGenerator<{ record: KeyVersions; length: number }[]> {
    // Without `ignoreBOM`, the decoder could strip a U+FEFF that is part of a key.
    const decoder = new TextDecoder("utf-8", { ignoreBOM: true });
    let rest = "";
    let bytes = 0;
    for await (const chunk of chunks) {
      if (this.lineNumber === 0 && rest === "") this.refuseOtherEncoding(chunk);
      const lines = decoder.decode(chunk, { stream: true }).split("\n");
      lines[0] = rest + lines[0];
      rest = lines.pop() as string;
      yield lines.flatMap((line) => this.read(line) ?? []);
      bytes += chunk.length;
      if (this.head === null && bytes > BYTES_TO_HEAD_MAX) this.readHead(undefined);
      if (rest.length > RECORD_BYTES_MAX) throw this.refusal("has a line that is too long");
    }
    // Text after the last newline is parsed only if it can be the end line, or lies outside the
    // records. Any other such text is a record that was cut off.
    if (this.head === null || this.end !== null || rest.endsWith('"}')) this.read(rest);
    if (this.head === null) throw this.refusal("is empty");
    if (this.end !== null) return;
    throw this.refusal(
      `is cut: it ends after ${plural(this.keys, "key")}, without count and checksum`,
    );
  }

  private refuseOtherEncoding([first, second]: Uint8Array): void {
    if (first === 0x1f && second === 0x8b) {
      throw this.refusal("is compressed: pipe it through gunzip into --in -");
    }
    // An SQLite file begins with "SQ".
    if (first === 0x53 && second === 0x51) {
      throw this.refusal("seems to be a node's store: make an export of it with --store");
    }
    if ((first === 0xff && second === 0xfe) || (first === 0xfe && second === 0xff)) {
      throw this.refusal("is UTF-16: convert it to UTF-8");
    }
  }

  /**
   * Parses one line, and returns its record if it has one. Byte order marks, carriage returns and
   * empty lines are ignored, as editors and Windows add them.
   */
  private read(text: string): { record: KeyVersions; length: number } | null {
    this.lineNumber++;
    const line = text.trim();
    const isSkipped = line === "" || (this.end !== null && OWN_MESSAGE.test(line));
    this.skipped = isSkipped ? this.skipped + 1 : 0;
    if (this.head !== null && this.skipped > SKIPPED_LINES_MAX) {
      throw this.damage("too many lines in a row are empty");
    }
    if (isSkipped) return null;
    const json = parsed(line);
    if (this.end !== null) throw this.damage("it follows the line with the checksum");
    if (this.head !== null && isObject(json) && json["end"] === true) return this.readEnd(json);
    this.hash.update(`${line}\n`);
    if (this.head === null) return this.readHead(json);
    const invalid = json === undefined ? "it is not JSON" : validateKeyVersions(json);
    if (invalid !== null) throw this.damage(invalid);
    this.keys++;
    return { record: json as KeyVersions, length: line.length };
  }

  private readHead(json: unknown): null {
    if (!isObject(json) || json["format"] !== FORMAT) {
      throw this.refusal(`is not an export: its first line lacks "format":"${FORMAT}"`);
    }
    if (json["version"] !== VERSION) {
      const version = JSON.stringify(json["version"]);
      throw this.refusal(`has format version ${version}, and this release reads ${VERSION}`);
    }
    this.head = this.checked(HEAD, json);
    return null;
  }

  private readEnd(json: unknown): null {
    const end = this.checked(END, json);
    if (end.keys !== this.keys) {
      throw this.refusal(
        `is damaged: it has ${plural(this.keys, "key")}, and its last line says ${end.keys}`,
      );
    }
    if (end.sha256 !== this.hash.digest("hex")) {
      throw this.refusal("is damaged: its lines do not match the checksum in the last line");
    }
    this.end = end;
    return null;
  }

  private checked<T>(schema: z.ZodType<T>, json: unknown): T {
    const { data, error } = schema.safeParse(json);
    if (data !== undefined) return data;
    throw this.damage(`'${error?.issues[0]?.path.join(".")}' is missing or wrong`);
  }

  private damage(why: string): ClusterError {
    return this.refusal(`is damaged in line ${this.lineNumber}: ${why}`);
  }

  private refusal(text: string): ClusterError {
    return new ClusterError("refused", `${this.name} ${text}`);
  }
}

function parsed(line: string): unknown {
  try {
    return JSON.parse(line);
  } catch {
    return undefined;
  }
}
