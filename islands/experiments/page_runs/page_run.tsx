/**
 * Shows the progress and the report of an experiment that runs in the browser, on a site without a
 * dashboard.
 */
import { useEffect, useRef } from "preact/hooks";
import { SecondaryButton } from "../../../components/buttons.tsx";
import { Report } from "../../../components/runs/report.tsx";
import { RunProgress, RunStateMark, Verdict } from "../../../components/runs/run_parts.tsx";
import { saveText } from "../../../components/save_file.ts";
import { commandLine } from "../../../lib/text/command.ts";
import { PageRuns } from "./session.ts";

/** The URLs of the worker scripts that run experiments in the browser. */
export interface RunScripts {
  readonly runs: string;
  readonly points: string;
  /** The version of Dynamo Simulator, which reports record. */
  readonly version: string;
}

/**
 * The prefix of the report's download links. No server has these files: each is generated when it
 * is clicked.
 */
const FILES = "#file/";
const TYPES: Readonly<Record<string, string>> = {
  html: "text/html",
  json: "application/json",
  csv: "text/csv",
  svg: "image/svg+xml",
};

/**
 * Returns the object that runs experiments in the browser. Returns null on a dashboard, and in
 * server-side rendering.
 */
export function createPageRuns(scripts: RunScripts | null): PageRuns | null {
  if (scripts === null || typeof document === "undefined") return null;
  const { runs, points, version } = scripts;
  return new PageRuns(
    () => new Worker(runs, { type: "module" }),
    // The URL is made absolute, because a worker resolves relative URLs against its own.
    { points: new URL(points, location.href).href, version },
  );
}

interface PageRunProps {
  readonly runs: PageRuns | null;
  /**
   * The heading of a run that starts automatically. If it is given, the page does not scroll to the
   * run.
   */
  readonly title?: string;
}

export function PageRunView({ runs, title: ownTitle }: PageRunProps) {
  const title = useRef<HTMLHeadingElement>(null);
  const isRunning = runs?.run.value?.state === "running";
  // The run is scrolled into view, because on a narrow screen the form that started it may be far
  // below.
  useEffect(() => {
    if (ownTitle === undefined && isRunning) title.current?.scrollIntoView({ block: "nearest" });
  }, [isRunning]);
  if (runs === null) {
    return (
      <p class="no-js-only">
        Experiments run in your browser, which needs scripts. Without them, run one in a terminal:
        {" "}
        <code>{commandLine("experiment")}</code>.
      </p>
    );
  }
  const run = runs.run.value;
  const report = runs.report.value;
  if (run === null) return null;
  return (
    <section aria-labelledby="page-run-title">
      <h2 id="page-run-title" ref={title}>
        {ownTitle ?? "Result"} <RunStateMark state={run.state} />
      </h2>
      {report !== null && <Verdict of={{ ...report, state: run.state }} />}
      {isRunning && (
        <>
          <RunProgress run={run} label="Progress of the run" />
          <SecondaryButton onClick={() => runs.stop()}>Stop</SecondaryButton>
        </>
      )}
      {run.failure !== null && (
        <div class="problem" role="alert">
          <strong>The run failed</strong>
          <pre tabIndex={0}>{run.failure}</pre>
        </div>
      )}
      {report !== null && (
        <div onClick={(event) => void saveFile(event, runs)}>
          <Report
            report={report}
            files={FILES}
            command={run.command}
            isOwn={false}
          />
        </div>
      )}
    </section>
  );
}

async function saveFile(event: MouseEvent, runs: PageRuns): Promise<void> {
  const link = event.target instanceof Element ? event.target.closest("a") : null;
  const href = link?.getAttribute("href") ?? "";
  if (event.defaultPrevented || !href.startsWith(FILES)) return;
  event.preventDefault();
  const name = href.slice(FILES.length);
  const text = await runs.file(name);
  const kind = name.slice(name.lastIndexOf(".") + 1);
  if (text !== null) saveText(text, name, TYPES[kind] ?? "text/plain");
}
