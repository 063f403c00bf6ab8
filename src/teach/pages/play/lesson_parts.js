// Rendering helpers shared by lessons and their tasks.

import { h } from "../common/dom.js";

/** Joins each number to its unit with a nonbreaking space. */
export function withUnbrokenUnits(text) {
  return text.replace(/(\d) (%|(?:ms|s|min)\b)/g, "$1\u00a0$2");
}

/** Splits `text` on blank lines into `<p>` elements. */
export function paragraphs(text) {
  const lines = text.trim().split(/\n\s*\n/);
  return lines.map((line) => h("p", {}, withUnbrokenUnits(line.replace(/\s+/g, " "))));
}

/** Creates a lesson section, which doubles as a slide in presentation mode. */
export function lessonPart(name, ...children) {
  return h("section", { "data-part": name }, ...children);
}

/** Wraps an engine-rendered chart in a `<figure>`. Returns an array, empty if `drawing` is null. */
export function lessonChart(drawing, { hasCaption = true } = {}) {
  if (!drawing) return [];

  const figure = h("figure");
  // `innerHTML` is safe here because the engine escapes all text in the SVG.
  figure.innerHTML = drawing.svg;
  if (hasCaption) {
    const subtitle = h("span", { class: "fine" }, drawing.subtitle);
    figure.prepend(h("figcaption", {}, h("b", {}, drawing.title), subtitle));
  }
  return [figure];
}
