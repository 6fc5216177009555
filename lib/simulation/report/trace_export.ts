/**
 * A trace in formats that other tools read: Chrome's trace events, which Perfetto and
 * chrome://tracing show, and logs with vector clocks for ShiViz.
 */
import { CLIENTS } from "../../faults/faults.ts";
import type { TraceEntry } from "./trace.ts";

export const TRACE_FORMATS = ["lines", "chrome", "shiviz"] as const;
export type TraceFormat = typeof TRACE_FORMATS[number];
/** The formats that can only be written once the entire trace is known. */
export type ExportFormat = Exclude<TraceFormat, "lines">;

/** Returns the text of a file that has these trace entries in the given format. */
export function exportTrace(
  format: ExportFormat,
  entries: readonly TraceEntry[],
): string {
  return format === "chrome" ? chromeTrace(entries) : shivizLog(entries);
}

// Chrome --------------------------------------------------------------------------------------------

/** One event of the Trace Event Format (Google, "Trace Event Format"). `ts` is in µs. */
interface ChromeEvent {
  readonly ph: string;
  readonly ts?: number;
  readonly dur?: number;
  readonly pid: number;
  readonly tid: number;
  readonly name: string;
  readonly [field: string]: unknown;
}

/**
 * The duration with which a message's sending or arrival is drawn, in µs. With no duration it would
 * be invisible.
 */
const STEP_US = 1;

/**
 * Returns the trace in Chrome's format. Each process is a track, requests are spans, and messages
 * are arrows.
 */
function chromeTrace(entries: readonly TraceEntry[]): string {
  const tracks = new Map<string, number>();
  const events: ChromeEvent[] = [];
  const track = (process: string) => {
    let tid = tracks.get(process);
    if (tid === undefined) {
      tid = tracks.size + 1;
      tracks.set(process, tid);
      events.push({ ph: "M", pid: 1, tid, name: "thread_name", args: { name: process } });
    }
    return { pid: 1, tid };
  };
  track(CLIENTS);
  const sent = new Map<number, Extract<TraceEntry, { what: "sent" }>>();
  const slice = (at: number, process: string, name: string) =>
    events.push({ ph: "X", ts: at, dur: STEP_US, ...track(process), name });
  const mark = (at: number, process: string, name: string, scope: "t" | "g") =>
    events.push({ ph: "i", ts: at, ...track(process), name, s: scope });
  for (const entry of entries) {
    const { at } = entry;
    switch (entry.what) {
      case "sent":
        sent.set(entry.message, entry);
        slice(at, entry.from, entry.text);
        events.push({
          ph: "s",
          ts: at,
          id: entry.message,
          cat: "message",
          ...track(entry.from),
          name: "message",
        });
        break;
      case "arrived":
      case "lost": {
        const message = sent.get(entry.message);
        if (message === undefined) break;
        if (entry.what === "lost") {
          mark(at, message.to, `lost: ${message.text} (${entry.why})`, "t");
          break;
        }
        slice(at, message.to, message.text);
        events.push({
          ph: "f",
          bp: "e",
          ts: at,
          id: entry.message,
          cat: "message",
          ...track(message.to),
          name: "message",
        });
        break;
      }
      case "started":
      case "ended":
        events.push({
          ph: entry.what === "started" ? "b" : "e",
          ts: at,
          id: `request ${entry.operation}`,
          cat: "request",
          ...track(CLIENTS),
          name: `request #${entry.operation}`,
          args: { text: entry.text },
        });
        break;
      case "observed":
        mark(at, entry.node, entry.observation.type, "t");
        break;
      case "fault":
        mark(at, entry.node ?? CLIENTS, entry.text, "g");
        break;
      case "step":
        break;
    }
  }
  return JSON.stringify({ displayTimeUnit: "ms", traceEvents: events }) + "\n";
}

// ShiViz --------------------------------------------------------------------------------------------

const SHIVIZ_PATTERN = String.raw`(?<event>.*)\n(?<host>\S*) (?<clock>{.*})`;

/**
 * Returns the trace as a log for ShiViz. ShiViz takes the first line of an uploaded file as the
 * pattern of an event, and the second as the delimiter between executions, which is empty here.
 * Then each event has two lines: its text, and its process and vector clock.
 */
function shivizLog(entries: readonly TraceEntry[]): string {
  const clocks = new Map<string, Map<string, number>>();
  const carried = new Map<
    number,
    { readonly to: string; readonly clock: Map<string, number>; readonly text: string }
  >();
  const lines = [SHIVIZ_PATTERN, ""];
  const happened = (process: string, text: string, seen?: Map<string, number>) => {
    const clock = new Map(clocks.get(process));
    for (const [other, count] of seen ?? []) {
      clock.set(other, Math.max(clock.get(other) ?? 0, count));
    }
    clock.set(process, (clocks.get(process)?.get(process) ?? 0) + 1);
    clocks.set(process, clock);
    lines.push(
      text.replaceAll("\n", " "),
      `${process} ${JSON.stringify(Object.fromEntries(clock))}`,
    );
    return clock;
  };
  for (const entry of entries) {
    switch (entry.what) {
      case "sent": {
        const clock = happened(entry.from, `sends ${entry.text}`);
        carried.set(entry.message, { to: entry.to, clock, text: entry.text });
        break;
      }
      case "arrived": {
        const message = carried.get(entry.message);
        if (message !== undefined) happened(message.to, `gets ${message.text}`, message.clock);
        break;
      }
      case "fault":
        if (entry.node !== null) happened(entry.node, entry.text);
        break;
      case "started":
      case "ended":
        happened(CLIENTS, entry.text);
        break;
      default:
        break;
    }
  }
  return lines.join("\n") + "\n";
}
