import { define } from "../../server/define.ts";
import { HttpError, page } from "../../server/fresh/fresh.ts";
import { MANUAL_PAGES, manualPage } from "../../server/pages/manual.ts";

export const handler = define.handlers({
  GET({ params, state }) {
    const found = Object.entries(MANUAL_PAGES).find(([each]) => each === params["page"]);
    if (found === undefined) throw new HttpError(404);
    const [name, title] = found;
    state.document = { title, island: null };
    return page(manualPage(name));
  },
});

// The HTML is safe to insert: it comes from the project's own manual, and contains no user input.
export default define.page<typeof handler>(({ data }) => (
  <div class="manual" dangerouslySetInnerHTML={{ __html: data }} />
));
