/** A workbench without a browser, for tests. */
import original from "../../lib/experiments/data/original.json" with { type: "json" };
import { until } from "./until.ts";
import { pointsWorker } from "./worker_on_thread.ts";
import { Bench } from "../../islands/workbench/bench.ts";
import { Editor } from "../../islands/workbench/editor.ts";
import { SERVICES } from "../../islands/workbench/worker/services.ts";

export const SMALL = {
  ...original,
  workload: { ...original.workload, operations: 60, warmUpMs: 100 },
};

const services = Object.fromEntries(
  Object.entries(SERVICES).map(([name, serve]) => [name, (...args) => Promise.try(serve, ...args)]),
);

export async function opened(question = SMALL, api = null) {
  const bench = new Bench({ services, newWorker: pointsWorker, api });
  const editor = new Editor(bench, [{ label: "", question: original }]);
  await editor.show(question);
  const set = (label, ...values) =>
    editor.set(editor.allControls.find((each) => each.label === label), values);
  const drawn = async (isReady = () => true) => {
    const isWhole = () => !bench.isOutdated.value && !bench.drawing.value.answer.startsWith("From");
    await until("it is drawn", () => isWhole() && isReady(bench.drawing.value));
    return bench.drawing.value;
  };
  const drop = (name, text, options) => editor.drop([new File([text], name)], options);
  return { bench, editor, set, drop, drawn };
}
