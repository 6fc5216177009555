/**
 * Converts the versions of a key that this page has seen into the form that the stage and the graph
 * draw.
 */
import { type Clocked, ClockNotation, nodeOf, replaces } from "../../../components/stage/clocks.ts";
import type { Chip } from "../../../components/stage/scene.ts";
import type { VersionMode } from "../../../lib/dynamo/versions/versions.ts";
import { shorten } from "../../../lib/text/format.ts";
import type { DrawnVersion } from "../../pictures/version_graph.tsx";
import type { KnownVersion } from "./key_history.ts";

const TEXT_MAX = 24;

const clockedOf = ({ dot, seen }: KnownVersion): Clocked => ({ dot, ...seen });

export function notationOf(mode: VersionMode, known: readonly KnownVersion[]): ClockNotation {
  return new ClockNotation(mode, known.map(clockedOf));
}

/**
 * Returns the versions in the order in which the page learned of them, but each after those that it
 * replaces.
 */
export function drawnVersions(mode: VersionMode, known: readonly KnownVersion[]): DrawnVersion[] {
  // The page keeps no timestamps, and the answer to a write has none. So in the mode `lww` it
  // cannot tell which write has won.
  const isOver = (one: KnownVersion, other: KnownVersion) =>
    mode !== "lww" && one !== other && replaces(mode, clockedOf(one), clockedOf(other));
  const replaced = new Map(known.map((one) => [one, known.filter((other) => isOver(one, other))]));
  const pastOf = (version: KnownVersion) => replaced.get(version) ?? [];
  const parentsOf = (version: KnownVersion) => {
    const earlier = new Set(pastOf(version).flatMap(pastOf));
    return pastOf(version).filter((each) => !earlier.has(each));
  };
  const markOf = ({ id, text }: KnownVersion) => text === null ? 0 : id;
  const chipOf = (version: KnownVersion): Chip => ({
    mark: markOf(version),
    text: shorten(version.text ?? "(deleted)", TEXT_MAX),
    parents: parentsOf(version).map(markOf),
    writer: version.isOwn ? "you" : "a client",
  });

  const ordered: KnownVersion[] = [];
  const visited = new Set<KnownVersion>();
  const place = (version: KnownVersion) => {
    if (visited.has(version)) return;
    visited.add(version);
    pastOf(version).forEach(place);
    ordered.push(version);
  };
  known.forEach(place);

  const clocks = notationOf(mode, known);
  return ordered.map((version) => {
    const replacedBy = ordered.find((other) => pastOf(other).includes(version));
    return {
      write: version.id,
      chip: chipOf(version),
      version: clockedOf(version),
      clock: clocks.of(clockedOf(version)),
      coordinator: nodeOf(version.dot[0]),
      fate: replacedBy === undefined ? "latest seen" : "replaced",
      replacedBy: replacedBy && chipOf(replacedBy),
      parents: parentsOf(version).map((parent) => ordered.indexOf(parent)),
    };
  });
}
