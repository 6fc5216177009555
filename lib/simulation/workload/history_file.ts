/**
 * The clients' history as JSON lines, for checkers that others wrote. The names of the fields are
 * Jepsen's, whose histories many tools read. docs/history.md describes the format.
 */
import { textIn } from "../../text/bytes.ts";
import type { History, HistoryListener, Operation } from "./history.ts";

type OperationKind = "read" | "write" | "delete";

interface Invocation {
  readonly type: "invoke";
  readonly f: OperationKind;
  readonly key: string;
  /** The value that is written; null for reads and deletes. */
  readonly value: string | null;
  /**
   * The number of the client that sends the operation; null for the final reads that the test
   * itself makes.
   */
  readonly client: number | null;
  /** The node to which the client first sends the operation. */
  readonly node?: string;
  /**
   * The `index` of the completion whose context this operation sends; null if it sends no context.
   */
  readonly context: number | null;
  readonly options?: Operation["options"];
}

interface Completion {
  /**
   * The operation's outcome. `info` means that it is unknown whether the operation took effect, or
   * ever will.
   */
  readonly type: "ok" | "fail" | "info";
  /** For a successful read, the values of all siblings, in no particular order. Otherwise null. */
  readonly values: readonly string[] | null;
  readonly error?: string;
  readonly coordinator?: string;
  /** The nodes that stored the write, or whose answers the read has counted. */
  readonly acks?: readonly string[];
}

/** One line of a history file. `time` is in ns since the start of the run, as in Jepsen. */
export type HistoryEntry =
  & { readonly index: number; readonly time: number; readonly process: number }
  & (
    | Invocation
    | (Omit<Completion, "values"> & {
      readonly f: OperationKind;
      readonly key: string;
      readonly value: string | readonly string[] | null;
    })
  );

/** An operation that was invoked and is not complete. */
interface OpenOperation {
  readonly process: number;
  readonly invocation: Omit<Invocation, "type">;
}

const NS_PER_US = 1_000;

/**
 * Writes one line when an operation begins, and one when it ends, in the order of the calls. It
 * keeps no operations, so a run can be as long as the disk allows.
 */
export class HistoryWriter {
  private lines = 0;
  private processes = 0;
  /**
   * For each client that has no open operation, the Jepsen process number that its next operation
   * will use.
   */
  private readonly idle = new Map<number | null, number>();

  constructor(private readonly write: (entry: HistoryEntry) => void) {}

  /**
   * Writes the line for the start of an operation. `atUs` is the time in µs since the start of the
   * run.
   */
  invoke(atUs: number, invocation: Omit<Invocation, "type">): OpenOperation {
    const { client } = invocation;
    const process = this.idle.get(client) ?? this.processes++;
    this.idle.delete(client);
    this.write({ ...this.head(atUs, process), type: "invoke", ...invocation });
    return { process, invocation };
  }

  /**
   * Writes the line for the end of an operation. Returns that line's index, for the `context` of
   * later operations.
   */
  complete(atUs: number, { process, invocation }: OpenOperation, completion: Completion): number {
    const { f, key, value, client } = invocation;
    const { type, values, ...more } = completion;
    // An operation of unknown outcome may take effect at any later time, as if its process were
    // still busy with it. So Jepsen's tools expect that its process number is never used again.
    if (type !== "info") this.idle.set(client, process);
    const head = this.head(atUs, process);
    this.write({ ...head, type, f, key, value: f === "read" ? values : value, ...more });
    return head.index;
  }

  private head(atUs: number, process: number) {
    return { index: this.lines++, time: Math.round(atUs * NS_PER_US), process };
  }
}

/** Writes the history of a scenario while it grows, in virtual or in real time. */
export class HistoryExport implements HistoryListener {
  private readonly writer: HistoryWriter;
  private readonly open = new Map<number, OpenOperation>();
  /** For each successful operation, by its id, the index of the line of its completion. */
  private readonly completions = new Map<number, number>();

  constructor(write: (entry: HistoryEntry) => void) {
    this.writer = new HistoryWriter(write);
  }

  began(operation: Operation): void {
    const { id, kind, key, value, client, healing, node, contextFrom, options } = operation;
    // Listings are left out, because the tools that read this format check single keys.
    if (kind === "list") return;
    const open = this.writer.invoke(operation.startedAt, {
      f: NAMES[kind],
      key,
      value: value === null ? null : textOf(value),
      client: healing ? null : client,
      node,
      context: this.completions.get(contextFrom) ?? null,
      options,
    });
    this.open.set(id, open);
  }

  ended(operation: Operation, history: History): void {
    const { id, kind, outcome, returned, foreign, coordinator, acks, reason } = operation;
    const open = this.open.get(id);
    if (open === undefined) return;
    this.open.delete(id);
    const isOk = outcome === "ok";
    const written = returned.map((write) => textOf(history.get(write).value ?? ""));
    const failure = outcome === "failed" ? "fail" : "info";
    const index = this.writer.complete(operation.endedAt, open, {
      type: isOk ? "ok" : failure,
      values: isOk && kind === "get" ? [...written, ...foreign] : null,
      ...(reason === null ? {} : { error: reason }),
      ...(coordinator === null ? {} : { coordinator }),
      ...(isOk ? { acks } : {}),
    });
    if (isOk) this.completions.set(id, index);
  }
}

/**
 * Decodes a value from base64 to text. A value that is not valid UTF-8 gets one character for each
 * byte. No two puts get the same text, because each value begins with the id of its put.
 */
function textOf(base64: string): string {
  const characters = atob(base64);
  const isAscii = !/[\x80-\xff]/.test(characters);
  if (isAscii) return characters;
  return textIn(Uint8Array.fromBase64(base64)) ?? characters;
}

const NAMES = { get: "read", put: "write", delete: "delete" } as const;
