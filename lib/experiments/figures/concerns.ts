/**
 * Some warnings would be noise unless a question plots or checks a certain figure. For example, most
 * questions have no fault, and need not hear that `recoverMs` is empty.
 */
import { type Figure, FIGURES } from "./figures.ts";

/** `requests` stands for all figures that the clients measure. */
export type Concern = "requests" | "recoverMs" | "convergeMs" | "lost of puts";

/** `isOfAll`: the figure is taken from the row of all operations together. */
export function concernsOfFigure(figure: Figure, isOfAll: boolean): Concern[] {
  if (figure === "recoverMs" || figure === "convergeMs") return [figure];
  if (figure === "lost") return isOfAll ? [] : ["lost of puts"];
  return FIGURES[figure].isOfCluster ? [] : ["requests"];
}
