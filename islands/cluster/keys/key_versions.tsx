/** The versions of a key that this page has seen: which replaced which, and what each one said. */
import { VersionDrawing } from "../../../components/plots/version_drawing.tsx";
import { plural } from "../../../lib/text/format.ts";
import type { ModelProps } from "../cluster_model.ts";
import { type KnownVersion, writesOf } from "./key_history.ts";
import { versionGraph } from "../../../components/plots/version_graph.ts";

const CHARACTERS_MAX = 60;

export function KeyVersions({ model, name }: ModelProps & { readonly name: string }) {
  const versions = model.keys.history.of(name);
  if (versions.length === 0) return null;
  const graph = versionGraph(writesOf(versions));
  const current = new Set(graph.nodes.filter(({ isTip }) => isTip).map(({ id }) => id));
  return (
    <section class="key-versions" aria-labelledby="versions-title">
      <h3 id="versions-title">{plural(versions.length, "version")} seen on this page</h3>
      <VersionDrawing graph={graph} />
      <ol class="plain">
        {versions.toReversed().map((version) => (
          <li key={version.id} class={current.has(version.id) ? "is-current" : ""}>
            <span class="version-id">{version.id}</span> <Content version={version} />{" "}
            <span class="small">
              {current.has(version.id) ? "current" : "replaced"}
              {version.isOwn && ", written here"}
            </span>
          </li>
        ))}
      </ol>
    </section>
  );
}

function Content({ version: { text } }: { readonly version: KnownVersion }) {
  if (text === null) return <em>deleted</em>;
  const short = text.length > CHARACTERS_MAX ? `${text.slice(0, CHARACTERS_MAX)}…` : text;
  return <code>{short === "" ? "empty" : short}</code>;
}
