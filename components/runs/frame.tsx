/**
 * The layout of the laboratory's pages: a result with a sidebar of settings. On a narrow screen,
 * the settings come below the result.
 */
import type { ComponentChildren, JSX } from "preact";

interface FrameProps {
  readonly title: ComponentChildren;
  /**
   * The content of the sidebar. The pages of a run and of a comparison have none, so their result
   * gets the whole width.
   */
  readonly settings?: ComponentChildren;
  /** The main content: a `.bench-bar` with the actions, then a `.bench-result`. */
  readonly children: ComponentChildren;
}

export function Frame({ title, settings, children }: FrameProps): JSX.Element {
  return (
    <div class="bench">
      <div class="bench-main">
        <h1>{title}</h1>
        {settings && <a class="bench-jump" href="#settings">Change the settings</a>}
        {children}
      </div>
      {settings && (
        <section class="bench-settings" id="settings" aria-label="Settings">{settings}</section>
      )}
    </div>
  );
}
