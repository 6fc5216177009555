import StylePage from "../islands/style.tsx";
import { define } from "../server/define.ts";
import { page } from "../server/fresh/fresh.ts";

export const handler = define.handlers({
  GET({ state }) {
    state.document = { title: "Style", island: { name: "style", props: {} } };
    return page(null);
  },
});

export default define.page<typeof handler>(() => <StylePage />);
