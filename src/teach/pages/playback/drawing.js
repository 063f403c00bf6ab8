// Helpers that the map and the strip share.

import { h, s, textWidth } from "../common/dom.js";

/** Narrower pictures have smaller stores, shorter names and fewer ticks. */
export const NARROW_WIDTH = 560;

export function clamp(value, low, high) {
  return Math.min(Math.max(value, low), high);
}

/** The SVG transform that moves the origin to a point. */
export function translation(x, y) {
  return `translate(${x.toFixed(1)} ${y.toFixed(1)})`;
}

export function avoidsMotion() {
  return matchMedia("(prefers-reduced-motion: reduce)").matches;
}

/** Truncates a text to a width and marks the cut with an ellipsis. */
export function fitted(text, width) {
  if (textWidth(text) <= width) return text;

  const characters = [...text];
  while (characters.length > 1 && textWidth(`${characters.join("")}…`) > width) {
    characters.pop();
  }
  return `${characters.join("")}…`;
}

/** An icon, which is drawn around the origin, and its meaning. */
export function legendItem(icon, text) {
  return h("li", {}, s("svg", { viewBox: "-10 -10 20 20", width: 18, height: 18 }, icon), text);
}

/** An axis label centered at x, shifted if it would leave the picture. */
export function tickText(label, x, y, width) {
  const half = textWidth(label) / 2 + 1;
  const center = Math.max(Math.min(x, width - half), half);
  return s("text", { class: "tick middle", x: center, y }, label);
}

/**
 * Calls `draw` with the width of an element, now and after each change. The width is in units of a
 * sixteenth of the page's text size, so pictures grow with the text.
 */
export function onWidth(element, draw) {
  let last = 0;
  const look = () => {
    const zoom = parseFloat(getComputedStyle(document.documentElement).fontSize) / 16;
    const width = Math.floor(element.clientWidth / zoom);
    if (width > 0 && width !== last) {
      last = width;
      draw(width);
    }
  };

  // Deferred, because drawing may change widths that the observer is reporting.
  new ResizeObserver(() => requestAnimationFrame(look)).observe(element);

  // A presentation changes the size of the text, but not the width.
  document.addEventListener("textsize", function again() {
    if (element.isConnected) look();
    else document.removeEventListener("textsize", again);
  });

  look();
}
