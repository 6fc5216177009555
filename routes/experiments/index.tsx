import ExperimentsPage from "../../islands/experiments.tsx";
import { define } from "../../server/define.ts";
import { page } from "../../server/fresh/fresh.ts";

export const handler = define.handlers({
  async GET({ state }) {
    const laboratory = await state.laboratory();
    const props = {
      chapters: laboratory.chapters(),
      runs: laboratory.runs.list(),
      keepsRuns: !state.isStatic,
    };
    state.document = { title: "Experiments", island: { name: "experiments", props } };
    return page(props);
  },
});

export default define.page<typeof handler>(({ data }) => <ExperimentsPage {...data} />);
