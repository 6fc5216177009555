/** One cart and two shoppers: knobs, the picture, the shoppers, and a drawer with all the rest. */
import type { ComponentChildren } from "preact";
import { useRef } from "preact/hooks";
import { QuietButton } from "../../components/buttons.tsx";
import type { NodeActs } from "../../components/stage/node_acts.ts";
import type { RunView } from "../time_machine/protocol.ts";
import { Scrubber, useKeys } from "../time_machine/views/controls.tsx";
import { MachineView } from "../time_machine/views/machine_view.tsx";
import { WhyPanel } from "../time_machine/views/why_panel.tsx";
import type { CartStage } from "./cart_stage.ts";
import { Counts } from "./counts.tsx";
import { Knobs, MoreKnobs } from "./knobs.tsx";
import { actOf } from "./scenario.ts";
import { Shoppers } from "./shoppers.tsx";
import { ViewPanel, ViewTabs } from "./view_tabs.tsx";
import { VIEWS } from "./views.ts";

interface CartViewProps {
  readonly stage: CartStage;
  readonly run: RunView;
  /** Of the drawer. */
  readonly isOpen: boolean;
  readonly onToggle: () => void;
  readonly head: ComponentChildren;
  /** The line that leads to a real cluster. */
  readonly onward: ComponentChildren;
  readonly examples: ComponentChildren;
}

export function CartView({ stage, run, isOpen, onToggle, head, onward, examples }: CartViewProps) {
  const { machine } = stage;
  const staging = stage.staging.value;
  const view = stage.view.value;
  const asker = useRef<Element | null>(null);
  useKeys(machine);
  const acts: NodeActs = {
    offered: (id) => staging.at(stage.now / 1_000).offered(id, stage.plot.value.knobs.n),
    apply: (act, id) => stage.act(actOf(act), id),
  };
  const isExplaining = machine.why.value !== null;
  const close = () => {
    stage.closeWhy();
    // The button is hidden until the page is drawn again.
    requestAnimationFrame(() => (asker.current as HTMLElement | null)?.focus());
  };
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
        <ViewTabs stage={stage} run={run} acts={acts} />
      </figure>
      <div
        class="cart-people"
        onClickCapture={({ target }) => !isExplaining && (asker.current = target as Element)}
      >
        {problem !== null && (
          <p key={problem} ref={reveal} class="problem" role="alert">{problem}</p>
        )}
        {view !== "hashing" && view !== "gossip" && <Shoppers stage={stage} run={run} />}
        <ViewPanel stage={stage} run={run} acts={acts} />
        <WhyPanel machine={machine} onClose={close} />
        {view === "quorums" && staging.traffic.length > 0 && <Counts stage={stage} run={run} />}
      </div>
      <div class="cart-knobs">
        <Knobs stage={stage} hasDrawer={isOpen} />
        {!isOpen && (
          <div class="cart-time">
            <QuietButton onClick={() => machine.toggle()}>
              {machine.playing.value ? "Stop" : "Play"}
            </QuietButton>
            <Scrubber machine={machine} run={run} />
          </div>
        )}
        <p class="cart-more">
          <QuietButton onClick={() => stage.startAgain()}>
            Start again
          </QuietButton>
          <QuietButton aria-expanded={isOpen} onClick={onToggle}>
            {isOpen ? "Close drawer" : "Open drawer"}
          </QuietButton>
        </p>
        {isOpen ? <MoreKnobs stage={stage} /> : onward}
      </div>
      {isOpen && (
        <section class="cart-drawer" aria-label="The drawer">
          <MachineView machine={machine} run={run} isDrawer />
          {examples}
        </section>
      )}
    </div>
  );
}

/** What has caused a problem may be far below, in the drawer. */
function reveal(element: HTMLElement | null): void {
  element?.scrollIntoView({ block: "nearest" });
}
