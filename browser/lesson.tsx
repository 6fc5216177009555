/** Entry of the bundle of one lesson. */
import { hydrateIsland } from "./hydrate.tsx";
import { LessonPage, type LessonPageProps } from "../islands/lesson.tsx";

hydrateIsland((props: LessonPageProps) => <LessonPage {...props} />);
