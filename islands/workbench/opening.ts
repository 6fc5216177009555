/** The opening question, and those of its settings that only the original's table needs. */
import original from "../../lib/experiments/data/original.json" with { type: "json" };
import { DELAY_PATH, specOf } from "./delay.ts";
import { DISTRIBUTION, figuresOf } from "./plot_choice.ts";
import { listOf, type Question, valuesAt, withField, withoutField } from "./question.ts";
import { changesOf } from "./settings.ts";

export const ORIGINAL_PATHS = [
  "disk.load",
  "disk.store",
  "workload.routing",
  "workload.valueBytes",
];
export const ORIGINAL_WORDS = "The original's instant disks, 100-byte values and load balancer";
export const ORIGINAL_ENDED =
  "Removed what only the original's table needs, such as its instant disks and replies.";

/** With other values for these, it is still that table. */
const OF_TABLE = /^(quorums|config\.[nrw]|runs|seed|workload\.operations)$/;

export function hasOriginalSetup(question: Question): boolean {
  return changesOf(original, question).every(({ path }) => OF_TABLE.test(path));
}

/** Instant replies and disks would change other figures, such as the share of stale reads. */
function plotsLatency(question: Question): boolean {
  const latencies = [DISTRIBUTION, "mean", "sd", "p50", "p99", "p999"];
  return figuresOf(question).every((figure) => latencies.includes(figure));
}

const isAsOriginal = (question: Question, path: string): boolean =>
  valuesAt(question, path).join() === valuesAt(original, path).join();

/** Whether an edit would carry the original's settings into another question. */
export function leavesOriginal(base: Question, next: Question): boolean {
  if (hasOriginalSetup(base)) return !(hasOriginalSetup(next) && plotsLatency(next));
  return [DELAY_PATH, "disk.load", "disk.store"].every((path) => isAsOriginal(base, path)) &&
    changesOf(base, next).some(({ path }) => path !== "runs" && path !== "seed");
}

/** The mean round trip stays at 10 ms, and faults keep the balancer, which they need too. */
export function withoutOriginal(question: Question): Question {
  const needed = listOf(question.faults).length > 0 ? "workload.routing" : null;
  const ended = ORIGINAL_PATHS.filter((path) => path !== needed && isAsOriginal(question, path));
  return withField(ended.reduce(withoutField, question), DELAY_PATH, specOf("uniform", 5));
}
