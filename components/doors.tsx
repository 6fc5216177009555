/** The top of the front page: what Dynamo does, in one picture, and three ways in. */
import { pointAt } from "./ring/ring_geometry.ts";

const DOORS = [
  ["Learn", "/learn", "Short lessons, each with one idea of the paper and its picture."],
  ["Play", "/simulate", "Turn N, R and W, crash nodes and split the network."],
  ["Choose", "/choose", "How many nodes, and which N, R and W, for your load?"],
] as const;

/** Clockwise from the key: two owners, an owner that is down, its stand-in, and a node without a copy. */
const NODES = ["copy", "copy", "down", "hint", ""] as const;
const CENTRE = 100;
const RADIUS = 74;

export function Doors() {
  const at = (i: number) => pointAt(i / NODES.length, RADIUS, CENTRE);
  return (
    <section class="doors" aria-label="Where to start">
      <svg
        viewBox="0 0 200 190"
        role="img"
        aria-label="A ring of five nodes. A put is copied to two of its three owners. The third is down, so the next node keeps a hint for it."
      >
        <circle class="door-ring" cx={CENTRE} cy={CENTRE} r={RADIUS} />
        {NODES.map((role, i) => (
          <g key={i} class={`is-${role || "idle"}`}>
            {role !== "" && <line x1={CENTRE} y1={CENTRE} x2={at(i).x} y2={at(i).y} />}
            <circle cx={at(i).x} cy={at(i).y} r="22" />
            <text x={at(i).x} y={at(i).y}>{role}</text>
          </g>
        ))}
        <g class="is-put">
          <circle cx={CENTRE} cy={CENTRE} r="19" />
          <text x={CENTRE} y={CENTRE}>put</text>
        </g>
      </svg>
      <div>
        <p>
          <strong>Amazon’s Dynamo keeps taking writes while its servers fail.</strong>{" "}
          See how, and at what price, with nothing to set up.
        </p>
        <ul>
          {DOORS.map(([title, href, about]) => (
            <li key={href}>
              <a href={href}>
                <strong>{title}</strong> {about}
              </a>
            </li>
          ))}
        </ul>
      </div>
    </section>
  );
}
