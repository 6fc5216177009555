/**
 * The layout of the free stage: the knobs, the picture, the two shoppers, and a drawer with the
 * time machine's tools.
 */
import type { ComponentChildren } from "preact";
import { useEffect, useRef } from "preact/hooks";
import { QuietButton } from "../../components/buttons.tsx";
import type { RunView } from "../time_machine/protocol.ts";
import { MachineView } from "../time_machine/views/machine_view.tsx";
import { WhyPanel } from "../time_machine/views/why_panel.tsx";
import type { CartStage } from "./cart_stage.ts";
import { Counts } from "./counts.tsx";
import { Knobs, MoreKnobs } from "./knobs.tsx";
import { FIRST_PLOT, queryOf, readPlot } from "./plot.ts";
import { Shoppers } from "./shoppers.tsx";
import { ViewPanel, ViewTabs } from "./view_tabs.tsx";
import { VIEWS } from "./views.ts";
import { type RealCluster, WaysOn } from "./ways_on.tsx";

interface CartViewProps {
  readonly stage: CartStage;
  readonly run: RunView;
  /** True if the drawer is open. */
  readonly isOpen: boolean;
  readonly onToggle: () => void;
  readonly cluster: RealCluster | null;
  readonly examples: ComponentChildren;
}

export function CartView(
  { stage, run, isOpen, onToggle, cluster, examples }: CartViewProps,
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
  // A double click on the story's last button must not press the control that takes its place.
  const isClickedThrough = useRef(stage.isAfterStory);
  const ignoreRepeat = (event: MouseEvent) => {
    isClickedThrough.current &&= event.detail > 1;
    if (!isClickedThrough.current) return;
    event.preventDefault();
    event.stopPropagation();
  };
  const isChanged = queryOf(stage.plot.value) !== queryOf(FIRST_PLOT);
  const isComputingExample = machine.progress.value !== null &&
    queryOf(stage.plot.value) === queryOf(readPlot(VIEWS[view].plot));
  const problem = machine.refusal.value ?? stage.notice.value;
  return (
    <div
      class={`cart is-${view} ${isOpen ? "is-open" : ""} ${isExplaining ? "is-explaining" : ""}`}
      onClickCapture={ignoreRepeat}
    >
      <Head stage={stage} />
      <button
        type="button"
        class="cart-example"
        aria-busy={isComputingExample}
        onClick={() => stage.playExample()}
      >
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
        {view === "quorums" && (
          staging.traffic.length > 0
            ? <Counts stage={stage} run={run} />
            : !isExplaining && <WaysOn cluster={cluster} />
        )}
      </div>
      <div class="cart-knobs">
        <Knobs stage={stage} hasDrawer={isOpen} />
        <p class="cart-more">
          <QuietButton aria-expanded={isOpen} onClick={onToggle}>
            {isOpen ? "Hide" : "Show"} all settings and the debugger
          </QuietButton>
          {isChanged && <QuietButton onClick={() => stage.startAgain()}>Start again</QuietButton>}
        </p>
        {isChanged && <p class="small cart-undo">The browser’s Back undoes a step.</p>}
        {isOpen && <MoreKnobs stage={stage} />}
      </div>
      {isOpen && (
        <section class="cart-drawer" aria-label="The debugger">
          <MachineView machine={machine} run={run} />
          {examples}
        </section>
      )}
    </div>
  );
}

/** The view's heading, the problem that its protocol solves, and what to try. */
function Head({ stage }: Pick<CartViewProps, "stage">) {
  const view = stage.view.value;
  const { heading, problem, invitation } = VIEWS[view];
  const title = useRef<HTMLHeadingElement>(null);
  // The story's last button is gone, so its focus moves here, and a screen reader reads on.
  useEffect(() => {
    if (stage.isAfterStory) title.current?.focus();
  }, []);
  return (
    <header class="cart-head">
      <h1 ref={title} tabIndex={-1}>{heading}</h1>
      <p>
        {problem} {view === "anti-entropy" && stage.beforeComparison}
        {invitation}
      </p>
    </header>
  );
}

/**
 * Scrolls a problem's message into view, because the control that caused it may be far below, in
 * the drawer.
 */
function reveal(element: HTMLElement | null): void {
  element?.scrollIntoView({ block: "nearest" });
}
