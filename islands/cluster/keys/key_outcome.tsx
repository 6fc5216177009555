/**
 * Shows the result of the last request: a value, siblings to reconcile, an acknowledgement, or a
 * problem.
 */
import { useMemo } from "preact/hooks";
import { ActForm, HiddenFields } from "../../../components/act_form.tsx";
import { ProblemNote } from "../../../components/problem_note.tsx";
import { InlineChip } from "../../../components/stage/chips.tsx";
import { describeNotation } from "../../../components/stage/clocks.ts";
import { sameDot } from "../../../lib/dynamo/versions/versions.ts";
import { formatBytes, plural } from "../../../lib/text/format.ts";
import type { ModelProps } from "../cluster_model.ts";
import { drawnVersions, notationOf } from "./drawn_versions.ts";
import type { KeyRequestResult, ReadResult } from "./keys_model.ts";
import { type SiblingCard, unionOf } from "./siblings.ts";

export function KeyOutcome({ model }: ModelProps) {
  const outcome = model.keys.outcome.value;
  switch (outcome?.kind) {
    case "problem":
      return <ProblemNote problem={outcome.problem} />;
    case "written":
      return <Written outcome={outcome} />;
    case "read":
      return <Read model={model} read={outcome.read} />;
    default:
      return null;
  }
}

function Written(
  { outcome }: { readonly outcome: Extract<KeyRequestResult, { kind: "written" }> },
) {
  const { written, method } = outcome;
  return (
    <div class="outcome">
      <h3>{method === "put" ? "Stored" : "Deleted"}: {written.key}</h3>
      <p>
        Coordinated by {written.coordinator}. Committed on{" "}
        <strong>{written.acks.join(", ")}</strong> before the client was answered.
        {written.hints.map(({ holder, for: owner }) =>
          ` ${holder} keeps a hint for ${owner} until ${owner} is back.`
        )}
        {method === "delete" && " The key now holds a tombstone."}
      </p>
    </div>
  );
}

function Read({ model, read }: ModelProps & { readonly read: ReadResult }) {
  const from = read.coordinator === null ? "" : `, read through ${read.coordinator}`;
  if (read.siblings.length === 0) {
    return (
      <div class="outcome">
        <h3>No such key: {read.key}</h3>
        <p>
          {read.context === null
            ? `No node that answered has it${from}.`
            : `It was deleted${from}. A put with this context replaces the tombstone.`}
        </p>
      </div>
    );
  }
  if (read.siblings.length === 1) {
    return (
      <div class="outcome">
        <h3>{read.key}</h3>
        {read.siblings.map((card, i) => <Version key={i} model={model} read={read} card={card} />)}
        <p class="small">One version{from}.</p>
      </div>
    );
  }
  return <Siblings model={model} read={read} />;
}

interface VersionProps extends ModelProps {
  readonly read: ReadResult;
  readonly card: SiblingCard;
}

/**
 * Shows concurrent versions side by side. The user replaces them all by keeping one or writing a
 * merged value.
 */
function Siblings({ model, read }: ModelProps & { readonly read: ReadResult }) {
  const action = `/clusters/${model.cluster.value.id}/kv`;
  const replacing = { key: read.key, context: read.context ?? "", useContext: "on" };
  const keep = (value: string) => void model.keys.reconcile(value);
  const union = unionOf(read.siblings);
  const { mode } = model.cluster.value.config;
  const clocks = notationOf(mode, model.keys.history.of(read.key));
  const clockOf = ({ dot, seen }: SiblingCard) => clocks.of({ dot, ...seen });
  return (
    <div class="outcome">
      <h3>{plural(read.siblings.length, "sibling")} of {read.key}</h3>
      <p>
        These values were written concurrently: no writer had seen another’s. The store keeps all
        until you replace them.
      </p>
      <div class="siblings">
        {read.siblings.map((card, i) => (
          <ActForm
            key={i}
            class="sibling"
            action={action}
            onAct={() => keep(card.text)}
          >
            <Version model={model} read={read} card={card} />
            <HiddenFields fields={{ ...replacing, value: card.text }} />
            {card.isText && (
              <button type="submit" name="op" value="put" class="secondary">
                Keep this one
              </button>
            )}
          </ActForm>
        ))}
      </div>
      <p class="small">{describeNotation(mode, read.siblings.map(clockOf))}</p>
      {union !== null && (
        <>
          <ActForm
            class="merge"
            action={action}
            fields={{ ...replacing, value: union.text }}
            onAct={() => keep(union.text)}
          >
            <button type="submit" name="op" value="put" class="secondary">
              Keep all {union.count} {union.of}
            </button>
          </ActForm>
          <ActForm
            class="merge"
            action={action}
            fields={replacing}
            onAct={(form) => keep(String(form.get("value") ?? ""))}
          >
            <label>
              Or merge them by hand
              <textarea
                name="value"
                rows={Math.min(8, union.text.split("\n").length + 1)}
                defaultValue={union.text}
              />
            </label>
            <button type="submit" name="op" value="put">Write the merged value</button>
          </ActForm>
        </>
      )}
    </div>
  );
}

function Version({ model, read, card }: VersionProps) {
  const known = model.keys.history.of(read.key);
  const { mode } = model.cluster.value.config;
  const drawn = useMemo(() => drawnVersions(mode, known), [known])
    .find(({ version }) => sameDot(version.dot, card.dot));
  return (
    <>
      {drawn !== undefined && (
        <p class="version-line">
          <InlineChip chip={drawn.chip} /> {drawn.clock !== "" && <code>{drawn.clock}</code>}
        </p>
      )}
      <pre
        class={card.isText ? "value" : "value value-binary"}
      >{card.text === "" ? " " : card.text}</pre>
      <p class="small">
        {formatBytes(card.bytes)}, <code>{card.contentType}</code>
        {!card.isText && ", shown as hex"}
      </p>
    </>
  );
}
