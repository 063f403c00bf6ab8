// DOM construction helpers. Strings become text nodes and are never parsed as HTML.

const SVG = "http://www.w3.org/2000/svg";

/** @returns {any} Untyped, because the element type depends on the page's markup. */
export function byId(id) {
  return document.getElementById(id);
}

export function dropFocus() {
  if (document.activeElement instanceof HTMLElement || document.activeElement instanceof SVGElement)
    document.activeElement.blur();
}

function isOmitted(value) {
  return value === null || value === undefined || value === false;
}

/**
 * Sets attributes and appends children, skipping null, undefined, and false values. Registers `on*`
 * attributes, such as `onclick`, as event listeners.
 */
export function fill(element, attributes, children) {
  for (const [name, value] of Object.entries(attributes)) {
    if (isOmitted(value)) continue;
    if (name.startsWith("on")) element.addEventListener(name.slice(2), value);
    else element.setAttribute(name, value === true ? "" : value);
  }

  element.append(...children.flat().filter((child) => !isOmitted(child)));
  return element;
}

/** Creates an HTML element. */
export function h(name, attributes = {}, ...children) {
  return fill(document.createElement(name), attributes, children);
}

/** Creates an SVG element. */
export function s(name, attributes = {}, ...children) {
  return fill(document.createElementNS(SVG, name), attributes, children);
}

const measureContext = document.createElement("canvas").getContext("2d");

/** Measures `text` in the chart font and returns its width in pixels. */
export function textWidth(text, size = 12, bold = false) {
  measureContext.font = `${bold ? "600 " : ""}${size}px system-ui, sans-serif`;
  return measureContext.measureText(text).width;
}
