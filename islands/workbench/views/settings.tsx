/**
 * The workbench's sidebar: the examples to start from, the common controls, faults, files, and the
 * drawer.
 */
import type { JSX } from "preact";
import { useEffect, useRef } from "preact/hooks";
import { QuietButton } from "../../../components/buttons.tsx";
import { VARIED_MAX } from "../../../lib/experiments/questions/varied.ts";
import { type Control, type Groups, shownValues } from "../control.ts";
import type { Editor } from "../editor.ts";
import { FAULT_MENU, type FaultName } from "../fault_menu.ts";
import { hasOriginalSetup, ORIGINAL_ABOUT } from "../opening.ts";
import { variedOf } from "../question.ts";
import { ActionMenu } from "./action_menu.tsx";
import { ControlField } from "./control_field.tsx";

interface Props {
  readonly editor: Editor;
}

export function Settings({ editor }: Props): JSX.Element {
  const { starts, question, controls } = editor;
  const start = starts.findIndex((each) => each.question.question === question.value.question);
  return (
    <>
      <div class="control control-wide">
        <label for="start">Start from</label>
        <select
          id="start"
          value={start}
          onChange={({ currentTarget }) =>
            void editor.replace(starts[Number(currentTarget.value)]?.question ?? {})}
        >
          <option value={-1} disabled>an example…</option>
          {starts.map(({ label }, i) => <option key={label} value={i}>{label}</option>)}
        </select>
        {start === 0 && hasOriginalSetup(editor.flat.value) && (
          <p class="control-note">{ORIGINAL_ABOUT}</p>
        )}
      </div>
      <VaryMenu editor={editor} />
      <ControlGroups editor={editor} groups={controls.value.plain} />
      <Faults editor={editor} />
      <Files editor={editor} />
      <Drawer editor={editor} />
    </>
  );
}

/** Offers each control that has one value and could have several, including those of the drawer. */
function VaryMenu({ editor }: Props): JSX.Element {
  const { plain, faults, drawer } = editor.controls.value;
  const inDrawerOnly = (control: Control): boolean => !editor.sideControls.includes(control);
  const groups = [
    ...Object.entries(plain),
    ...faults.map(({ title, controls }) => [title, controls] as const),
    ...Object.entries(drawer).map(([title, all]) => [title, all.filter(inDrawerOnly)] as const),
  ];
  const mayVary = (control: Control): boolean =>
    !control.isFixed && shownValues(editor.flat.value, control).length <= 1;
  const isFull = variedOf(editor.flat.value).length >= VARIED_MAX;
  return (
    <div class="control control-wide bench-vary">
      <label for="vary">Vary</label>
      <ActionMenu
        id="vary"
        aria-describedby="vary-note"
        prompt="a setting…"
        disabled={editor.isJsonInvalid.value}
        onChoose={(chosen) => {
          const control = editor.allControls.find(({ label }) => label === chosen);
          if (control !== undefined) void editor.vary(control);
        }}
      >
        {groups.filter(([, controls]) => controls.some(mayVary)).map(([title, controls]) => (
          <optgroup key={title} label={title} disabled={isFull}>
            {controls.filter(mayVary).map(({ label }) => (
              <option key={label} value={label}>{label}</option>
            ))}
          </optgroup>
        ))}
      </ActionMenu>
      <p class="control-note" id="vary-note">
        {isFull
          ? `At most ${VARIED_MAX} settings can vary. Press “fix” beside one of them.`
          : "Or type several values below, such as 4, 8, 16."}
      </p>
    </div>
  );
}

function ControlGroups({ editor, groups }: Props & { readonly groups: Groups }): JSX.Element {
  const filled = Object.entries(groups).filter(([, controls]) => controls.length > 0);
  return (
    <>
      {filled.map(([title, controls]) => (
        <fieldset key={title} disabled={editor.isJsonInvalid.value}>
          <legend>{title}</legend>
          {controls.map((control) => (
            <ControlField key={control.label} editor={editor} control={control} />
          ))}
        </fieldset>
      ))}
    </>
  );
}

function Faults({ editor }: Props): JSX.Element {
  return (
    <fieldset class="bench-faults" aria-label="Faults" disabled={editor.isJsonInvalid.value}>
      {editor.controls.value.faults.map(({ title, rest, controls }, i) => (
        <fieldset key={title}>
          <legend>
            {title}
            <QuietButton
              aria-label={`remove ${title}`}
              onClick={() => void editor.removeFault(i)}
            >
              remove
            </QuietButton>
          </legend>
          {rest && <p class="control-note">{rest}</p>}
          {controls.map((control) => (
            <ControlField key={control.label} editor={editor} control={control} />
          ))}
        </fieldset>
      ))}
      <ActionMenu
        aria-label="Add a fault"
        prompt="Add a fault…"
        onChoose={(name) => void editor.addFault(name as FaultName)}
      >
        {Object.keys(FAULT_MENU).map((name) => <option key={name} value={name}>{name}</option>)}
      </ActionMenu>
    </fieldset>
  );
}

function Files({ editor }: Props): JSX.Element {
  return (
    <fieldset disabled={editor.isJsonInvalid.value}>
      <label class="bench-drop">
        Drop or open a YCSB file, trace, matrix or question
        <input
          type="file"
          class="unseen"
          multiple
          onChange={({ currentTarget: input }) => {
            void editor.drop([...input.files ?? []]);
            input.value = "";
          }}
        />
      </label>
    </fieldset>
  );
}

/**
 * The collapsible section with the JSON and all other settings. It opens by itself for a mistake
 * that no control in the sidebar can correct, and then stays open.
 */
function Drawer({ editor }: Props): JSX.Element {
  const { drawer } = editor.controls.value;
  const mistake = editor.bench.mistake.value;
  const faultyControl = editor.faultyControl.value;
  const details = useRef<HTMLDetailsElement>(null);
  const hasMistake = mistake !== null &&
    !editor.sideControls.some(({ label }) => label === faultyControl?.label);
  useEffect(() => {
    if (hasMistake && details.current) details.current.open = true;
  }, [hasMistake]);
  const isInJson = mistake !== null &&
    (faultyControl === null || editor.draft.value?.control === null);
  return (
    <details
      ref={details}
      onToggle={({ currentTarget: opened }) =>
        opened.open && !hasMistake && opened.scrollIntoView({ block: "nearest" })}
    >
      <summary>JSON and all settings</summary>
      <label for="json">
        The question as JSON{editor.hidesFiles.value && ", without its long files"}
      </label>
      <textarea
        id="json"
        rows={16}
        spellcheck={false}
        value={editor.json.value}
        aria-invalid={isInJson || undefined}
        onInput={({ currentTarget }) => editor.typeJson(currentTarget.value)}
      />
      {isInJson && <p class="field-error">{mistake.message}</p>}
      <ControlGroups editor={editor} groups={drawer} />
    </details>
  );
}
