/**
 * Placeholders for content that is empty, loading or in progress. Errors are shown by
 * `ProblemNote`.
 */
import type { ComponentChildren } from "preact";

/** Tells the user that there is nothing to show, and what to do about it. */
export function EmptyState(
  { title, children }: { readonly title: string; readonly children?: ComponentChildren },
) {
  return (
    <div class="empty-state">
      <p class="empty-title">{title}</p>
      {children !== undefined && <p>{children}</p>}
    </div>
  );
}

/**
 * Tells the user that content is loading. Without scripts, it also asks them to reload the page.
 */
export function LoadingState({ children }: { readonly children: ComponentChildren }) {
  return (
    <p class="loading-state" role="status">
      <span aria-busy="true">{children}</span>{" "}
      <span class="no-js-only">Reload this page in a moment.</span>
    </p>
  );
}

interface ProgressStateProps {
  /** The accessible name of the progress bar. */
  readonly label: string;
  /** The share that is done, from 0 to 1. */
  readonly share: number;
  /** The text below the bar, which says what is done and what is left. */
  readonly children: ComponentChildren;
}

export function ProgressState({ label, share, children }: ProgressStateProps) {
  return (
    <div class="progress-state">
      <progress value={share} max={1} aria-label={label} />
      <p class="small">{children}</p>
    </div>
  );
}
