import LearnPage from "../../islands/learn.tsx";
import { define } from "../../server/define.ts";
import { CHAPTERS } from "../../server/pages/lessons.ts";
import { lessonsView } from "../../server/pages/lesson_view.ts";

export const handler = define.handlers({
  GET: (ctx) => lessonsView(ctx, "lessons", CHAPTERS),
});

export default define.page<typeof handler>(({ data }) => <LearnPage {...data} />);
