import ExperimentsPage from "../../islands/experiments.tsx";
import { define } from "../../server/define.ts";
import { islandPage } from "../../server/pages/island_page.ts";

export const handler = define.handlers({
  async GET({ state }) {
    const laboratory = await state.laboratory();
    const props = {
      chapters: laboratory.chapters(),
      runs: laboratory.runs.list(),
      keepsRuns: !state.isStatic,
    };
    return islandPage(state, "experiments", "Experiments", props);
  },
});

export default define.page<typeof handler>(({ data }) => <ExperimentsPage {...data} />);
