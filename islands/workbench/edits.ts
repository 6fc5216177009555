/** What a control does to the question. */
import original from "../../lib/experiments/data/original.json" with { type: "json" };
import type { Value } from "../../lib/experiments/questions/varied.ts";
import { durationMs } from "../../lib/random/duration.ts";
import type { Control } from "./control.ts";
import { QUORUMS } from "./controls.ts";
import { listsNodes, resizedList } from "./listed_nodes.ts";
import { axisOf, withFittingPlots } from "./plot_choice.ts";
import {
  objectOf,
  parentOf,
  type Question,
  valueAt,
  valuesAt,
  variedOf,
  withField,
  without,
  withoutField,
  withVaried,
} from "./question.ts";

/** A comma between values: not within brackets, nor in a latency's list of legs such as `A,R,S=1`. */
const BETWEEN_SPECS = /(?<!(?:^|[\s;,=])(?:[WARS]|other)),(?![^(]*\))/;
/** Before three digits that begin with 0, or between one digit and three. "50,100" is a list. */
const WITHIN_THOUSANDS = /(?<=[1-9]|\d0)[, ](?=0\d\d\b)|(?<=(^|\s)[1-9]),(?=\d{3}\b)/g;
const COUNTS = ["config.n", "config.r", "config.w"];

/** The values in a control's text. What is no number stays text, so that the file's reader can name it. */
export function valuesIn(text: string, { kind, path, label }: Control): Value[] {
  if (kind === "sentence") return text === "" ? [] : [text];
  const parts = (kind === undefined ? numbersIn(text, path) : text.split(BETWEEN_SPECS))
    .map((part) => part.trim()).filter((part) => part !== "");
  const values = parts.map((part): Value => {
    if (kind !== undefined) return part;
    if (part === "true" || part === "false") return part === "true";
    const isTime = path.endsWith("Ms") || /, ms$/.test(label);
    const number = isTime ? durationMs(part) : Number(part.replace(/\s*%$/, "e-2"));
    return Number.isFinite(number) ? number : part;
  });
  return [...new Set(values)];
}

/** A comma parts numbers, except in "10,000", in "2,500" and in a probability of "0,5". */
function numbersIn(text: string, path: string): string[] {
  if (path.endsWith("probability") && /^0,\d+$/.test(text)) return [text.replace(",", ".")];
  return text.replaceAll(WITHIN_THOUSANDS, "").split(/[,;]|\s+(?=[\d.])/);
}

/** Values to compare, for the button "vary". */
export function triesOf({ tries, options, kind }: Control, present: unknown): readonly Value[] {
  const number = Number(present);
  const around = number > 0 ? [number, 2 * number, 4 * number] : [1, 10, 100];
  return tries ?? options ?? (kind === undefined ? around : around.map(String));
}

/** No value is the default, and several are varied. `usual` is the scenario with its defaults. */
export function withValues(
  question: Question,
  control: Control,
  given: readonly Value[],
  usual?: unknown,
): Question {
  const { path, within, none, empty, isFixed, part } = control;
  const values = part?.write(given, valuesAt(question, path)) ?? given;
  const parent = parentOf(path);
  const quorums = valuesAt(question, QUORUMS.path);
  // Another N keeps the pairs of R and W that are compared.
  if (path === "config.n" && quorums.length > 1 && /^\d+$/.test(values.join())) {
    const changed = quorums.map((each) => `${each}`.replace(/^\d+/, values.join()));
    return withValues(question, QUORUMS, [...new Set(changed)]);
  }
  if (path === "nodes" && listsNodes(question)) return withListKept(question, control, values);
  let next = path === QUORUMS.path || COUNTS.includes(path)
    ? withoutOtherQuorums(question, path, values)
    : question;
  if (path === "config.sloppy") next = withHandoff(next, values.includes(true));
  if (path === "workload.zone") next = withFittingRouting(next, values.length > 0);
  if (values.length === 0 && empty === undefined) {
    return withFittingPlots(withoutField(next, within && none ? parent : path), question);
  }
  if (isFixed) return withField(next, path, values.length > 1 ? values : values[0]);
  // One weight alone would turn the others off.
  const around = parent === "workload.acts" ? valueAt(usual, parent) : within;
  if (around && valueAt(next, parent) === undefined) next = withField(next, parent, around);
  if (path !== QUORUMS.path) next = withField(next, path, values[0] ?? empty);
  const isVaried = values.length > 1 || (path === QUORUMS.path && countsIn(values[0]) === null);
  const varied = variedOf(next).filter(([each]) => each !== path);
  if (isVaried) varied.splice(placeFor(next, path), 0, [path, values]);
  return withFittingPlots(withVaried(next, varied), question);
}

