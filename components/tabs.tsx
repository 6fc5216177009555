/**
 * Tabs that follow the WAI-ARIA pattern: the arrow keys, Home and End select a tab. Without
 * scripts, all panels are shown one below the other, each with its title.
 */
import type { ComponentChildren } from "preact";

interface Tab {
  /** The tab's id. It is also the HTML id of its panel, so that links can point to the panel. */
  readonly id: string;
  readonly title: string;
  readonly content: ComponentChildren;
}

interface TabsProps {
  /** The accessible name of the tab list. */
  readonly label: string;
  readonly tabs: readonly Tab[];
  readonly selected: string;
  readonly onSelect: (id: string) => void;
}

export function Tabs({ label, tabs, selected, onSelect }: TabsProps) {
  const move = (event: KeyboardEvent & { readonly currentTarget: HTMLElement }) => {
    const now = tabs.findIndex(({ id }) => id === selected);
    const next = nextIndex(event.key, now, tabs.length);
    const tab = next === null ? undefined : tabs[next];
    if (tab === undefined) return;
    event.preventDefault();
    onSelect(tab.id);
    event.currentTarget.querySelector<HTMLElement>(`#${tab.id}-tab`)?.focus();
  };
  return (
    <div class="tabs">
      <div class="tab-list js-only" role="tablist" aria-label={label} onKeyDown={move}>
        {tabs.map(({ id, title }) => (
          <button
            key={id}
            type="button"
            role="tab"
            id={`${id}-tab`}
            aria-controls={id}
            aria-selected={id === selected}
            tabIndex={id === selected ? 0 : -1}
            onClick={() => onSelect(id)}
          >
            {title}
          </button>
        ))}
      </div>
      {tabs.map(({ id, title, content }) => (
        <section
          key={id}
          id={id}
          role="tabpanel"
          aria-labelledby={`${id}-tab`}
          class={id === selected ? "" : "tab-hidden"}
        >
          <h2 class="tab-title">{title}</h2>
          {content}
        </section>
      ))}
    </div>
  );
}

/** Returns the index of the tab that a key press selects, or null if the key selects none. */
function nextIndex(key: string, now: number, count: number): number | null {
  switch (key) {
    case "ArrowRight":
      return (now + 1) % count;
    case "ArrowLeft":
      return (now + count - 1) % count;
    case "Home":
      return 0;
    case "End":
      return count - 1;
    default:
      return null;
  }
}
