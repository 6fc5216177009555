/**
 * The time machine: the protocol in slow motion, in both directions. The simulator runs in a worker
 * of this page, with the same code as the real nodes.
 */
import { useEffect, useMemo } from "preact/hooks";
import { EmptyState, LoadingState } from "../components/states.tsx";
import { commandLine } from "../lib/text/command.ts";
import { type Example, EXAMPLES } from "./simulate/timeline/examples.ts";
import { LinkError, readLink } from "./simulate/timeline/link.ts";
import type { TimeMachine } from "./simulate/timeline/session.ts";
import { createMachine, everyFrame, MachineView } from "./simulate/machine_view.tsx";

export interface SimulatePageProps {
  /** The address of the worker's script; null without scripts. */
  readonly script: string | null;
}

export default function SimulatePage({ script }: SimulatePageProps) {
  const machine = useMemo(() => createMachine(script), []);
  const open = (chosen: Example) => machine?.open(chosen.scenario);
  useEffect(() => {
    if (machine === null) return;
    void openFirst(machine, () => open(EXAMPLES[0] as Example));
    return everyFrame((ms) => machine.tick(ms));
  }, []);
  const run = machine?.main.value ?? null;
  // A file or a link may have replaced the example that was chosen last.
  const example = EXAMPLES.find(({ scenario }) => scenario.name === run?.scenario.name);
  return (
    <div class="simulate">
      <header class="lede">
        <h1>Time machine</h1>
        <p>
          Watch the real protocol code in slow motion, go back, and change one thing.
        </p>
      </header>
      <ul class="presets" aria-label="Examples">
        {EXAMPLES.map((each) => (
          <li key={each.id}>
            <button
              type="button"
              class="quiet js-only"
              aria-pressed={example === each}
              onClick={() => open(each)}
            >
              {each.title}
            </button>
            <span class="no-js-only">
              <strong>{each.title}.</strong> {each.about}
            </span>
          </li>
        ))}
      </ul>
      {machine === null || run === null ? <Waiting machine={machine} /> : (
        <MachineView
          machine={machine}
          run={run}
          about={example?.about ?? null}
        />
      )}
    </div>
  );
}

function Waiting({ machine }: { readonly machine: TimeMachine | null }) {
  const refusal = machine?.refusal.value ?? null;
  if (refusal !== null) return <p class="problem" role="alert">{refusal}</p>;
  return (
    <>
      <div class="js-only">
        <LoadingState>Running the simulation</LoadingState>
      </div>
      <div class="no-js-only">
        <EmptyState title="This page needs scripts">
          The simulator runs in your browser. Without scripts, run it in a terminal:{" "}
          <code>{commandLine("simulate")}</code>.
        </EmptyState>
      </div>
    </>
  );
}

/** Opens the run of the page's link, or else the first example. */
async function openFirst(machine: TimeMachine, otherwise: () => void): Promise<void> {
  try {
    const linked = await readLink(location.hash);
    if (linked === null) otherwise();
    else machine.open(linked.scenario, linked);
  } catch (error) {
    if (!(error instanceof LinkError)) throw error;
    machine.refusal.value = error.message;
  }
}
