/**
 * The menu of a node, the same on every page. It shows the node's versions and the actions on the
 * node.
 */
import type { ButtonHTMLAttributes } from "preact";
import { useEffect, useRef } from "preact/hooks";
import { listed } from "../../lib/text/format.ts";
import { QuietButton } from "../buttons.tsx";
import { VersionLine } from "./chips.tsx";
import { MENU_ACTS, type NodeAct, type NodeActs } from "./node_acts.ts";
import type { SceneNode } from "./scene.ts";

interface NodeMenuProps {
  readonly node: SceneNode;
  readonly acts: NodeActs | undefined;
  readonly onClose: () => void;
  /** Is called when the user clicks or moves the focus outside the menu. */
  readonly onLeave: () => void;
}

export function NodeMenu({ node, acts, onClose, onLeave }: NodeMenuProps) {
  const { id, state, role, copy, notes } = node;
  const menu = useRef<HTMLDivElement>(null);
  useEffect(() => menu.current?.querySelector<HTMLElement>("button:enabled")?.focus(), [id]);
  useEffect(() => {
    // A click on a node does not count as leaving, because the node's own handler toggles the menu.
    const leave = ({ target }: Event) =>
      target instanceof Element && target.closest(".node-menu, .stage-node") === null && onLeave();
    // The listeners run in the capture phase, so that the same click can then open another node's
    // menu.
    for (const type of ["click", "focusin"]) addEventListener(type, leave, true);
    return () => ["click", "focusin"].forEach((type) => removeEventListener(type, leave, true));
  }, []);
  const buttonOf = (act: NodeAct): ButtonHTMLAttributes => ({
    type: "button",
    onClick() {
      acts?.apply(act, id);
      onClose();
    },
  });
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
      {copy?.versions.map((version, i) => <VersionLine key={i} {...version} />)}
      <div class="buttons">
        {acts !== undefined && state !== "gone" && (
          <ActButtons id={id} acts={acts} buttonOf={buttonOf} />
        )}
        <QuietButton onClick={onClose}>Close</QuietButton>
      </div>
    </div>
  );
}

interface ActButtonsProps {
  readonly id: string;
  readonly acts: NodeActs;
  readonly buttonOf: (act: NodeAct) => ButtonHTMLAttributes;
}

export function ActButtons({ id, acts, buttonOf }: ActButtonsProps) {
  const offered = acts.offered(id);
  return (Object.keys(MENU_ACTS) as NodeAct[]).filter((act) => offered.includes(act)).map((act) => {
    const { title, why } = MENU_ACTS[act];
    const loss = acts.lossBy?.(act, id) ?? null;
    const button = (
      <button key={act} class="secondary" title={why} disabled={acts.isBusy} {...buttonOf(act)}>
        {title}
      </button>
    );
    return loss === null ? button : (
      <details key={`${act} ${id}`} class="confirm">
        <summary>{title} …</summary>
        <p class="problem">{loss}</p>
        {button}
      </details>
    );
  });
}
