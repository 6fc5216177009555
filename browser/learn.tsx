/** Entry of the bundle of the list of lessons. */
import { hydrateIsland } from "./hydrate.tsx";
import { LearnPage, type LearnPageProps } from "../islands/learn.tsx";

hydrateIsland((props: LearnPageProps) => <LearnPage {...props} />);
