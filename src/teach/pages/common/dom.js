// Helpers that create elements. Text is always inserted as text, never as HTML.

const SVG = "http://www.w3.org/2000/svg";

/** @returns {any} The type of the element depends on the page. */
export function byId(id) {
  return document.getElementById(id);
}

export function dropFocus() {
  if (document.activeElement instanceof HTMLElement || document.activeElement instanceof SVGElement)
    document.activeElement.blur();
}

function isLeftOut(value) {
  return value === null || value === undefined || value === false;
}

/**
 * Sets attributes and appends children; those that are null, undefined or false are left out. An
 * attribute such as `onclick` adds a listener.
 */
export function fill(element, attributes, children) {
  for (const [name, value] of Object.entries(attributes)) {
    if (isLeftOut(value)) continue;
    if (name.startsWith("on")) element.addEventListener(name.slice(2), value);
    else element.setAttribute(name, value === true ? "" : value);
  }

  element.append(...children.flat().filter((child) => !isLeftOut(child)));
  return element;
}

/** An HTML element. */
export function h(name, attributes = {}, ...children) {
  return fill(document.createElement(name), attributes, children);
}

/** An SVG element. */
export function s(name, attributes = {}, ...children) {
  return fill(document.createElementNS(SVG, name), attributes, children);
}

const pen = document.createElement("canvas").getContext("2d");

/** The width of a text in charts, in pixels. */
export function textWidth(text, size = 12, bold = false) {
  pen.font = `${bold ? "600 " : ""}${size}px system-ui, sans-serif`;
  return pen.measureText(text).width;
}
