/** The time machine's tabs "Events", "Keys" and "Beliefs", beside the picture. */
import { useComputed } from "@preact/signals";
import { QuietButton } from "../../../components/buttons.tsx";
import { DataTable } from "../../../components/data_table.tsx";
import { EmptyState } from "../../../components/states.tsx";
import { VersionLine } from "../../../components/stage/chips.tsx";
import { describeNotation } from "../../../components/stage/clocks.ts";
import { type KeyFrame, NO_BELIEF } from "../../../lib/simulation/time_machine/frame.ts";
import type { Mark, MarkKind } from "../../../lib/simulation/time_machine/marks.ts";
import { formatMs, plural } from "../../../lib/text/format.ts";
import type { RunView } from "../protocol.ts";
import { Scenes } from "../scene.ts";
import type { RunProps, TimeMachine } from "../time_machine.ts";

/** The symbol and the name of each kind of mark. */
const MARK_SIGNS: Readonly<Record<MarkKind, readonly [sign: string, name: string]>> = {
  fault: ["!", "fault"],
  stale: ["‹", "stale read"],
  siblings: ["‖", "siblings"],
  suspicion: ["?", "suspicion"],
  refused: ["✗", "failed request"],
  lost: ["–", "lost write"],
  returned: ["+", "deleted value returned"],
  hint: ["h", "hint"],
  handoff: ["→", "hint delivered"],
  repair: ["=", "repair"],
  change: ["±", "change of members"],
};

const MARKS_SHOWN_MAX = 200;
/** The kinds of marks that stand at the end of one request. */
const ANSWERS: readonly MarkKind[] = ["stale", "siblings", "refused"];
const SELF_EXPLAINING: readonly MarkKind[] = ["fault", "change", "hint", "handoff", "repair"];

/** Lists the run's notable events, each as a button that jumps to it. */
export function MarksPanel({ machine, run }: RunProps) {
  const { marks } = run;
  // The list is limited to the marks just before and after the current time.
  const past = useComputed(() => marks.filter(({ at }) => at <= machine.at.value).length);
  const middle = past.value;
  const from = Math.max(0, Math.min(middle - 100, marks.length - MARKS_SHOWN_MAX));
  const show = ({ at, key, kind, operations }: Mark) => {
    if (key !== undefined) machine.key.value = key;
    machine.follow(ANSWERS.includes(kind) ? operations[0] ?? null : null);
    machine.goTo(at);
  };
  if (marks.length === 0 && run.violations.length > 0) {
    return (
      <EmptyState title="A check failed">
        No client noticed it. Step through the messages, or read the findings in the tab Run.
      </EmptyState>
    );
  }
  if (marks.length === 0) {
    return (
      <EmptyState title="Nothing unusual happened">
        Use the tab Change to disturb the run, and see what happens.
      </EmptyState>
    );
  }
  return (
    <ol class="plain marks">
      {marks.slice(from, from + MARKS_SHOWN_MAX).map((mark, i) => {
        const [sign, name] = MARK_SIGNS[mark.kind];
        return (
          <li key={from + i} class={from + i < middle ? "" : "is-future"}>
            {!SELF_EXPLAINING.includes(mark.kind) && (
              <QuietButton
                class="mark-why"
                aria-label={`Why? ${mark.text}`}
                onClick={() => machine.askWhy(mark)}
              >
                Why?
              </QuietButton>
            )}
            <QuietButton onClick={() => show(mark)}>
              <span class={`mark-sign mark-${mark.kind}`} aria-hidden="true">{sign}</span>
              <span class="mark-time">{formatMs(mark.at / 1_000)}</span>
              <span>
                <span class="unseen">{name}:</span>
                {mark.text}
              </span>
            </QuietButton>
          </li>
        );
      })}
    </ol>
  );
}

export function KeysPanel({ machine, run }: RunProps) {
  const frame = machine.frames.main.value;
  if (frame === null) return null;
  const { keyCount, divergentCount, keys } = frame;
  const allKeys = plural(keyCount, "key");
  const clocks = keys.flatMap(({ key, copies }) =>
    copies.flatMap((copy) => Scenes.of(run, key).versionsIn(copy).map(({ clock }) => clock))
  );
  return (
    <>
      <div class="divergence">
        <meter
          min={0}
          max={Math.max(1, keyCount)}
          value={divergentCount}
          aria-label="Keys whose copies differ"
        />
        <p class="small">
          {divergentCount === 0
            ? `The copies of ${keyCount === 1 ? "the key" : `all ${keyCount} keys`} are equal.`
            : `The copies of ${divergentCount} of ${allKeys} differ. No node knows that.`}
        </p>
      </div>
      <p class="small">{describeNotation(run.scenario.config.mode, clocks)}</p>
      {keys.map((key) => <KeyItem key={key.key} item={key} run={run} isOnly={keys.length === 1} />)}
    </>
  );
}

interface KeyItemProps {
  readonly item: KeyFrame;
  readonly run: RunView;
  readonly isOnly: boolean;
}

function KeyItem({ item: { key, owners, copies, isEqual }, run, isOnly }: KeyItemProps) {
  const scenes = Scenes.of(run, key);
  return (
    <details class="key-copies" open={isOnly || !isEqual || undefined}>
      <summary>
        <code>{key}</code> <span class="small">{isEqual ? "equal" : "differs"}</span>
      </summary>
      <ul class="plain">
        {owners.filter((owner) => !copies.some(({ node }) => node === owner)).map((owner) => (
          <li key={owner}>
            <strong>{owner}</strong> nothing
          </li>
        ))}
        {copies.map((copy) => (
          <li key={copy.node}>
            <strong>{copy.node}</strong>
            <div>
              {copy.siblings === null && "unreadable"}
              {scenes.versionsIn(copy).map((version, i) => <VersionLine key={i} {...version} />)}
              {copy.hintFor.length > 0 && <em>as a hint for {copy.hintFor.join(", ")}</em>}
            </div>
          </li>
        ))}
      </ul>
    </details>
  );
}

/**
 * The matrix of failure detection: each row shows what one node believes about the node in each
 * column.
 */
export function BeliefsPanel({ machine }: { readonly machine: TimeMachine }) {
  const frame = machine.frames.main.value;
  if (frame === null) return null;
  const nodes = frame.nodes.map((node, index) => ({ ...node, index }))
    .filter(({ state }) => state !== "gone" && state !== "spare");
  if (nodes.every(({ beliefs }) => !beliefs.up.includes(0) && beliefs.phi.every(Number.isNaN))) {
    return (
      <EmptyState title="No node suspects another">
        Gossip is off in this run, so only failed calls make a node suspicious.
      </EmptyState>
    );
  }
  const rows = nodes.map(({ id, state, beliefs }) => [
    id,
    ...nodes.map((other) => {
      if (other.id === id) return "";
      const up = beliefs.up[other.index];
      if (state !== "up" || up === NO_BELIEF) return null;
      const phi = beliefs.phi[other.index] ?? NaN;
      return `${up === 1 ? "up" : "DOWN"}${Number.isNaN(phi) ? "" : ` ${phi.toFixed(1)}`}`;
    }),
  ]);
  return (
    <>
      <p class="small">
        Each row shows what one node believes of the others, with phi, its suspicion. Above the
        threshold it takes the other one for dead.
      </p>
      <DataTable
        label="Who believes what of whom"
        columns={["believes", ...nodes.map(({ id }) => id)]}
        rows={rows}
      />
    </>
  );
}
