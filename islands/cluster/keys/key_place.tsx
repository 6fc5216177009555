/** Shows where a key is on the ring, and which nodes own it. */
import type { ModelProps } from "../cluster_model.ts";
import { placeOf } from "../../../components/ring/ring_geometry.ts";

/**
 * Shows the typed key's position and preference list, which the page computes with the nodes' own
 * code.
 */
export function KeyPlace({ model }: ModelProps) {
  const ring = model.ring.value;
  const key = model.keys.key.value;
  if (ring === null || key === "") {
    return <p id="key-place" class="small">Any text. Its MD5 hash is its position on the ring.</p>;
  }
  const place = placeOf(ring, key);
  return (
    <div id="key-place" class="key-place small">
      <p>
        Position <code>{place.position.slice(0, 16)}…</code>, partition {place.partition}.
      </p>
      <ol class="plain" aria-label="Preference list">
        {place.preferenceList.map((entry) => (
          <li key={entry.id} class={entry.primary ? "primary" : "fallback"}>
            {entry.id}
          </li>
        ))}
      </ol>
    </div>
  );
}
