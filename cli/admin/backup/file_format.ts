/**
 * The file of an export, as docs/backup.md describes it: a head line, a line for each key, and a last
 * line with their count and the SHA-256 of all lines before it.
 */
import { createHash } from "node:crypto";
import { z } from "zod";
import { jsonLine } from "../../../lib/text/json_text.ts";
import { ClusterError } from "../../../cluster/client/cluster_error.ts";
import { VERSION_MODES } from "../../../lib/dynamo/versions/versions.ts";
import { plural } from "../../../lib/text/format.ts";
import { type KeyVersions, validateKeyVersions } from "../../../nodes/backup/messages.ts";
import { isObject } from "../../../nodes/codec/guards.ts";
import { RECORD_BYTES_MAX } from "../../../nodes/storage/storage.ts";

const FORMAT = "dynamo-export";
const VERSION = 1;
const HEAD_BYTES_MAX = 4_096;
/** An input whose head line has not ended within so many bytes is no export, and may never end. */
const BYTES_TO_HEAD_MAX = 65_536;
const SKIPPED_LINES_MAX = 100_000;

/** The settings of a cluster that an import compares. */
export const SETTINGS = z.object({
  mode: z.enum(VERSION_MODES),
  siblingsMax: z.number(),
  siblingBytesMax: z.number(),
});
const HEAD = SETTINGS.extend({
  cluster: z.string(),
  clusterId: z.string().optional(),
  startedAt: z.string(),
  /** The era of reaping when the export began. */
  reapingEra: z.number().optional(),
  /** The last restore that the exported data had been through. */
  restore: z.object({ name: z.string(), at: z.string() }).optional(),
  /** The store that was exported: its data id, and the number of its writes. */
  source: z.object({ dataId: z.string(), writes: z.number() }).optional(),
});
/** What an export lacks. */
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
  /** Pages of a store's log that are so damaged that their keys are not known. */
  lostPages: z.number().optional(),
  /** The export is of this node's store alone, which may have stopped long before. */
  store: z.object({ node: z.string(), lastWriteAt: z.string() }).optional(),
});
const END = GAPS.extend({ keys: z.number(), sha256: z.string() });
/** What an export prints when it is done. A remote shell may have put that into the same file. */
const OWN_MESSAGE = /^(Exported [\d,]+ keys?\b|warning: |\{"keys":\d+,"unreachable":)/;

export type Head = z.infer<typeof HEAD>;
export type Gaps = z.infer<typeof GAPS>;
export type End = z.infer<typeof END>;

/** Makes the text of a file, part by part. */
export class ExportText {
  keys = 0;
  private readonly hash = createHash("sha256");

  head(head: Head): string {
    return this.lines([{ format: FORMAT, version: VERSION, ...head }]);
  }

  records(records: readonly KeyVersions[]): string {
    this.keys += records.length;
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

/** The head of the export at `path`; undefined if there is none. */
export async function headAt(path: string): Promise<Head | undefined> {
  try {
    // Reading a pipe or a device would take data away, or never end.
    if (!(await Deno.stat(path)).isFile) return undefined;
    using file = await Deno.open(path);
    const start = new Uint8Array(HEAD_BYTES_MAX);
    await file.read(start);
    const [line = ""] = new TextDecoder("utf-8", { ignoreBOM: true }).decode(start).split("\n");
    return HEAD.parse(JSON.parse(line.trim()));
  } catch {
    return undefined;
  }
}

/** Reads a file once. Throws {@link ClusterError} where it is not a whole export. */
export class ExportReader {
  /** Null until the line has been read. */
  head: Head | null = null;
  end: End | null = null;
  private readonly hash = createHash("sha256");
  private lineNumber = 0;
  private keys = 0;
  /** The lines in a row that did not count. */
  private skipped = 0;

  constructor(private readonly name: string) {}

  /** The records in groups, each with the length of its lines. */
  async *records(
    chunks: AsyncIterable<Uint8Array>,
  ): AsyncGenerator<{ record: KeyVersions; length: number }[]> {
    // Without `ignoreBOM` a key could lose a U+FEFF.
    const decoder = new TextDecoder("utf-8", { ignoreBOM: true });
    let [rest, bytes] = ["", 0];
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
    // A last line without a line end is whole if it is the end line.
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

  /** Editors and Windows add a byte order mark, carriage returns and empty lines. They do not count. */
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
