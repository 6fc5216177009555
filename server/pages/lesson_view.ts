/** The pages of lessons and exercises, for all routes that show one. */
import type { LearnPageProps } from "../../islands/learn.tsx";
import type { LessonPageProps } from "../../islands/lesson.tsx";
import type { Lesson } from "../../islands/lesson/lesson.ts";
import type { RouteContext } from "../define.ts";
import { HttpError, type PageResponse } from "../fresh/fresh.ts";
import { islandPage } from "./island_page.ts";
import type { Chapter } from "./lessons.ts";

export async function lessonsView(
  { state }: RouteContext,
  kind: LearnPageProps["kind"],
  all: readonly Chapter[],
): Promise<PageResponse<LearnPageProps>> {
  const chapters = all.map(({ lessons, ...chapter }) => ({
    ...chapter,
    lessons: lessons.map(({ id, title, intro }) => ({
      id,
      title,
      ...kind === "bugs" && { intro },
    })),
  }));
  const props = { kind, chapters, assets: (await state.assets).base };
  return islandPage(state, "learn", kind === "lessons" ? "Learn" : "Find the bug", props);
}

/**
 * Returns the page of the lesson that the URL names, or throws a 404. If `all` is null, returns the
 * page on which users open a lesson of their own.
 */
export async function lessonView(
  { state, params }: RouteContext,
  list: string,
  all: readonly Lesson[] | null,
): Promise<PageResponse<LessonPageProps>> {
  const index = all?.findIndex(({ id }) => id === params.lesson) ?? -1;
  const lesson = all?.[index] ?? null;
  if (all !== null && lesson === null) throw new HttpError(404);
  const next = all?.[index + 1];
  const { scriptOf } = await state.assets;
  const props: LessonPageProps = {
    lesson,
    list,
    next: next === undefined ? null : { href: `${list}/${next.id}`, title: next.title },
    script: scriptOf("timeline_worker"),
  };
  return islandPage(state, "lesson", lesson?.title ?? "A lesson of your own", props);
}
