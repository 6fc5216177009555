/**
 * Illustrates the preference list (section 4.3): the clockwise walk from a key to its owners and
 * their stand-ins.
 */
import { useSignal } from "@preact/signals";
import { type Point, pointAt, turnOf } from "../../components/ring/ring_geometry.ts";
import { positionOf } from "../../lib/dynamo/ring/position.ts";
import { Ring } from "../../lib/dynamo/ring/ring.ts";
import type { RingState } from "../../lib/dynamo/ring/ring_state.ts";
import { shorten } from "../../lib/text/format.ts";
import { Arrow, CENTRE, Drawing, type Instant, Knob, span } from "./parts.tsx";
import { ringOfTokens, TokenRing } from "./token_ring.tsx";

/**
 * Returns the tokens that a walk from the key meets, with their roles, until every owner is up or
 * has a stand-in.
 */
export function walkOf(state: RingState, key: string, n: number, down: readonly string[]) {
  const ring = new Ring(state, n);
  const list = ring.preferenceList(ring.rangeOfKey(key));
  const owners = ring.primariesOfKey(key);
  const missing = owners.filter((id) => down.includes(id));
  const standIns = list.slice(owners.length).filter((id) => !down.includes(id)).slice(
    0,
    missing.length,
  );
  const start = turnOf(positionOf(key));
  const met = state.tokens.map(({ owner, position }) => ({
    id: owner,
    distance: (turnOf(position) - start + 1) % 1,
  }))
    .toSorted((a, b) => a.distance - b.distance);
  const firstOf = (id: string) => met.findIndex((token) => token.id === id);
  const roleOf = (id: string, i: number) => {
    if (firstOf(id) < i) return "skipped: met before";
    if (owners.includes(id)) {
      return `owner ${owners.indexOf(id) + 1}${down.includes(id) ? ", down" : ""}`;
    }
    if (standIns.includes(id)) return `stand-in for ${missing[standIns.indexOf(id)]}`;
    return down.includes(id) ? "skipped: down" : "skipped";
  };
  return met.slice(0, Math.max(...[...owners, ...standIns].map(firstOf)) + 1)
    .map(({ id, distance }, i) => ({ id, turn: start + distance, role: roleOf(id, i) }));
}

interface WalkArrowProps {
  readonly name: string;
  /** `start` and `end` are the ends of the walk on the ring, in turns. */
  readonly start: number;
  readonly end: number;
  readonly radii: readonly [label: number, ring: number, arrow: number];
}

/**
 * Draws an arrow from a key's label to its position on the ring, and on clockwise. It restarts for
 * each new key.
 */
export function WalkArrow({ name, start, end, radii }: WalkArrowProps) {
  const [label, dot, from] = radii.map((each) => pointAt(start, each, CENTRE)) as [
    Point,
    Point,
    Point,
  ];
  const [, , radius] = radii;
  const to = pointAt(end, radius, CENTRE);
  const largeArc = end - start > 0.5 ? 1 : 0;
  const arc = `A${radius} ${radius} 0 ${largeArc} 1 ${to.x} ${to.y}`;
  return (
    <g key={name} class="picture-walk">
      <Arrow
        d={`M${label.x} ${label.y}L${from.x} ${from.y}${arc}`}
        from={pointAt(end - 0.01, radius, CENTRE)}
        to={to}
      />
      <g class="picture-box is-filled" transform={`translate(${label.x} ${label.y})`}>
        <circle
          class="picture-key"
          transform={`translate(${dot.x - label.x} ${dot.y - label.y})`}
          r="6"
        />
        <rect x="-34" y="-12" width="68" height="24" rx="4" />
        <text font-size={Math.min(14, 72 / shorten(name, 7).length)}>{shorten(name, 7)}</text>
      </g>
    </g>
  );
}

export function Walk({ run, frame, item }: Instant) {
  const { state } = frame.ring;
  const ids = run.processes.filter((id) => state.members.some((member) => member.id === id));
  const key = useSignal(item);
  const n = useSignal(Math.min(frame.ring.n, ids.length));
  const down = useSignal(frame.nodes.filter(({ state }) => state !== "up").map(({ id }) => id));
  const steps = walkOf(state, key.value, n.value, down.value);
  const start = turnOf(positionOf(key.value));
  const end = steps.at(-1)?.turn ?? 0;
  const copies = frame.keys.find((each) => each.key === key.value)?.copies ?? [];
  const toggle = (id: string) =>
    down.value = ids.filter((each) => down.value.includes(each) !== (each === id));
  return (
    <div class="picture-pair">
      <Drawing words={`The walk from ${key.value} meets ${steps.map(({ id }) => id).join(", ")}.`}>
        <TokenRing ring={ringOfTokens(state.tokens)} ids={ids} radius={152} down={down.value} />
        <WalkArrow name={key.value} start={start} end={end} radii={[76, 152, 184]} />
        {steps.map(({ turn }, i) => <text key={i} {...pointAt(turn, 123, CENTRE)}>{i + 1}.</text>)}
      </Drawing>
      <div>
        <div class="picture-knobs">
          <label>
            Key{" "}
            <input value={key.value} onInput={(event) => key.value = event.currentTarget.value} />
          </label>
          <Knob
            label="N"
            value={n.value}
            values={span(1, ids.length)}
            onValue={(to) => n.value = to}
          />
        </div>
        <fieldset class="picture-knobs">
          <legend>Down</legend>
          {ids.map((id) => (
            <label key={id}>
              <input
                type="checkbox"
                checked={down.value.includes(id)}
                onChange={() => toggle(id)}
              />
              {id}
            </label>
          ))}
        </fieldset>
        <ol class="picture-steps" aria-live="polite">
          {steps.map(({ id, role }, i) => {
            const isSkipped = role.startsWith("skipped");
            const held = isSkipped ? [] : copies.find(({ node }) => node === id)?.values ?? [];
            return (
              <li key={i} class={isSkipped ? "is-note" : ""}>
                <b>{id}</b> {role}
                {held.length > 0 &&
                  `, holds ${held.map((value) => value ?? "(deleted)").join(" and ")}`}
              </li>
            );
          })}
        </ol>
      </div>
    </div>
  );
}
