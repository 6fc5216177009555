/** Renders one control: its label, its input, the button that varies it, and any error message. */
import type { JSX } from "preact";
import { useId, useRef } from "preact/hooks";
import { QuietButton } from "../../../components/buttons.tsx";
import { type Value, valueAt } from "../../../lib/experiments/questions/varied.ts";
import { type Control, shownValues, wordOf } from "../control.ts";
import type { Editor } from "../editor.ts";
import { pairedValues, suggestionsOf } from "../edits.ts";
import { valuesAt } from "../question.ts";
import type { Mistake } from "../worker/check.ts";

interface ControlProps {
  readonly editor: Editor;
  readonly control: Control;
}

const OWN_SPEC = "by a spec";

/**
 * Returns the mistake's message, with the control's label in place of the path that it begins with.
 */
export function mistakeText({ path, message }: Mistake, control: Control | null): string {
  const isNamed = control !== null && `${control.path}.`.startsWith(`${path}.`);
  return isNamed ? message.replace(/^\S+/, () => `“${control.label}”`) : message;
}

function defaultOf(
  { bench, flat }: Editor,
  { path, part, emptyValue }: Control,
): Value | undefined {
  if (part !== undefined) return valuesAt(flat.value, path).length > 0 ? OWN_SPEC : undefined;
  if (emptyValue !== undefined) return undefined;
  const scenario = bench.checked.value?.scenario;
  if (valueAt(scenario, "workload.trace") && /^workload\.(rate|keys|acts)/.test(path)) {
    return "as in the trace";
  }
  const given = valueAt(scenario, path);
  if (path === "workload.rate" && valueAt(scenario, "workload.openLoop")) {
    return given as Value ?? "by the think time";
  }
  return Array.isArray(given) ? given.length : given as Value | undefined;
}

export function ControlField({ editor, control }: ControlProps): JSX.Element {
  const { path, label, about, options, emptyLabel, isFixed, kind } = control;
  const id = useId();
  const paired = pairedValues(editor.flat.value, path);
  // While N/R/W is varied as a whole, N, R or W shows its value if all settings agree on it.
  const commonValue = paired.length === 1 ? paired : [];
  const values = paired.length === 0 ? shownValues(editor.flat.value, control) : commonValue;
  const defaultValue = paired.length > 1
    ? `${paired.join(", ")}, as paired below`
    : defaultOf(editor, control);
  const isVaried = values.length > 1;
  const draft = editor.draft.value;
  const mistake = editor.faultyControl.value?.label === label ? editor.bench.mistake.value : null;
  const set = (next: readonly Value[]): void => void editor.set(control, next);
  // Remembers the values from before "vary", so that "fix" restores them unless the user has edited
  // the list.
  const before = useRef<Record<string, readonly Value[]>>({});
  const vary = (): void => {
    const suggestions = suggestionsOf(control, values[0] ?? defaultValue);
    before.current = { [suggestions.join()]: values };
    set(suggestions);
  };
  const fix = (): void => set(before.current[values.join()] ?? values.slice(0, 1));
  const shared = {
    id,
    title: about,
    "aria-invalid": mistake === null ? undefined : true,
    "aria-describedby": mistake === null ? undefined : `${id}-error`,
  };
  const text = {
    ...shared,
    autoComplete: "off",
    spellcheck: false,
    // Dropping the draft on blur makes the input show the values as they were parsed.
    onBlur: () => {
      if (mistake === null) editor.draft.value = null;
    },
    value: draft?.control?.label === label ? draft.text : values.join(", "),
    placeholder: `${isFixed ? emptyLabel ?? "" : defaultValue ?? emptyLabel ?? ""}`,
    onInput: ({ currentTarget }: { currentTarget: { value: string } }) =>
      editor.type(control, currentTarget.value),
  };
  // If two controls share a field, as the delay's shape and mean do, only the numeric one shows the
  // note.
  const isCurrent = !editor.bench.mistake.value && !(control.part && options);
  const note = isCurrent && editor.bench.checked.value?.notes[path];
  const chosen = options?.indexOf(values[0] ?? defaultValue ?? false);
  const mayBeUnset = typeof options?.[0] === "string" && control.emptyValue === undefined;
  const hasEmptyOption = chosen === -1 || mayBeUnset;
  return (
    <div class={`control ${isVaried ? "control-varied" : ""}`}>
      <label for={id} title={about}>{label}</label>
      {options === undefined &&
        (kind === undefined ? <input type="text" {...text} /> : <textarea rows={1} {...text} />)}
      {options !== undefined && !isVaried && (
        <select
          {...shared}
          value={chosen}
          onChange={({ currentTarget }) => set([options[Number(currentTarget.value)] ?? []].flat())}
        >
          {hasEmptyOption && (
            <option value={-1}>
              {defaultValue === OWN_SPEC ? defaultValue : emptyLabel ?? "default"}
            </option>
          )}
          {options.map((option, i) => <option key={i} value={i}>{wordOf(option, control)}</option>)}
        </select>
      )}
      {options !== undefined && isVaried && (
        <div class="row" role="group" aria-label={label}>
          {options.map((option) => (
            <label key={option}>
              <input
                type="checkbox"
                checked={values.includes(option)}
                onChange={() =>
                  set(options.filter((each) => values.includes(each) !== (each === option)))}
              />
              {wordOf(option, control)}
            </label>
          ))}
        </div>
      )}
      {!isFixed && (
        <QuietButton
          aria-label={`${isVaried ? "fix" : "vary"} ${label}`}
          title={isVaried ? "Back to one value" : "Compare several values"}
          onClick={isVaried ? fix : vary}
        >
          {isVaried ? "fix" : "vary"}
        </QuietButton>
      )}
      {note && <p class="control-note">{note}</p>}
      {mistake !== null && (
        <p class="field-error" id={`${id}-error`}>{mistakeText(mistake, control)}</p>
      )}
    </div>
  );
}
