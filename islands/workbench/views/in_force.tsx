/**
 * The list above the result that shows the faults, the files, and the settings that the sidebar
 * does not show.
 */
import type { JSX } from "preact";
import { QuietButton } from "../../../components/buttons.tsx";
import type { Editor } from "../editor.ts";
import { alsoInForce } from "../in_force.ts";

export function InForce({ editor }: { readonly editor: Editor }): JSX.Element | null {
  const items = alsoInForce(editor);
  if (items.length === 0) return null;
  return (
    <ul class="in-force" aria-label="Also in force">
      {items.map(({ name, about, remove }) => (
        <li key={name}>
          {about === undefined ? name : `${name}: ${about}`}
          <QuietButton
            aria-label={`remove ${name}`}
            title="Remove"
            disabled={editor.isJsonInvalid.value}
            onClick={() => void remove()}
          >
            ×
          </QuietButton>
        </li>
      ))}
    </ul>
  );
}
