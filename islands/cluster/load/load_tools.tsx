/** The controls that rename, keep, export and delete a finished load run. */
import { QuietButton } from "../../../components/buttons.tsx";
import type { LoadRunView } from "../../../contract/api.ts";
import type { LoadModel } from "./load_model.ts";

const FILES = [
  ["report.html", "Report"],
  ["result.json", "JSON"],
  ["seconds.csv", "CSV"],
] as const;

export function LoadTools(
  { load, run }: { readonly load: LoadModel; readonly run: LoadRunView },
) {
  return (
    <div class="load-tools">
      {run.findings !== null && (
        <p class="load-files">
          {FILES.map(([file, label]) => (
            <a key={file} href={load.fileUrl(run.run, file)} aria-label={`${label} of ${run.name}`}>
              {label}
            </a>
          ))}
        </p>
      )}
      <form
        key={run.run}
        class="load-name js-only"
        onSubmit={(event) => {
          event.preventDefault();
          const name = new FormData(event.currentTarget).get("newName");
          void load.edit(run.run, { name: String(name) });
        }}
      >
        <input
          type="text"
          name="newName"
          aria-label="Name of this load"
          required
          maxLength={80}
          defaultValue={run.name}
        />
        <button type="submit" class="secondary">Rename</button>
      </form>
      <p class="js-only load-buttons">
        <QuietButton
          aria-pressed={run.kept}
          title="Kept loads are not replaced by newer ones"
          onClick={() => void load.edit(run.run, { kept: !run.kept })}
        >
          {run.kept ? "Kept" : "Keep"}
        </QuietButton>
        <QuietButton onClick={() => void load.delete(run.run)}>Delete</QuietButton>
      </p>
    </div>
  );
}
