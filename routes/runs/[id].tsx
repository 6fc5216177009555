import RunPage from "../../islands/run.tsx";
import { define } from "../../server/define.ts";
import { runContent } from "../../server/pages/experiment_pages.ts";
import { islandPage } from "../../server/pages/island_page.ts";

export const handler = define.handlers({
  async GET({ state, params }) {
    const props = await runContent(await state.laboratory(), params.id ?? "");
    const title = `Run ${props.run.id}: ${props.run.title}`;
    return islandPage(state, "run", title, props);
  },
});

export default define.page<typeof handler>(({ data }) => <RunPage {...data} />);
