import { valuesOf } from "../contract/forms/fields.ts";
import ChoosePage, { type ChoosePageProps } from "../islands/choose.tsx";
import { choiceView, FIELDS } from "../islands/choose/choice_view.ts";
import { define } from "../server/define.ts";
import { islandPage } from "../server/pages/island_page.ts";
import { pageRunScripts } from "../server/pages/page_runs.ts";

export const handler = define.handlers({
  async GET({ state, url }) {
    const values = valuesOf(FIELDS, url.searchParams);
    const view = choiceView(values);
    // Run the simulation in the browser even if there is a dashboard: it is short, and its result
    // is not kept.
    const scripts = await pageRunScripts({ ...state, isStatic: true });
    const props: ChoosePageProps = { values, view, scripts };
    return islandPage(state, "choose", "Choose a cluster", props, "errors" in view ? 400 : 200);
  },
});

export default define.page<typeof handler>(({ data }) => <ChoosePage {...data} />);
