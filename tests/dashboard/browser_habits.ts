/**
 * Imitates two things that real browsers do to a page and a headless one does not: hiding it, and
 * translating it.
 */
import type { Page } from "playwright-core";

export async function setHidden(page: Page, isHidden: boolean): Promise<void> {
  await page.evaluate((value) => {
    Object.defineProperty(document, "hidden", { value, configurable: true });
    document.dispatchEvent(new Event("visibilitychange"));
  }, isHidden);
}

/**
 * Changes the DOM as Chrome's translation does (facebook/react#11538, Chromium's bug 872770). It
 * merges adjacent text nodes, replaces each by two nested <font> elements, and moves inline
 * elements to suit the word order. The imitated target language is all capitals, and puts <strong>
 * elements last.
 */
export async function translate(page: Page): Promise<void> {
  await page.evaluate(() => {
    const fontAround = (content: Node | string): HTMLElement => {
      const font = document.createElement("font");
      font.style.verticalAlign = "inherit";
      font.append(content);
      return font;
    };
    document.documentElement.classList.add("translated-ltr");
    document.documentElement.lang = "de";
    document.body.normalize();
    for (const element of document.querySelectorAll("body :not(font, script, textarea)")) {
      if (!(element instanceof HTMLElement) || !element.translate) continue;
      for (const node of [...element.childNodes]) {
        if (!(node instanceof Text) || node.data.trim() === "") continue;
        node.replaceWith(fontAround(fontAround(node.data.toUpperCase())));
      }
      if (element.matches("p > strong")) element.parentElement?.append(element);
    }
  });
}
