/** Renders one control: its label, its input, the button that stops varying it, and any error. */
import type { JSX } from "preact";
import { useId } from "preact/hooks";
import { QuietButton } from "../../../components/buttons.tsx";
import type { Value } from "../../../lib/experiments/questions/varied.ts";
import { type Control, wordOf } from "../control.ts";
import { contentOf, OWN_SPEC } from "../control_content.ts";
import type { Editor } from "../editor.ts";
import type { Mistake } from "../worker/check.ts";

interface ControlProps {
  readonly editor: Editor;
  readonly control: Control;
}

/**
 * Returns the mistake's message, with the control's label in place of the path that it begins with.
 */
export function mistakeText({ path, message }: Mistake, control: Control | null): string {
  const isNamed = control !== null && `${control.path}.`.startsWith(`${path}.`);
  return isNamed ? message.replace(/^\S+/, () => `“${control.label}”`) : message;
}

export function ControlField({ editor, control }: ControlProps): JSX.Element {
  const { path, label, about, options, emptyLabel, isFixed, kind } = control;
  const id = useId();
  const { values, defaultValue } = contentOf(
    editor.flat.value,
    control,
    editor.bench.checked.value?.scenario,
  );
  const isVaried = values.length > 1;
  const draft = editor.draft.value;
  const mistake = editor.faultyControl.value?.label === label ? editor.bench.mistake.value : null;
  const set = (next: readonly Value[]): void => void editor.set(control, next);
  const fix = (): void => {
    void editor.fix(control);
    // The button goes away, so the focus moves to its control, or to the menu if that goes too.
    requestAnimationFrame(() =>
      (document.getElementById(id) ?? document.getElementById("vary"))?.focus()
    );
  };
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
    <div class={`control ${isVaried ? "control-varied" : "control-wide"}`}>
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
      {isVaried && !isFixed && (
        <QuietButton aria-label={`fix ${label}`} title="Back to one value" onClick={fix}>
          fix
        </QuietButton>
      )}
      {note && <p class="control-note">{note}</p>}
      {mistake !== null && (
        <p class="field-error" id={`${id}-error`}>{mistakeText(mistake, control)}</p>
      )}
    </div>
  );
}
