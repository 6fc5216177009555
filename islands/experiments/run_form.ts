/**
 * The browser behaviour of the form that starts a run: checking while the user types, and
 * submitting.
 */
import { useEffect, useRef } from "preact/hooks";
import type { RunFormModel } from "./run_form_model.ts";

/** Calls `model.check()` whenever `question` has changed and then stayed the same for `afterMs`. */
export function useCheck(model: RunFormModel, question: unknown, afterMs: number): void {
  const checked = useRef(question);
  useEffect(() => {
    // The form's initial values need no check, because the server has already checked them.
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
