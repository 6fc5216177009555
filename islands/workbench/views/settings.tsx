/** The side of the workbench: starting points, the plain controls, files, and the drawer. */
import type { JSX } from "preact";
import { useEffect, useRef } from "preact/hooks";
import { QuietButton } from "../../../components/buttons.tsx";
import { type Groups, LATENCY } from "../controls.ts";
import type { Editor } from "../editor.ts";
import { withoutNamedFile } from "../named_files.ts";
import { objectOf } from "../question.ts";
import { ControlField } from "./control_field.tsx";
import { LatencyShapes } from "./latency_shapes.tsx";

interface Props {
  readonly editor: Editor;
}

export function Settings({ editor }: Props): JSX.Element {
  const { starts, question, controls } = editor;
  const start = starts.findIndex((each) => each.question.question === question.value.question);
  return (
    <section class="bench-settings" id="settings" aria-label="Settings">
      <div class="control">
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
      </div>
      <ControlGroups editor={editor} groups={controls.value.plain} />
      <Files editor={editor} />
      <Drawer editor={editor} />
    </section>
  );
}

function ControlGroups({ editor, groups }: Props & { readonly groups: Groups }): JSX.Element {
  return (
    <>
      {Object.entries(groups).filter(([, { length }]) => length > 0).map(([title, controls]) => (
        <fieldset key={title} disabled={editor.isUnreadable.value}>
          <legend>{title}</legend>
          {controls.includes(LATENCY) && <LatencyShapes editor={editor} />}
          {controls.map((control) => (
            <ControlField key={control.label} editor={editor} control={control} />
          ))}
        </fieldset>
      ))}
    </>
  );
}

function Files({ editor }: Props): JSX.Element {
  return (
    <fieldset disabled={editor.isUnreadable.value}>
      {Object.entries(objectOf(editor.question.value.files)).map(([name, file]) => (
        <p key={name} class="small">
          <strong>{name}</strong>: {`${objectOf(file).about}`}
          <QuietButton
            aria-label={`remove ${name}`}
            onClick={() =>
              void editor.edit((question) =>
                withoutNamedFile(question, name)
              )}
          >
            remove
          </QuietButton>
        </p>
      ))}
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

/** It opens for a mistake that can be mended only in it, and stays open then. */
function Drawer({ editor }: Props): JSX.Element {
  const { plain, drawer } = editor.controls.value;
  const [mistake, blamed] = [editor.bench.mistake.value, editor.blamed.value];
  const details = useRef<HTMLDetailsElement>(null);
  const hasMistake = mistake !== null &&
    !Object.values(plain).flat().some(({ label }) => label === blamed?.label);
  useEffect(() => {
    if (hasMistake && details.current) details.current.open = true;
  }, [hasMistake]);
  const isInJson = mistake !== null && (blamed === null || editor.draft.value?.control === null);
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
