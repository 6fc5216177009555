/**
 * A *concern* is a result that an experiment plots or checks. Some warnings are shown only if the
 * experiment has the matching concern, because they would be noise otherwise. For example, most
 * experiments have no fault, and need no warning that `recoverMs` is empty.
 */
import { type Figure, FIGURES, isRepairTime } from "./figures.ts";

/**
 * The results that warnings depend on. `requests` covers every figure that the clients measure,
 * such as latency. `lost of puts` is a figure of the kind `loss`, taken from the row of puts.
 */
export type Concern = "requests" | "recoverMs" | "convergeMs" | "lost of puts";

/**
 * Returns the concerns of an experiment that plots or checks `figure`. `isOfAllOperations` is true
 * if the figure is taken from the row that combines gets, puts and deletes.
 */
export function concernsOfFigure(figure: Figure, isOfAllOperations: boolean): Concern[] {
  if (isRepairTime(figure)) return [figure];
  const { kind, scope } = FIGURES[figure];
  if (kind === "loss") return isOfAllOperations ? [] : ["lost of puts"];
  return scope === "cluster" ? [] : ["requests"];
}
