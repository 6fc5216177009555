/**
 * The form that puts, gets and deletes one key. The drawer shows the result, replica by replica.
 */
import { ActForm, HiddenFields } from "../../../components/act_form.tsx";
import { countOptions, SelectField } from "../../../components/fields.tsx";
import type { ModelProps } from "../cluster_model.ts";
import { KeyPlace } from "./key_place.tsx";

export function KeysPanel({ model }: ModelProps) {
  const { keys } = model;
  const { id, isAttached, warnings } = model.cluster.value;
  const submit = (form: FormData) => {
    model.selection.value = { kind: "key", key: keys.key.value };
    const op = form.get("op");
    if (op === "put") void keys.put();
    else if (op === "sibling") void keys.putSibling();
    else if (op === "delete") void keys.remove();
    else void keys.get();
  };
  return (
    <ActForm class="key-form" action={`/clusters/${id}/kv`} onAct={submit}>
      {isAttached && (
        <p class="small suspected">
          This cluster is attached: a put or a delete changes its real data. {warnings.join(" ")}
        </p>
      )}
      <label>
        Key
        <input
          name="key"
          type="text"
          required
          maxLength={1024}
          autoComplete="off"
          spellcheck={false}
          value={keys.key.value}
          onInput={(event) => model.typeKey(event.currentTarget.value)}
          aria-describedby="key-place"
        />
      </label>
      <KeyPlace model={model} />
      <label>
        Value
        <textarea
          name="value"
          rows={2}
          value={keys.value.value}
          onInput={(event) => keys.value.value = event.currentTarget.value}
        />
      </label>
      <div class="buttons">
        {BUTTONS.map(({ op, label, className }) => (
          <button
            key={op}
            type="submit"
            name="op"
            value={op}
            class={className}
            aria-busy={keys.busy.value === op}
          >
            {label}
          </button>
        ))}
      </div>
      <ContextNote model={model} />
      <KeyOptions model={model} />
    </ActForm>
  );
}

const BUTTONS = [
  { op: "get", label: "Get", className: undefined },
  { op: "put", label: "Put", className: "secondary" },
  { op: "sibling", label: "Put as sibling", className: "secondary" },
  { op: "delete", label: "Delete", className: "quiet" },
] as const;

function KeyOptions({ model }: ModelProps) {
  const { keys } = model;
  const { nodes, config } = model.cluster.value;
  return (
    <div class="fields">
      <SelectField
        name="r"
        label="R"
        why="nodes that must answer a get"
        value={keys.r.value || String(config.r)}
        options={countOptions(config.n)}
        onValue={(value) => keys.r.value = value}
      />
      <SelectField
        name="w"
        label="W"
        why="nodes that must commit a put"
        value={keys.w.value || String(config.w)}
        options={countOptions(config.n)}
        onValue={(value) => keys.w.value = value}
      />
      <SelectField
        name="node"
        label="Node"
        why="which node to ask; each one serves every key"
        value={keys.node.value}
        options={[["", "any"], ...nodes.map(({ id }) => id)]}
        onValue={(value) => keys.node.value = value}
      />
    </div>
  );
}

/** Explains what "Put" and "Put as sibling" would do to the key's existing versions. */
function ContextNote({ model }: ModelProps) {
  const held = model.keys.heldForPut();
  const meaning = describePuts(model.cluster.value.config.mode === "lww", held !== null);
  return (
    <>
      <p class="small context-note">{meaning}</p>
      <HiddenFields fields={{ useContext: "on", context: held?.context ?? "" }} />
    </>
  );
}

function describePuts(isLastWriterWins: boolean, hasContext: boolean): string {
  if (isLastWriterWins) return "In this cluster the last writer wins, so no put makes a sibling.";
  if (!hasContext) {
    return "For two siblings, put one value, then put another as a sibling. To replace a value that " +
      "is already stored, get it first.";
  }
  return "“Put” replaces what you last read or wrote. “Put as sibling” ignores it, so the store keeps both.";
}
