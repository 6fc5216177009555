/**
 * Saves files that the page generates. A saved SVG loses the page's style sheet, so each shape of
 * the copy gets its computed style as attributes.
 */

const STYLES = [
  "fill",
  "fill-opacity",
  "stroke",
  "stroke-width",
  "stroke-dasharray",
  "stroke-opacity",
  "stroke-linecap",
  "stroke-linejoin",
  "paint-order",
  "opacity",
  "font-family",
  "font-size",
  "font-weight",
  "text-anchor",
  "dominant-baseline",
] as const;

export function saveText(text: string, fileName: string, type: string): void {
  saveBlob(new Blob([text], { type: `${type};charset=utf-8` }), fileName);
}

/** A PNG is rendered at this multiple of the SVG's size, which gives enough pixels for print. */
const PNG_SCALE = 3;

/** Renders the source text of a self-contained SVG on a white background, and saves it as a PNG. */
export async function savePng(svg: string, fileName: string): Promise<void> {
  const image = new Image();
  // The Content Security Policy allows `data:` URLs for images, but not `blob:` URLs.
  image.src = `data:image/svg+xml,${encodeURIComponent(svg)}`;
  await image.decode();
  const canvas = new OffscreenCanvas(PNG_SCALE * image.width, PNG_SCALE * image.height);
  const context = canvas.getContext("2d") as OffscreenCanvasRenderingContext2D;
  context.fillStyle = "white";
  context.fillRect(0, 0, canvas.width, canvas.height);
  context.drawImage(image, 0, 0, canvas.width, canvas.height);
  saveBlob(await canvas.convertToBlob(), fileName);
}

function saveBlob(blob: Blob, fileName: string): void {
  const url = URL.createObjectURL(blob);
  const link = document.createElement("a");
  link.href = url;
  link.download = fileName;
  link.click();
  // The URL can be revoked in the next task, when the download has its own reference to the data.
  setTimeout(() => URL.revokeObjectURL(url), 0);
}

export function saveSvg(svg: SVGSVGElement, fileName: string): void {
  saveText(standaloneSvg(svg), fileName, "image/svg+xml");
}

function standaloneSvg(svg: SVGSVGElement): string {
  const copy = svg.cloneNode(true) as SVGSVGElement;
  const originals = [svg, ...svg.querySelectorAll("*")];
  const copies = [copy, ...copy.querySelectorAll("*")];
  for (const [i, original] of originals.entries()) {
    const target = copies[i];
    if (target === undefined) continue;
    const computed = getComputedStyle(original);
    for (const name of STYLES) target.setAttribute(name, computed.getPropertyValue(name));
    // If the copy were embedded in a page with our style sheet, its classes would override these
    // attributes.
    for (const name of ["class", "tabindex", "role"]) target.removeAttribute(name);
  }
  const { width, height } = svg.getBoundingClientRect();
  copy.setAttribute("xmlns", "http://www.w3.org/2000/svg");
  copy.setAttribute("width", String(Math.round(width)));
  copy.setAttribute("height", String(Math.round(height)));
  const background = document.createElementNS("http://www.w3.org/2000/svg", "rect");
  background.setAttribute("width", "100%");
  background.setAttribute("height", "100%");
  background.setAttribute("fill", getComputedStyle(document.body).backgroundColor);
  copy.prepend(background);
  return new XMLSerializer().serializeToString(copy);
}
