import LessonPage from "../../islands/lesson.tsx";
import { define } from "../../server/define.ts";
import { EXERCISES, LESSONS, WORKED_EXERCISES } from "../../server/pages/lessons.ts";
import { lessonView } from "../../server/pages/lesson_view.ts";

const FILE = ".json";

export const handler = define.handlers({
  /** Serves a lesson as a page or, with `.json`, as a file that teachers can use as a template. */
  GET(ctx) {
    const name = ctx.params.lesson ?? "";
    if (WORKED_EXERCISES.some(({ id }) => id === name)) {
      return lessonView(ctx, "/learn/bugs", EXERCISES);
    }
    const file = [...LESSONS, ...WORKED_EXERCISES].find(({ id }) => name === id + FILE);
    if (file === undefined) return lessonView(ctx, "/learn", LESSONS);
    return new Response(JSON.stringify(file, null, 2) + "\n", {
      headers: { "content-type": "application/json" },
    });
  },
});

export default define.page<typeof handler>(({ data }) => <LessonPage {...data} />);
