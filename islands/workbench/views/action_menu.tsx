/** A menu whose entries are actions: it keeps no value, and shows its prompt again at once. */
import type { ComponentChildren, JSX, TargetedKeyboardEvent } from "preact";

interface ActionMenuProps {
  readonly id?: string;
  readonly "aria-label"?: string;
  readonly "aria-describedby"?: string;
  readonly disabled?: boolean;
  readonly children: ComponentChildren;
  readonly prompt: string;
  readonly onChoose: (value: string) => void;
}

/** Matches the keys with which a closed `select` changes its value: a character, or a move. */
const CHOOSING = /^(\S|Arrow.*|Page.*|Home|End)$/u;

export function ActionMenu({ prompt, onChoose, children, ...rest }: ActionMenuProps): JSX.Element {
  // Such a key would act on an entry that the user has not seen, so it opens the list instead.
  const openList = (event: TargetedKeyboardEvent<HTMLSelectElement>): void => {
    const { key, ctrlKey, metaKey, altKey, currentTarget: menu } = event;
    if (!CHOOSING.test(key) || ctrlKey || metaKey || altKey || !("showPicker" in menu)) return;
    if (CSS.supports("selector(:open)") && menu.matches(":open")) return;
    event.preventDefault();
    menu.showPicker();
  };
  return (
    <select
      {...rest}
      onKeyDown={openList}
      onChange={({ currentTarget: menu }) => {
        onChoose(menu.value);
        menu.value = "";
      }}
    >
      <option value="" hidden>{prompt}</option>
      {children}
    </select>
  );
}
