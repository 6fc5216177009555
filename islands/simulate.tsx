/**
 * The front page, at `/` and at `/simulate`. It shows a simulated cluster with one cart and two
 * shoppers, or any other run. The simulator runs in a worker of this page, with the real nodes'
 * protocol code.
 */
import { useEffect, useMemo } from "preact/hooks";
import { QuietButton, SecondaryButton } from "../components/buttons.tsx";
import { prefersReducedMotion } from "../components/motion.ts";
import { FailureText } from "../components/failure_text.tsx";
import { EmptyState, LoadingState } from "../components/states.tsx";
import { commandLine } from "../lib/text/command.ts";
import { Address } from "./stage/address.ts";
import { CartStage } from "./stage/cart_stage.ts";
import { CartView } from "./stage/cart_view.tsx";
import { ViewPanel, ViewTabs } from "./stage/view_tabs.tsx";
import { FIRST_VIEW, VIEWS } from "./stage/views.ts";
import { createMachine, MachineView, useTicks } from "./time_machine/views/machine_view.tsx";
import { EXAMPLES } from "./time_machine/examples.ts";

export interface SimulatePageProps {
  /** The URL of the worker's script. Null if the page is served without scripts. */
  readonly script: string | null;
  readonly isDrawerOpen: boolean;
  /**
   * A real cluster of this dashboard to link to, with the URL of a running node, or the reason why
   * it did not start.
   */
  readonly cluster: {
    readonly id: string;
    readonly url: string | null;
    readonly failure: string | null;
  } | null;
}

export default function SimulatePage({ script, isDrawerOpen, cluster }: SimulatePageProps) {
  const address = useMemo(() => {
    const machine = createMachine(script);
    return machine && new Address(new CartStage(machine, prefersReducedMotion()), isDrawerOpen);
  }, []);
  useEffect(() => address?.follow(), []);
  useTicks(address?.stage.machine);
  const run = address?.stage.machine.main.value ?? null;
  const clusterLink = cluster && <RealCluster {...cluster} />;
  if (address === null || run === null) {
    return (
      <div class="cart">
        <Head />
        <Waiting address={address} />
        <div class="cart-knobs">{clusterLink}</div>
      </div>
    );
  }
  const { stage } = address;
  const { machine } = stage;
  // The example is identified by the run's name, because a file or a link may have replaced the one
  // that was chosen.
  const example = EXAMPLES.find(({ scenario }) => scenario.name === run.scenario.name);
  const examples = (
    <ul class="plain presets examples" aria-label="Examples">
      {EXAMPLES.map((each) => (
        <li key={each.id}>
          <QuietButton
            aria-pressed={example === each}
            onClick={() => address.go(`?example=${each.id}`)}
          >
            {each.title}
          </QuietButton>
        </li>
      ))}
    </ul>
  );
  if (stage.isOwn.value) {
    return (
      <CartView
        stage={stage}
        run={run}
        isOpen={address.isDrawerOpen.value}
        onToggle={() => address.toggleDrawer()}
        head={<Head stage={stage} />}
        clusterLink={clusterLink}
        examples={examples}
      />
    );
  }
  return (
    <div class="simulate">
      <header class="lede">
        <h1>Time machine</h1>
        <p>Step through a run, and change it.</p>
        <SecondaryButton onClick={() => address.backToCart()}>Back to the cart</SecondaryButton>
      </header>
      {examples}
      {example !== undefined && <p class="time-about">{example.about}</p>}
      <MachineView
        machine={machine}
        run={run}
        picture={<ViewTabs stage={stage} run={run} hasSpeed />}
        aside={<ViewPanel stage={stage} run={run} />}
        onCloseWhy={() => stage.closeWhy()}
      />
    </div>
  );
}

function Head({ stage }: { readonly stage?: CartStage }) {
  const view = stage?.view.value ?? FIRST_VIEW;
  return (
    <header class="cart-head">
      <h1>One cart, two shoppers</h1>
      <p>
        {view === FIRST_VIEW && "Dynamo keeps Amazon’s carts working despite failures. "}
        {view === "anti-entropy" && stage?.beforeComparison}
        {VIEWS[view].invitation}
      </p>
    </header>
  );
}

function RealCluster({ id, url, failure }: NonNullable<SimulatePageProps["cluster"]>) {
  return (
    <div class="cart-real">
      <a href={`/clusters/${id}`}>Real cluster: {id}</a>
      {url !== null && <p class="curl">curl -X PUT -d milk {url}/kv/cart</p>}
      {failure !== null && (
        <div class="problem">
          <strong>It did not start</strong>
          <FailureText text={failure} />
        </div>
      )}
    </div>
  );
}

function Waiting({ address }: { readonly address: Address | null }) {
  const refusal = address?.stage.machine.refusal.value ?? null;
  return (
    <figure>
      {refusal !== null && (
        <p class="problem" role="alert">
          {refusal} <a href="/">Start with the cart</a>
        </p>
      )}
      <div class="js-only">
        {refusal === null && <LoadingState>Running the simulation</LoadingState>}
      </div>
      <div class="no-js-only">
        <EmptyState title="This page needs scripts">
          The simulator runs in your browser. Without scripts, run it in a terminal:{" "}
          <code>{commandLine("simulate")}</code>.
        </EmptyState>
      </div>
    </figure>
  );
}
