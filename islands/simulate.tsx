/**
 * The sandbox, and the time machine as its debugger: the protocol in slow motion, in both directions.
 * The simulator runs in a worker of this page, with the same code as the real nodes.
 */
import { useSignal, useSignalEffect } from "@preact/signals";
import { useEffect, useMemo } from "preact/hooks";
import { EmptyState, LoadingState } from "../components/states.tsx";
import { commandLine } from "../lib/text/command.ts";
import { type Example, EXAMPLES } from "./simulate/timeline/examples.ts";
import { LinkError, readLink } from "./simulate/timeline/link.ts";
import { SPEED_FIRST, type TimeMachine } from "./simulate/timeline/session.ts";
import { createMachine, everyFrame, MachineView } from "./simulate/machine_view.tsx";
import { Sandbox } from "./simulate/sandbox/sandbox.ts";
import { SandboxView } from "./simulate/sandbox/sandbox_view.tsx";

export interface SimulatePageProps {
  /** The address of the worker's script; null without scripts. */
  readonly script: string | null;
}

export default function SimulatePage({ script }: SimulatePageProps) {
  const machine = useMemo(() => createMachine(script), []);
  const sandbox = useMemo(() => machine && new Sandbox(machine, prefersStillness()), []);
  const isDebugging = useSignal(false);
  const debug = () => {
    if (machine === null) return;
    isDebugging.value = true;
    machine.playing.value = false;
    machine.speed.value = SPEED_FIRST;
  };
  const play = () => {
    isDebugging.value = false;
    sandbox?.enter();
  };
  const open = (chosen: Example) => {
    debug();
    machine?.open(chosen.scenario);
  };
  useEffect(() => {
    if (machine === null) return;
    void openLink(machine).then((isLinked) => isLinked ? debug() : play());
    return everyFrame((ms) => machine.tick(ms));
  }, []);
  // Only the debugger shows two runs, or a single message.
  useSignalEffect(() => {
    if ((machine?.other.value ?? machine?.message.value) && !isDebugging.peek()) debug();
  });
  const run = machine?.main.value ?? null;
  // A file or a link may have replaced the example that was chosen last.
  const example = EXAMPLES.find(({ scenario }) => scenario.name === run?.scenario.name);
  const [title, about, other] = isDebugging.value
    ? [
      "Time machine",
      "Step through the messages, go back, and change one thing.",
      "To the sandbox",
    ]
    : ["Sandbox", "Dynamo’s real code in slow motion. Break it.", "Open the debugger"];
  return (
    <div class="simulate">
      <header class="lede">
        <h1>{title}</h1>
        <p>{about}</p>
        <button
          type="button"
          class="secondary js-only"
          onClick={isDebugging.value ? play : debug}
        >
          {other}
        </button>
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
      {sandbox === null || run === null
        ? <Waiting machine={machine} />
        : isDebugging.value
        ? <MachineView machine={sandbox.machine} run={run} about={example?.about ?? null} />
        : <SandboxView sandbox={sandbox} run={run} />}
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

function prefersStillness(): boolean {
  return matchMedia("(prefers-reduced-motion: reduce)").matches;
}

/** Opens the run of the page's link. Resolves with whether the address has one, even a broken one. */
async function openLink(machine: TimeMachine): Promise<boolean> {
  try {
    const linked = await readLink(location.hash);
    if (linked !== null) machine.open(linked.scenario, linked);
    return linked !== null;
  } catch (error) {
    if (!(error instanceof LinkError)) throw error;
    machine.refusal.value = error.message;
    return true;
  }
}
