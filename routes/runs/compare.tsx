import ComparisonPage from "../../islands/comparison.tsx";
import { define } from "../../server/define.ts";
import { islandPage } from "../../server/pages/island_page.ts";
import { ProblemError } from "../../nodes/http/problems.ts";

export const handler = define.handlers({
  async GET({ state, url }) {
    const chosen = url.searchParams.getAll("run");
    const [first, second] = chosen;
    if (first === undefined || second === undefined || chosen.length !== 2) {
      const message = `two runs must be chosen: there are ${chosen.length}`;
      throw new ProblemError("invalid", message, { errors: [{ field: "run", message }] });
    }
    const laboratory = await state.laboratory();
    // The earlier run is the baseline of the comparison.
    const [a, b] = Number(first) < Number(second) ? [first, second] : [second, first];
    const comparison = await laboratory.comparison(a, b);
    const props = { a: laboratory.runs.find(a), b: laboratory.runs.find(b), comparison };
    return islandPage(state, "comparison", `Runs ${a} and ${b}`, props);
  },
});

export default define.page<typeof handler>(({ data }) => <ComparisonPage {...data} />);
