/**
 * A form for an action. Without scripts, the browser posts it. With scripts, `onAct` performs the
 * action, and the page is not reloaded.
 */
import type { ComponentChildren } from "preact";

type HiddenValues = Readonly<Record<string, string | number | undefined>>;

interface ActFormProps {
  readonly action: string;
  /** The names and values of hidden inputs, which are rendered before the children. */
  readonly fields?: HiddenValues;
  /**
   * Is called with the data that the form would have posted, including the button that was pressed.
   */
  readonly onAct: (form: FormData) => void;
  readonly class?: string;
  readonly children: ComponentChildren;
}

export function ActForm({ action, fields = {}, onAct, class: className, children }: ActFormProps) {
  return (
    <form
      class={className}
      method="post"
      action={action}
      onSubmit={(event) => {
        event.preventDefault();
        onAct(new FormData(event.currentTarget, event.submitter));
      }}
    >
      <HiddenFields fields={fields} />
      {children}
    </form>
  );
}

export function HiddenFields({ fields }: { readonly fields: HiddenValues }) {
  return (
    <>
      {Object.entries(fields).map(([name, value]) => (
        <input key={name} type="hidden" name={name} value={value} />
      ))}
    </>
  );
}
