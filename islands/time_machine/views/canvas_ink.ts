/** Reads the page's CSS colours for drawing on a canvas, where style sheets do not apply. */
export type Ink = Readonly<Record<keyof typeof VARIABLES, string>>;

const VARIABLES = {
  paper: "--paper",
  text: "--ink",
  faint: "--ink-2",
  line: "--line",
  background: "--line-strong",
  accent: "--accent",
  bad: "--bad",
};

/**
 * Returns the current colours. Call it for every drawing, because the system's theme may change at
 * any time.
 */
export function inkOf(element: Element): Ink {
  const style = getComputedStyle(element);
  return Object.fromEntries(
    Object.entries(VARIABLES).map(([name, variable]) => [name, style.getPropertyValue(variable)]),
  ) as Ink;
}
