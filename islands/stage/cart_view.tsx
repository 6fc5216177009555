/**
 * The layout of the front page: the knobs, the picture, the two shoppers, and a drawer with the
 * time machine's tools.
 */
import type { ComponentChildren } from "preact";
import { useRef } from "preact/hooks";
import { QuietButton } from "../../components/buttons.tsx";
import type { RunView } from "../time_machine/protocol.ts";
import { MachineView } from "../time_machine/views/machine_view.tsx";
import { WhyPanel } from "../time_machine/views/why_panel.tsx";
import type { CartStage } from "./cart_stage.ts";
import { Counts } from "./counts.tsx";
import { Knobs, MoreKnobs } from "./knobs.tsx";
import { FIRST_PLOT, queryOf } from "./plot.ts";
import { Shoppers } from "./shoppers.tsx";
import { ViewPanel, ViewTabs } from "./view_tabs.tsx";
import { VIEWS } from "./views.ts";

interface CartViewProps {
  readonly stage: CartStage;
  readonly run: RunView;
  /** True if the drawer is open. */
  readonly isOpen: boolean;
  readonly onToggle: () => void;
  readonly head: ComponentChildren;
  /** The link to a real cluster, which is shown in the first view. */
  readonly clusterLink: ComponentChildren;
  readonly examples: ComponentChildren;
}

export function CartView(
  { stage, run, isOpen, onToggle, head, clusterLink, examples }: CartViewProps,
) {
  const { machine } = stage;
  const staging = stage.staging.value;
  const view = stage.view.value;
  const asker = useRef<Element | null>(null);
  const isExplaining = machine.why.value !== null;
  const close = () => {
    stage.closeWhy();
    // The focus returns to the "Why?" button after the next render, because the button is hidden
    // until then.
    requestAnimationFrame(() => (asker.current as HTMLElement | null)?.focus());
  };
  const isChanged = queryOf(stage.plot.value) !== queryOf(FIRST_PLOT);
  const problem = machine.refusal.value ?? stage.notice.value;
  return (
    <div
      class={`cart is-${view} ${isOpen ? "is-open" : ""} ${isExplaining ? "is-explaining" : ""}`}
    >
      {head}
      <button type="button" class="cart-example" onClick={() => stage.playExample()}>
        Example: {VIEWS[view].example}
      </button>
      <figure>
        <ViewTabs stage={stage} run={run} hasSpeed={isOpen} />
      </figure>
      <div
        class="cart-people"
        onClickCapture={({ target }) => {
          if (!isExplaining) asker.current = target as Element;
        }}
      >
        {problem !== null && (
          <p key={problem} ref={reveal} class="problem" role="alert">{problem}</p>
        )}
        {view !== "hashing" && view !== "gossip" && <Shoppers stage={stage} run={run} />}
        <ViewPanel stage={stage} run={run} />
        <WhyPanel machine={machine} onClose={close} />
        {view === "quorums" && staging.traffic.length > 0 && <Counts stage={stage} run={run} />}
      </div>
      <div class="cart-knobs">
        <Knobs stage={stage} hasDrawer={isOpen} />
        <p class="cart-more">
          <QuietButton aria-expanded={isOpen} onClick={onToggle}>
            {isOpen ? "Close drawer" : "Open drawer"}
          </QuietButton>
          {isChanged && <QuietButton onClick={() => stage.startAgain()}>Start again</QuietButton>}
        </p>
        {isChanged && <p class="small cart-undo">The browser’s Back undoes a step.</p>}
        {isOpen ? <MoreKnobs stage={stage} /> : view === "quorums" && clusterLink}
      </div>
      {isOpen && (
        <section class="cart-drawer" aria-label="The drawer">
          <MachineView machine={machine} run={run} />
          {examples}
        </section>
      )}
    </div>
  );
}

/**
 * Scrolls a problem's message into view, because the control that caused it may be far below, in
 * the drawer.
 */
function reveal(element: HTMLElement | null): void {
  element?.scrollIntoView({ block: "nearest" });
}
