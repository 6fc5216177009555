/** The menu of a node, the same on every page: what the node holds, and what can be done to it. */
import { useEffect, useRef } from "preact/hooks";
import { listed } from "../../lib/text/format.ts";
import { InlineChip } from "./chips.tsx";
import type { SceneNode } from "./scene.ts";

/** In the order of the menu. A page offers those that it allows, and that suit the node's state. */
const TITLES = {
  crash: "Crash",
  restart: "Restart",
  pause: "Pause",
  resume: "Resume",
  cut: "Cut off",
  move: "Move across the split",
  clock: "Clock +1 min",
  wipe: "Wipe its disk",
  remove: "Remove",
} as const;

export type NodeAct = keyof typeof TITLES;

export interface NodeActs {
  readonly offered: (id: string) => readonly NodeAct[];
  readonly apply: (act: NodeAct, id: string) => void;
}

interface NodeMenuProps {
  readonly node: SceneNode;
  readonly acts: NodeActs | undefined;
  readonly onClose: () => void;
  /** The person has turned to something else. */
  readonly onLeave: () => void;
}

export function NodeMenu({ node, acts, onClose, onLeave }: NodeMenuProps) {
  const { id, state, role, copy, notes } = node;
  const menu = useRef<HTMLDivElement>(null);
  useEffect(() => menu.current?.querySelector("button")?.focus({ preventScroll: true }), [id]);
  useEffect(() => {
    // A node opens and closes its menu by itself.
    const leave = ({ target }: Event) =>
      target instanceof Element && target.closest(".node-menu, .stage-node") === null && onLeave();
    for (const type of ["click", "focusin"]) addEventListener(type, leave);
    return () => ["click", "focusin"].forEach((type) => removeEventListener(type, leave));
  }, []);
  const offered = state === "gone" ? [] : acts?.offered(id) ?? [];
  const facts = [
    state,
    ...role === null ? [] : [role],
    ...copy?.isStale ? ["stale"] : [],
    ...copy?.hintFor.length ? [`keeps a hint for ${listed(copy.hintFor)}`] : [],
    ...notes,
  ];
  return (
    <div
      class="node-menu"
      ref={menu}
      role="dialog"
      aria-label={`Menu of ${id}`}
      onKeyDown={(event) => event.key === "Escape" && onClose()}
    >
      <p>
        <b>{id}</b> {facts.join(", ")}
      </p>
      {copy?.versions.map((version, i) => (
        <p key={i}>
          <InlineChip chip={version} /> {version.text} <code>{version.clock}</code>
        </p>
      ))}
      <div class="buttons">
        {(Object.keys(TITLES) as NodeAct[]).filter((act) => offered.includes(act)).map((act) => (
          <button
            key={act}
            type="button"
            class="secondary"
            onClick={() => {
              acts?.apply(act, id);
              onClose();
            }}
          >
            {TITLES[act]}
          </button>
        ))}
        <button type="button" class="quiet" onClick={onClose}>Close</button>
      </div>
    </div>
  );
}
