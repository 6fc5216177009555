/**
 * Appends to a cluster's recent history and drops old entries, in the same way on the server and in
 * pages.
 */
import type { ClusterHistory, Marker, Sample } from "../api.ts";

/** The history keeps 15 minutes, at one sample a second. */
const SAMPLES_MAX = 900;
const MARKERS_MAX = 200;

export const NO_HISTORY: ClusterHistory = { samples: [], markers: [] };

export function withSample({ samples, markers }: ClusterHistory, sample: Sample): ClusterHistory {
  const kept = [...samples.slice(1 - SAMPLES_MAX), sample];
  const [oldest] = kept;
  const since = kept.length < SAMPLES_MAX || oldest === undefined ? 0 : oldest.at;
  return {
    samples: kept,
    markers: (markers[0]?.at ?? since) < since ? markers.filter(({ at }) => at >= since) : markers,
  };
}

export function withMarker({ samples, markers }: ClusterHistory, marker: Marker): ClusterHistory {
  return { samples, markers: [...markers.slice(1 - MARKERS_MAX), marker] };
}
