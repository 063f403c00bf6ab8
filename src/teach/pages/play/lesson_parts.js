// The elements that lessons and their tasks are made of.

import { h } from "../common/dom.js";

/** Keeps numbers and their units in one line. */
export function withUnbrokenUnits(text) {
  return text.replace(/(\d) (%|(?:ms|s|min)\b)/g, "$1\u00a0$2");
}

/** The paragraphs of a text, which empty lines separate. */
export function paragraphs(text) {
  const lines = text.trim().split(/\n\s*\n/);
  return lines.map((line) => h("p", {}, withUnbrokenUnits(line.replace(/\s+/g, " "))));
}

/** A part of a lesson. A presentation shows one at a time. */
export function lessonPart(name, ...children) {
  return h("section", { "data-part": name }, ...children);
}

/** A chart that the engine has drawn; nothing for `null`. */
export function lessonChart(drawing, { hasCaption = true } = {}) {
  if (!drawing) return [];

  const figure = h("figure");
  // The engine escapes all texts in its drawings.
  figure.innerHTML = drawing.svg;
  if (hasCaption) {
    const subtitle = h("span", { class: "fine" }, drawing.subtitle);
    figure.prepend(h("figcaption", {}, h("b", {}, drawing.title), subtitle));
  }
  return [figure];
}
