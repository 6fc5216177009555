import LessonPage from "../../islands/lesson.tsx";
import { define } from "../../server/define.ts";
import { lessonView } from "../../server/pages/lesson_view.ts";

export const handler = define.handlers({
  GET: (ctx) => lessonView(ctx, "/learn", null),
});

export default define.page<typeof handler>(({ data }) => <LessonPage {...data} />);
