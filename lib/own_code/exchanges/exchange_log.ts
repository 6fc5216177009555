/**
 * Records the HTTP *exchanges* with the user's own servers, each a request and its answer, and the
 * errors that their code reports. The exchanges are read from the bytes of each connection, so it
 * does not matter which framework or client made them.
 */
import type { LiveRun } from "../live_run.ts";

interface ServerEnd {
  /** The server's process, or undefined if it runs in the user's function. */
  readonly servingProcess: string | undefined;
  /** The server's address, such as "localhost:3000". */
  readonly address: string;
}

/** Who closes a connection: the caller, a server that goes on serving, or a server's crash or stop. */
export type Closer = "caller" | "server" | "shutdown";

export interface Exchange extends ServerEnd {
  readonly callingProcess: string | undefined;
  readonly atUs: number;
  readonly method: string;
  /** The path and the query. */
  readonly target: string;
  /** The beginning of the request as it was sent, with its head. Each character is one byte. */
  request: string;
  /** The beginning of the answer, likewise. */
  answer: string;
  /** The answer's status, or null if the server has not answered. */
  status: number | null;
  answeredAtUs: number;
  /** The bytes of the answer that the server has written and the caller has not received. */
  bytesUnreceived: number;
  /** True once the caller has received a part of the answer. */
  hasArrived?: boolean;
  /** When the connection was closed amid the answer, and by whom, if it was. */
  cut?: { readonly atUs: number; readonly by: Closer };
}

interface ReportedError {
  readonly atUs: number;
  readonly process: string | undefined;
  /** The error's name and the first line of its message. */
  readonly text: string;
}

/** The most bytes that are kept of a request or an answer: a usual head, and some body. */
export const KEPT_MAX = 2_048;
export const SERVER_ERROR = 500;
/** After this status, the connection carries another protocol, whose bytes are no answer. */
const SWITCHING = 101;

const REQUEST_LINE = /^([A-Z-]+) (\S+) HTTP\/1\.[01]\r\n/;
const STATUS_LINE = /^HTTP\/1\.[01] (\d{3})/;
/** Matches the answers that only announce a later one, such as "100 Continue". */
const INTERIM = /^(HTTP\/1\.1 10[^1][^]*?\r\n\r\n)+/;

/** Returns the name of a process's server, such as "process shop at localhost:3000". */
export function serverName(process: string, place: string): string {
  return `process ${process} at ${place}`;
}

export class ExchangeLog {
  readonly exchanges: Exchange[] = [];
  readonly errors: ReportedError[] = [];

  constructor(private readonly live: LiveRun) {}

  get nowUs(): number {
    return this.live.world.now;
  }

  watch(server: ServerEnd): ConnectionLog {
    return new ConnectionLog(this, server);
  }

  /** Records an error, unless it was just recorded: one error is often both thrown and logged. */
  addError(process: string | undefined, text: string): void {
    const last = this.errors.at(-1);
    if (last?.atUs === this.nowUs && last.process === process && last.text === text) return;
    this.errors.push({ atUs: this.nowUs, process, text });
  }
}

/** Follows one connection. Each `text` is the beginning of what one end has written in one go. */
class ConnectionLog {
  private readonly unanswered: Exchange[] = [];
  private asking: Exchange | undefined;
  private answering: Exchange | undefined;

  constructor(private readonly log: ExchangeLog, private readonly server: ServerEnd) {}

  onRequestSent(callingProcess: string | undefined, text: string): void {
    const [, method, target] = REQUEST_LINE.exec(text) ?? [];
    if (method !== undefined && target !== undefined) {
      const open = { request: "", answer: "", status: null, answeredAtUs: 0, bytesUnreceived: 0 };
      this.asking = {
        ...this.server,
        callingProcess,
        atUs: this.log.nowUs,
        method,
        target,
        ...open,
      };
      this.unanswered.push(this.asking);
      this.log.exchanges.push(this.asking);
    }
    if (this.asking && this.asking.request.length < KEPT_MAX) this.asking.request += text;
  }

  /** Returns the status if the text begins an answer, and otherwise null. */
  onAnswerWritten(written: string, bytes: number): number | null {
    const text = written.replace(INTERIM, "");
    const status = Number(STATUS_LINE.exec(text)?.[1]) || null;
    if (status !== null) {
      this.answering = this.unanswered.shift();
      if (this.answering) Object.assign(this.answering, { status, answeredAtUs: this.log.nowUs });
    }
    if (this.answering === undefined) return status;
    if (this.answering.answer.length < KEPT_MAX) this.answering.answer += text;
    const isAnswer = status !== null || this.answering.status !== SWITCHING;
    if (isAnswer) this.answering.bytesUnreceived += bytes;
    return status;
  }

  /** Both ends close, and the first counts. */
  onClosedAmidAnswer(by: Closer): void {
    if (this.answering) this.answering.cut ??= { atUs: this.log.nowUs, by };
  }

  onAnswerReceived(bytes: number): void {
    if (this.answering === undefined) return;
    this.answering.bytesUnreceived -= bytes;
    this.answering.hasArrived = true;
  }
}
