import { docsBody } from "../../nodes/rest/docs_page.ts";
import { define } from "../../server/define.ts";
import { page } from "../../server/fresh/fresh.ts";

export const handler = define.handlers({
  /** Shows the API's OpenAPI description as a page. */
  GET({ state, url }) {
    state.document = { title: "API", island: null };
    return page(docsBody(state.describeApi(url.origin), "/api/openapi.json"));
  },
});

export default define.page<typeof handler>(({ data }) => (
  // The HTML is safe to insert, because `docsBody` escapes all text.
  <div class="api-docs" dangerouslySetInnerHTML={{ __html: data }} />
));
