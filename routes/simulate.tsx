import SimulatePage, { type SimulatePageProps } from "../islands/simulate.tsx";
import { define } from "../server/define.ts";
import { page } from "../server/fresh/fresh.ts";

export const handler = define.handlers({
  async GET({ state }) {
    const { scriptOf } = await state.assets;
    const props: SimulatePageProps = { script: scriptOf("timeline_worker") };
    state.document = { title: "Sandbox", island: { name: "simulate", props } };
    return page(props);
  },
});

export default define.page<typeof handler>(({ data }) => <SimulatePage {...data} />);
