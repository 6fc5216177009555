/** Messages between a page and the worker that runs experiments for it. */
import type { Answer } from "../../../contract/ask_api.ts";
import type { ReportView, RunOutlook, RunShare } from "../../../contract/run_api.ts";
import type { RunRequest } from "../runs_api.ts";

/** A run in the page: there is at most one, and a new one takes its place. */
export interface PageRun {
  readonly state: "running" | "stopped" | "done" | "failed";
  readonly progress: RunShare;
  /** Why it failed; null if it did not. */
  readonly failure: string | null;
  /** Repeats the run on the command line. */
  readonly command: string;
}

/** What the worker must know before it can start a run. */
export interface RunSetting {
  /** The address of the script that computes points. */
  readonly points: string;
  /** Of this program. */
  readonly version: string;
}

export type ToWorker =
  | { readonly kind: "outlook"; readonly question: number; readonly request: RunRequest }
  | {
    readonly kind: "start";
    readonly question: number;
    readonly request: RunRequest;
    readonly setting: RunSetting;
  }
  | { readonly kind: "stop" }
  | { readonly kind: "file"; readonly question: number; readonly name: string };

export type FromWorker =
  /** The answer to `start` says what would be done, like that to `outlook`; then the run begins. */
  | { readonly kind: "outlook"; readonly question: number; readonly answer: Answer<RunOutlook> }
  | { readonly kind: "file"; readonly question: number; readonly text: string | null }
  | { readonly kind: "run"; readonly run: PageRun }
  | { readonly kind: "report"; readonly report: ReportView };
