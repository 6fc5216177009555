/** The frame of the laboratory's pages. On a narrow screen the settings follow the answer. */
import type { ComponentChildren, JSX } from "preact";

interface FrameProps {
  readonly title: ComponentChildren;
  /** A finished run has nothing to set, so its report gets the whole width. */
  readonly settings?: ComponentChildren;
  /** A `.bench-bar` of actions, and then a `.bench-result`. */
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
