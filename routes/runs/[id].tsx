import RunPage from "../../islands/run.tsx";
import { define } from "../../server/define.ts";
import { page } from "../../server/fresh/fresh.ts";
import { runContent } from "../../server/pages/experiment_pages.ts";

export const handler = define.handlers({
  async GET({ state, params }) {
    const props = await runContent(await state.laboratory(), params.id ?? "");
    const title = `Run ${props.run.id}: ${props.run.title}`;
    state.document = { title, island: { name: "run", props } };
    return page(props);
  },
});

export default define.page<typeof handler>(({ data }) => <RunPage {...data} />);
