/** What the form that starts a run does in a browser. */
import { useEffect, useRef } from "preact/hooks";
import type { RunFormModel } from "./run_form_model.ts";

/** Asks what the run would do when `question` has changed, and the typing has ended for `afterMs`. */
export function useCheck(model: RunFormModel, question: unknown, afterMs: number): void {
  const checked = useRef(question);
  useEffect(() => {
    // The server has checked what the page shows at first.
    if (checked.current === question) return;
    checked.current = question;
    const timer = setTimeout(() => void model.check(), afterMs);
    return () => clearTimeout(timer);
  }, [question]);
}

/** Starts the run in place of posting the form, and opens the run's page if it has one. */
export async function submitRun(event: SubmitEvent, model: RunFormModel): Promise<void> {
  event.preventDefault();
  const run = await model.start();
  if (run !== null) location.assign(`/runs/${run.id}`);
}
