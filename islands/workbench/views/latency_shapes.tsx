/** Named latencies, each with a histogram that is drawn from its own samples. */
import type { JSX } from "preact";
import { SecondaryButton } from "../../../components/buttons.tsx";
import original from "../../../lib/experiments/data/original.json" with { type: "json" };
import { parseLegs } from "../../../lib/random/latency.ts";
import { SeededRandom } from "../../../lib/random/seeded.ts";
import { LATENCY } from "../controls.ts";
import type { Editor } from "../editor.ts";
import { valuesAt } from "../question.ts";

const BUCKETS = 15;
const BUCKET_MS = 2;
const SAMPLES = 5_000;

/** A delayed message takes 10 ms on average in each. */
const SHAPES = Object.entries({
  "original": original.network.latency,
  "constant": "all=10",
  "normal": "all=normal(10,3)",
  "exponential": "all=exp(0.1)",
  "long tail": "all=pareto(5,2)",
}).map(([name, spec]) => ({ name, spec, outline: outlineOf(spec) }));

function outlineOf(spec: string): string {
  const [{ W }, random] = [parseLegs(spec), SeededRandom.from(spec)];
  const samples = Array.from({ length: SAMPLES }, () => Math.floor(W.sample(random) / BUCKET_MS));
  const counts = Array.from(
    { length: BUCKETS },
    (_, i) => samples.filter((each) => each === i).length,
  );
  const highest = Math.max(...counts);
  return `M0,1${counts.map((count) => `V${(1 - count / highest).toFixed(2)}h1`).join("")}V1`;
}

/** While the latency is varied, a click adds a shape or takes it away. */
export function LatencyShapes({ editor }: { readonly editor: Editor }): JSX.Element {
  const values = valuesAt(editor.flat.value, LATENCY.path);
  const choose = (spec: string): void => {
    const toggled = values.includes(spec)
      ? values.filter((each) => each !== spec)
      : [...values, spec];
    void editor.set(LATENCY, values.length > 1 ? toggled : [spec]);
  };
  return (
    <div class="shapes" role="group" aria-label="Shape of the delay">
      {SHAPES.map(({ name, spec, outline }) => (
        <SecondaryButton
          key={name}
          title={spec}
          aria-pressed={values.includes(spec)}
          onClick={() => choose(spec)}
        >
          <svg viewBox={`0 0 ${BUCKETS} 1`} preserveAspectRatio="none" aria-hidden="true">
            <path d={outline} />
          </svg>
          {name}
        </SecondaryButton>
      ))}
    </div>
  );
}
