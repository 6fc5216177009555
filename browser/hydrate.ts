/**
 * Hydrates the island that the server rendered, with the same props. `_app.tsx` writes the elements
 * read here.
 */
import { h, hydrate, render } from "preact";
import { allowTranslation } from "./translation.ts";

const root = document.getElementById("island") as HTMLElement;
const props = document.getElementById("island-props") as HTMLScriptElement;
// The page has already loaded this script, so the import needs no request.
const script = document.getElementById("island-script") as HTMLScriptElement;
const { default: Island } = await import(script.src);

// This is the latest feature that the pages use, so it stands for all of them.
if ("fromBase64" in Uint8Array) {
  allowTranslation();
  hydrate(h(Island, JSON.parse(props.text)), root);
  root.dataset["live"] = "true";
} else {
  const refusal = "This browser is too old for this page. Update it, or use another one.";
  root.replaceChildren();
  render(h("p", { class: "problem", role: "alert" }, refusal), root);
}
