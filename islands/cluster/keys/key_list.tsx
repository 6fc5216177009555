/** The form that lists keys by prefix. A click on a listed key reads it. */
import { QuietButton, SecondaryButton } from "../../../components/buttons.tsx";
import { ProblemNote } from "../../../components/problem_note.tsx";
import type { ModelProps } from "../cluster_model.ts";

export function KeyList({ model }: ModelProps) {
  const { keys } = model;
  const { list } = keys;
  const shown = list.shown.value;
  const { keys: rows = [], inDoubt = [], problem = null, isBusy, isOutdated } = shown ?? {};
  const read = (key: string): void => {
    if (keys.busy.value !== null) return;
    keys.key.value = key;
    model.selection.value = { kind: "key", key };
    void keys.get();
  };
  return (
    <form
      class="key-list js-only"
      onSubmit={(event) => {
        event.preventDefault();
        void list.start(String(new FormData(event.currentTarget).get("prefix")));
      }}
    >
      <div class="row">
        <label>
          Keys that begin with
          <input name="prefix" type="text" maxLength={1024} autoComplete="off" spellcheck={false} />
        </label>
        <button type="submit" class="secondary" aria-busy={isBusy}>List</button>
      </div>
      <p class="small" role="status">
        {list.summary}
        <span class="suspected">
          {inDoubt.length > 0 &&
            " Keys may be missing: part of the ring is in doubt, or was skipped."}
          {isOutdated && " After your put or delete, this list may be out of date. List again."}
        </span>
      </p>
      <ProblemNote problem={problem} />
      <div class="row">
        {list.hasMore && (
          <SecondaryButton onClick={() => void list.more()}>
            {problem === null ? "More" : "Try again"}
          </SecondaryButton>
        )}
        {problem?.range !== undefined && (
          <SecondaryButton onClick={() => void list.skip()}>Skip that part</SecondaryButton>
        )}
      </div>
      <ul class="plain">
        {rows.map((key) => (
          <li key={key}>
            <QuietButton onClick={() => read(key)}>“{key}”</QuietButton>
          </li>
        ))}
      </ul>
    </form>
  );
}
