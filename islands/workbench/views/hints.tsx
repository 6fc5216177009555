/** Shows the errors of a dropped file or a run, and the hints on how the question may mislead. */
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { QuietButton, SecondaryButton } from "../../../components/buttons.tsx";
import type { Editor } from "../editor.ts";
import { withLabels } from "../settings.ts";
import type { Hint } from "../../../lib/experiments/judge/hints.ts";

export function Hints({ editor }: { readonly editor: Editor }): JSX.Element {
  const { bench } = editor;
  const dropError = editor.dropError.value;
  const failure = bench.main.value?.status.value.failure;
  const hints = bench.mistake.value === null ? bench.checked.value?.hints ?? [] : [];
  // A result repeats the hints that still hold, and may quote one to explain a flat curve.
  const resultHints = bench.isOutdated.value ? undefined : bench.drawing.value?.hints;
  const otherHints = hints.filter(({ text, foretellsFailures }) =>
    resultHints === undefined ||
    !foretellsFailures && !resultHints.some((each) => each.text.endsWith(text))
  );
  return (
    <>
      {dropError !== null && (
        <div class="problem row" role="alert">
          {dropError.error}.
          {dropError.zones && (
            <ZoneChoice
              key={dropError.error}
              zones={dropError.zones}
              onChoice={(only) => dropError.retry({ only })}
            />
          )}
          {dropError.choices?.map((choice, i) => (
            <SecondaryButton
              key={i}
              onClick={() => dropError.retry(choice)}
            >
              {"decimal" in choice && "decimal "}
              {Object.values(choice).join().replace("-", " ")}
            </SecondaryButton>
          ))}
        </div>
      )}
      {failure && <p class="problem" role="alert">{failure}</p>}
      {editor.note.value && <p class="small" role="status">{editor.note.value}</p>}
      {otherHints.map((hint) => <HintLine key={hint.text} editor={editor} hint={hint} />)}
    </>
  );
}

export function HintLine(
  { editor, hint: { text, remedy } }: { readonly editor: Editor; readonly hint: Hint },
): JSX.Element {
  return (
    <p class="notice-line">
      {withLabels(text, editor.flat.value)}
      {remedy && (
        <QuietButton onClick={() => void editor.apply(remedy)}>{remedy.label}</QuietButton>
      )}
    </p>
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
