import { define } from "../../server/define.ts";
import { HttpError, page } from "../../server/fresh/fresh.ts";
import { MANUAL_PAGES, manualPage } from "../../server/pages/manual.ts";

export const handler = define.handlers({
  GET({ params, state }) {
    const [name, title] = Object.entries(MANUAL_PAGES).find(([each]) => each === params["page"]) ??
      [];
    if (name === undefined || title === undefined) throw new HttpError(404);
    state.document = { title, island: null };
    return page(manualPage(name));
  },
});

// The text is the project's own, and has nothing of a user.
export default define.page<typeof handler>(({ data }) => (
  <div class="manual" dangerouslySetInnerHTML={{ __html: data }} />
));
