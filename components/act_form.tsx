/** A form that is posted without scripts. With scripts the page stays, and `onAct` does the same. */
import type { ComponentChildren } from "preact";

type HiddenValues = Readonly<Record<string, string | number | undefined>>;

interface ActFormProps {
  readonly action: string;
  /** Hidden inputs, before the children. */
  readonly fields?: HiddenValues;
  /** Gets what the form would have posted, with the button that was pressed. */
  readonly onAct: (form: FormData) => void;
  readonly class?: string;
  readonly children: ComponentChildren;
}

export function ActForm({ action, fields = {}, onAct, class: look, children }: ActFormProps) {
  return (
    <form
      class={look}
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
