/**
 * Hydrates the island that the server rendered, with the same props. `_app.tsx` writes the elements
 * read here.
 */
import { h, hydrate } from "preact";
import { allowTranslation } from "./translation.ts";

const root = document.getElementById("island") as HTMLElement;
const props = document.getElementById("island-props") as HTMLScriptElement;
// The page has already loaded this script, so the import needs no request.
const script = document.getElementById("island-script") as HTMLScriptElement;
const { default: Island } = await import(script.src);

allowTranslation();
hydrate(h(Island, JSON.parse(props.text)), root);
root.dataset["live"] = "true";
