/**
 * Names a setting and its values in the words of its control. The heading, the answer, the notices,
 * the tables and the plots all take their names from here, so that they agree.
 */
import { plainPath, type Value, type Varied } from "../../lib/experiments/questions/varied.ts";
import { ANY_NODE } from "../../lib/faults/faults.ts";
import { formatCount } from "../../lib/text/format.ts";
import { type Control, wordOf } from "./control.ts";
import { FIXED_CONTROLS, LABELS } from "./controls.ts";
import { DELAY_PATH, DELAY_SHAPE, describeDelay, MEAN_DELAY, partsOf } from "./delay.ts";
import { faultGroups } from "./fault_controls.ts";
import { listOf, type Question, valuesAt } from "./question.ts";

interface Naming {
  /** The setting's name without its unit, such as "Timeout". */
  readonly name: string;
  /** The name of an axis or a column, such as "Timeout, ms". */
  readonly label: string;
  /** Returns a value as the control shows it, such as 1000 or "any node". */
  readonly shown: (value: Value) => string | number;
  /** Returns a value for a sentence, such as "1,000 ms". */
  readonly spoken: (value: Value) => string;
}

/** Matches the paths of N, R and W, whose names are symbols, as in "R=2". */
export const SYMBOLS = /^(quorums|config\.[nrw])$/;

export function controlNaming(path: string, control: Control | undefined): Naming {
  const label = LABELS.get(path) ?? control?.label ?? path;
  // A label may end in a number in brackets, which tells two faults apart.
  const [start = path, unit = "", end = ""] = label.replace(", 0–1", "")
    .split(/,( ms| bytes(?:\/s)?)(?= \(|$)/);
  const name = start + end;
  const shown = (value: Value): string | number => {
    if (path === DELAY_PATH) return describeDelay(value);
    if (value === control?.emptyValue) return `${control.emptyLabel}`;
    return typeof value === "number" ? value : wordOf(value, control);
  };
  const spoken = (value: Value): string => {
    const word = shown(value);
    if (Number.isNaN(Number(word))) return `${word}`;
    return (Number.isInteger(word) ? formatCount(Number(word)) : word) + unit;
  };
  return { name, label, shown, spoken };
}

/** Names the field at `path` for a text that stands apart from the controls. */
export function namingOf(question: Question, path: string): Naming {
  if (path === DELAY_PATH) return delayNaming(valuesAt(question, path));
  const control = namedControls(question).find((each) => each.path === path);
  // These two labels make sense only below the title of their fault.
  const label = control?.label.replace(/^(Lasts|Begins)/, (verb) => `Fault ${verb.toLowerCase()}`);
  return controlNaming(path, control && { ...control, label: `${label}` });
}

/** Returns the controls of the question's faults, and those that every question has. */
export function namedControls(question: Question): Control[] {
  const members = listOf(question.faults).flatMap(({ node, from }) => [node, from].flat())
    .flatMap((id) => typeof id === "string" && id !== ANY_NODE ? { id } : []);
  return [...faultGroups(question, members).flatMap(({ controls }) => controls), ...FIXED_CONTROLS];
}

/** Two controls share the delay. It is named after the one whose values differ, if only one's do. */
function delayNaming(specs: readonly Value[]): Naming {
  const whole = controlNaming(DELAY_PATH, undefined);
  const [shapes, means] = [partsOf(specs, "shape"), partsOf(specs, "ms")];
  if (shapes.length === 1 && means.length > 1) {
    const shown = (spec: Value): number => Number(partsOf([spec], "ms")[0]);
    const { name, label, spoken } = controlNaming("", MEAN_DELAY);
    return { name, label, shown, spoken: (spec) => spoken(shown(spec)) };
  }
  if (shapes.length < 2 || means.length > 1) return whole;
  const shown = (spec: Value): string => `${partsOf([spec], "shape")[0]}`;
  return { ...controlNaming("", DELAY_SHAPE), shown, spoken: shown };
}

/** Returns the varied settings with their names, for the texts of `lib/experiments`. */
export function withWords(varied: readonly Varied[], question: Question): Varied[] {
  return varied.map((each) => {
    const path = plainPath(each.path);
    const { name, label, shown, spoken } = namingOf(question, path);
    const prefix = SYMBOLS.test(path) ? `${name}=` : `${name} = `;
    const values = each.values.map((value) => ({
      alone: shown(value),
      named: path === "quorums" ? spelledOut(value, each.values) : prefix + spoken(value),
    }));
    return { ...each, words: { label, values } };
  });
}

/** Spells out a value such as 4/1/3 as "R=1, W=3", and adds N if it differs among `all`. */
function spelledOut(quorums: Value, all: readonly Value[]): string {
  const [n, r, w] = `${quorums}`.split("/");
  const hasOneN = all.every((each) => `${each}`.startsWith(`${n}/`));
  return `${hasOneN ? "" : `N=${n}, `}R=${r}, W=${w}`;
}
