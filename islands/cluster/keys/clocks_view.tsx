/**
 * The "Vector clocks" view of a real cluster, which draws the versions of a key that this page has
 * seen.
 */
import { useSignal } from "@preact/signals";
import { useMemo } from "preact/hooks";
import { describeNotation } from "../../../components/stage/clocks.ts";
import { plural } from "../../../lib/text/format.ts";
import { afterPick, ClockPair, pickedOf } from "../../pictures/clock_pair.tsx";
import { VersionGraph } from "../../pictures/version_graph.tsx";
import type { ModelProps } from "../cluster_model.ts";
import { drawnVersions, notationOf } from "./drawn_versions.ts";

/** The most versions that are drawn. More would be too small to read beside the panels. */
const VERSIONS_MAX = 5;

export function ClocksView({ model, name }: ModelProps & { readonly name: string }) {
  const { mode } = model.cluster.value.config;
  const known = model.keys.history.of(name);
  const picked = useSignal<readonly number[]>([]);
  const all = useMemo(() => drawnVersions(mode, known), [known]);
  if (mode === "lww") {
    return <p class="empty">This cluster keeps no clocks: the last writer wins.</p>;
  }
  if (all.length === 0) return <p class="empty">Put or get a key to see its versions.</p>;
  // Replaced versions are dropped from the drawing first, so that an old sibling still shows.
  const replaced = all.filter(({ fate }) => fate === "replaced");
  const current = all.filter(({ fate }) => fate !== "replaced");
  const latest = [...replaced, ...current].slice(-VERSIONS_MAX);
  const shown = all.filter((version) => latest.includes(version));
  const versions = shown.map((version) => {
    const parents = version.parents.map((i) => shown.findIndex((each) => each === all[i]));
    return { ...version, parents: parents.filter((i) => i >= 0) };
  });
  const pair = pickedOf(mode, versions, picked.value);
  const [one, other] = pair;
  return (
    <div class="lesson-picture">
      <VersionGraph
        item={name}
        versions={versions}
        picked={pair.map(({ write }) => write)}
        onPick={(write) => picked.value = afterPick(picked.value, write)}
      />
      <p class="small">
        Only what this page has read or written.{" "}
        {describeNotation(mode, versions.map(({ clock }) => clock))}
        {all.length > shown.length &&
          ` Not drawn: ${plural(all.length - shown.length, "older version")}.`}
      </p>
      {one && other && <ClockPair clocks={notationOf(mode, known)} pair={[one, other]} />}
    </div>
  );
}
