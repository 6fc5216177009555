/** A menu whose entries are actions: it keeps no value, and shows its prompt again at once. */
import type { ComponentChildren, JSX, TargetedKeyboardEvent } from "preact";
import { useRef } from "preact/hooks";

interface ActionMenuProps {
  readonly id?: string;
  readonly "aria-label"?: string;
  readonly "aria-describedby"?: string;
  readonly disabled?: boolean;
  readonly children: ComponentChildren;
  readonly prompt: string;
  readonly onChoose: (value: string) => void;
}

/** Matches the keys with which a closed `select` moves to another entry. */
const MOVING = /^(Arrow.*|Page.*|Home|End)$/;

/**
 * A closed `select` changes its value at every key, which would act on entries that the user has
 * not seen. So a moving key opens the list instead, and a typed name waits for Enter.
 */
export function ActionMenu({ prompt, onChoose, children, ...rest }: ActionMenuProps): JSX.Element {
  const isTyping = useRef(false);
  const choose = (menu: HTMLSelectElement): void => {
    onChoose(menu.value);
    menu.value = "";
  };
  const onKey = (event: TargetedKeyboardEvent<HTMLSelectElement>): void => {
    const { key, ctrlKey, metaKey, altKey, currentTarget: menu } = event;
    if (ctrlKey || metaKey || altKey) return;
    if (CSS.supports("selector(:open)") && menu.matches(":open")) return;
    if (key === "Enter" && menu.value !== "") {
      event.preventDefault();
      choose(menu);
    } else if (MOVING.test(key) && "showPicker" in menu) {
      event.preventDefault();
      menu.value = "";
      // A menu outside the window cannot open, and a new fault's controls may have pushed it there.
      menu.scrollIntoView({ block: "nearest" });
      menu.showPicker();
    } else if (key === "Escape") menu.value = "";
  };
  // A typed character causes its `change` event before any timer runs. So `isTyping` is true during
  // that event, and false again when the user picks an entry from the list.
  const onCharacter = ({ key }: KeyboardEvent): void => {
    isTyping.current = key !== "Enter";
    setTimeout(() => isTyping.current = false);
  };
  return (
    <select
      {...rest}
      onKeyDown={onKey}
      onKeyUp={({ key, currentTarget: menu }) => {
        // Enter on the typed entry of an open list changes no value, and so causes no other event.
        if (key === "Enter" && menu.value !== "") choose(menu);
      }}
      onKeyPress={onCharacter}
      onPointerDown={({ currentTarget: menu, target }) => {
        if (target === menu) menu.value = "";
      }}
      onBlur={({ currentTarget: menu }) => menu.value = ""}
      onChange={({ currentTarget: menu }) => {
        if (!isTyping.current) choose(menu);
      }}
    >
      <option value="" hidden>{prompt}</option>
      {children}
    </select>
  );
}
