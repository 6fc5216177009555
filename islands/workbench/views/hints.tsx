/** What is wrong with a dropped file or a run, and what may mislead in the question. */
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { QuietButton, SecondaryButton } from "../../../components/buttons.tsx";
import type { Editor } from "../editor.ts";

export function Hints({ editor, editor: { bench } }: { readonly editor: Editor }): JSX.Element {
  const unread = editor.unread.value;
  const failure = bench.main.value?.status.value.failure;
  const hints = bench.mistake.value === null ? bench.checked.value?.hints ?? [] : [];
  return (
    <>
      {unread !== null && (
        <div class="problem row" role="alert">
          {unread.error}.
          {unread.zones && (
            <ZoneChoice
              key={unread.error}
              zones={unread.zones}
              onChoice={(only) => unread.retry({ only })}
            />
          )}
          {unread.choices?.map((choice, i) => (
            <SecondaryButton
              key={i}
              onClick={() => unread.retry(choice)}
            >
              {"decimal" in choice && "decimal "}
              {Object.values(choice).join().replace("-", " ")}
            </SecondaryButton>
          ))}
        </div>
      )}
      {failure && <p class="problem" role="alert">{failure}</p>}
      {hints.map(({ text, remedy }) => {
        const control = editor.allControls.find(({ path }) => path === remedy?.path);
        return (
          <p key={text} class="notice-line">
            {text}
            {remedy && control && (
              <QuietButton onClick={() => void editor.set(control, remedy.values)}>
                {remedy.label}
              </QuietButton>
            )}
          </p>
        );
      })}
    </>
  );
}

interface ZoneChoiceProps {
  readonly zones: readonly string[];
  readonly onChoice: (chosen: readonly string[]) => void;
}

function ZoneChoice({ zones, onChoice }: ZoneChoiceProps): JSX.Element {
  const [chosen, setChosen] = useState<readonly string[]>([]);
  const toggle = (zone: string): void =>
    setChosen(zones.filter((each) => chosen.includes(each) !== (each === zone)));
  return (
    <div class="row">
      {zones.toSorted().map((zone) => (
        <label key={zone}>
          <input type="checkbox" checked={chosen.includes(zone)} onChange={() => toggle(zone)} />
          {zone}
        </label>
      ))}
      <SecondaryButton disabled={chosen.length < 2} onClick={() => onChoice(chosen)}>
        Use these
      </SecondaryButton>
    </div>
  );
}
