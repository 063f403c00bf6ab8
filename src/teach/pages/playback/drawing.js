// Drawing helpers shared by the map and the timeline strip.

import { h, s, textWidth } from "../common/dom.js";

/** Below this width, views use smaller store icons, shorter labels, and fewer ticks. */
export const NARROW_WIDTH = 560;

export function clamp(value, low, high) {
  return Math.min(Math.max(value, low), high);
}

/** Formats an SVG `translate` transform, rounded to one decimal place. */
export function translation(x, y) {
  return `translate(${x.toFixed(1)} ${y.toFixed(1)})`;
}

export function prefersReducedMotion() {
  return matchMedia("(prefers-reduced-motion: reduce)").matches;
}

/** Truncates `text` with an ellipsis if it's wider than `width`. */
export function truncateToWidth(text, width) {
  if (textWidth(text) <= width) return text;

  const characters = [...text];
  while (characters.length > 1 && textWidth(`${characters.join("")}…`) > width) {
    characters.pop();
  }
  return `${characters.join("")}…`;
}

/** Creates a legend entry. `icon` must be centered on the origin. */
export function legendItem(icon, text) {
  return h("li", {}, s("svg", { viewBox: "-10 -10 20 20", width: 18, height: 18 }, icon), text);
}

/** Creates a tick label centered at `x`, nudged inward if it would overflow the chart `width`. */
export function tickText(label, x, y, width) {
  const half = textWidth(label) / 2 + 1;
  const center = Math.max(Math.min(x, width - half), half);
  return s("text", { class: "tick middle", x: center, y }, label);
}

/**
 * Calls `draw` with the element's width, both immediately and whenever the width changes. The unit
 * is 1/16 rem, so graphics scale with the root font size.
 */
export function onWidth(element, draw) {
  let lastWidth = 0;
  const measure = () => {
    const zoom = parseFloat(getComputedStyle(document.documentElement).fontSize) / 16;
    const width = Math.floor(element.clientWidth / zoom);
    if (width > 0 && width !== lastWidth) {
      lastWidth = width;
      draw(width);
    }
  };

  // Wait for the next frame: drawing can resize the element and cause a ResizeObserver loop.
  new ResizeObserver(() => requestAnimationFrame(measure)).observe(element);

  // Presentation mode changes the font size without resizing the element.
  document.addEventListener("textsize", function onTextSize() {
    if (element.isConnected) measure();
    else document.removeEventListener("textsize", onTextSize);
  });

  measure();
}