/** One number resizes the list. Any other values go to `vary`, so that the list is there to return to. */
function withListKept(question: Question, control: Control, values: readonly Value[]): Question {
  const resized = values.length === 1 ? resizedList(question, values[0]) : null;
  const next = withValues(without(question, "nodes"), control, values);
  const isMistake = values.length === 1 && resized === null;
  const vary = isMistake && { vary: { ...objectOf(next.vary), nodes: values } };
  return { ...next, ...vary, nodes: resized ?? question.nodes };
}

/**
 * The order of the varied fields decides on x axis, colour and small plots. A new field comes last, but
 * ahead of the opening question's quorums, which nobody has chosen.
 */
function placeFor(question: Question, path: string): number {
  const paths = variedOf(question).map(([each]) => each);
  if (paths.includes(path)) return paths.indexOf(path);
  const isChosen = axisOf(question) === QUORUMS.path &&
    valuesAt(question, QUORUMS.path).join() !== original.vary.quorums.join();
  const yields = paths.at(-1) === QUORUMS.path && !isChosen;
  return paths.length - (yields ? 1 : 0);
}

/** N, R and W are varied either one by one or together. The way that is given up leaves its first values. */
function withoutOtherQuorums(question: Question, path: string, values: readonly Value[]): Question {
  const isTogether = path === QUORUMS.path && values.length > 0;
  const [first] = isTogether ? values : valuesAt(question, QUORUMS.path);
  const ended = isTogether ? COUNTS : [QUORUMS.path];
  return withVaried(
    { ...question, config: { ...objectOf(question.config), ...countsIn(first) } },
    variedOf(question).filter(([each]) => !ended.includes(each)),
  );
}

/** A scenario has no hinted handoff by default, but whoever asks for Dynamo's sloppy quorum expects it. */
function withHandoff(question: Question, isSloppy: boolean): Question {
  const path = "config.hintedHandoff";
  if (!isSloppy) return withoutField(question, path);
  return valuesAt(question, path).length > 0 ? question : withField(question, path, true);
}

/** Clients that move into a region ask its nodes, and no node is nearest to clients without one. */
export function withFittingRouting(question: Question, hasRegion: boolean): Question {
  const routings = valuesAt(question, "workload.routing");
  const movesIn = valuesAt(question, "workload.zone").length === 0 && routings.length === 1;
  const isUnfit = hasRegion ? movesIn : routings.includes("nearest");
  return isUnfit ? withoutField(question, "workload.routing") : question;
}

function countsIn(quorums: Value | undefined): Question | null {
  const [, n, r, w] = /^(\d+)\/(\d+)\/(\d+)$/.exec(`${quorums}`)?.map(Number) ?? [];
  return n === undefined ? null : { n, r, w };
}

/** While N/R/W is varied as a whole: the part of it that belongs to N, R or W. */
export function pairedValues(question: Question, path: string): Value[] {
  const quorums = COUNTS.includes(path) ? valuesAt(question, QUORUMS.path) : [];
  return [...new Set(quorums.flatMap((each) => countsIn(each)?.[path.slice(-1)] as Value ?? []))];
}
