/** The page's colours for drawings on a canvas, which style sheets do not reach. */
import type { MessageKind } from "../messages.ts";

export type Ink = Readonly<
  Record<MessageKind | "paper" | "text" | "faint" | "line" | "accent" | "bad", string>
>;

const VARIABLES: Readonly<Record<keyof Ink, string>> = {
  request: "--ink",
  get: "--get",
  put: "--put",
  repair: "--o3",
  gossip: "--line-strong",
  other: "--o4",
  paper: "--paper",
  text: "--ink",
  faint: "--ink-2",
  line: "--line",
  accent: "--accent",
  bad: "--bad",
};

/** Read for every drawing: the system's theme may change at any time. */
export function inkOf(element: Element): Ink {
  const style = getComputedStyle(element);
  return Object.fromEntries(
    Object.entries(VARIABLES).map(([name, variable]) => [name, style.getPropertyValue(variable)]),
  ) as Ink;
}
