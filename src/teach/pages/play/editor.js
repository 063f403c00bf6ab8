// The scenario editor. A textarea can't style individual tokens, so a transparent one sits on top
// of a syntax highlighting layer and an error underline layer.

import { h } from "../common/dom.js";

/** TOML token patterns, keyed by CSS class. The first match wins. */
const TOKEN_PATTERNS = {
  comment: /#.*/,
  header: /^\s*\[.*?\]+/,
  string: /"(?:[^"\\]|\\.)*"|'[^']*'/,
  key: /(?:[\w-]+\.)*[\w-]+(?=\s*=)/,
  number: /\b(?:true|false|[+-]?\d[\d_.eE]*)\b/,
};
const TOKENS = new RegExp(
  Object.entries(TOKEN_PATTERNS)
    .map(([name, pattern]) => `(?<${name}>${pattern.source})`)
    .join("|"),
  "g",
);

/** Splits a line into plain strings and syntax-highlighted spans. */
function highlightLine(line) {
  // Avoid ReDoS: the patterns take quadratic time, and text from a link is untrusted.
  if (line.length > 500) return [line];

  const parts = [];
  let end = 0;
  for (const match of line.matchAll(TOKENS)) {
    const kind = Object.keys(match.groups).find((name) => match.groups[name] !== undefined);
    parts.push(line.slice(end, match.index), h("span", { class: kind }, match[0]));
    end = match.index + match[0].length;
  }
  return [...parts, line.slice(end)];
}

/** Wraps each error span in a `<mark>`. A multiline span is marked only on its first line. */
function markErrors(text, spans) {
  const parts = [];
  let end = 0;
  for (const [from, to] of spans) {
    if (from < end) continue;

    const [piece] = text.slice(from, Math.max(to, from + 1)).split("\n");
    parts.push(text.slice(end, from), h("mark", {}, piece));
    end = from + piece.length;
  }
  return [...parts, text.slice(end)];
}

/** Returns the 1-based line number for a character offset. */
function lineNumberAt(text, offset) {
  return text.slice(0, offset).split("\n").length;
}

export class Editor {
  /** Creates the editor in `host`. Calls `onEdit(text)` after every user edit. */
  constructor(host, { onEdit }) {
    this.onEdit = onEdit;
    this.colors = h("pre", { "aria-hidden": "true" });
    this.marks = h("pre", { class: "marks", "aria-hidden": "true" });
    this.field = h("textarea", {
      id: "editor",
      "aria-label": "Scenario text",
      "aria-describedby": "errors",
      autocapitalize: "off",
      autocomplete: "off",
      spellcheck: "false",
      oninput: () => this.edited(),
    });

    this.layers = h("div", { class: "layers" }, this.colors, this.marks, this.field);
    host.append(this.layers);
  }

  get text() {
    return this.field.value;
  }

  /** Replaces the text, preserving the cursor position. */
  set text(text) {
    const { selectionStart } = this.field;
    this.field.value = text;
    this.field.setSelectionRange(selectionStart, selectionStart);
    this.draw([]);
  }

  edited() {
    this.draw([]);
    this.onEdit(this.text);
  }

  draw(errors) {
    const { text } = this;
    const spans = errors.map((error) => error.span).filter(Boolean);
    const errorLines = new Set(spans.map(([from]) => lineNumberAt(text, from)));

    // Use one block per line so that line numbers stay aligned when long lines wrap.
    const lines = document.createDocumentFragment();
    for (const [index, line] of text.split("\n").entries()) {
      const kind = errorLines.has(index + 1) ? "line wrong" : "line";
      lines.append(h("div", { class: kind }, highlightLine(line)));
    }

    this.colors.replaceChildren(lines);
    this.marks.replaceChildren(...markErrors(text, spans));
  }

  /** Returns the rendered line that contains a character offset. */
  lineAt(offset) {
    return this.colors.children[lineNumberAt(this.text, offset) - 1];
  }

  /** Selects a span and scrolls to it. */
  select([from, to]) {
    this.field.focus({ preventScroll: true });
    this.field.setSelectionRange(from, to);
    this.lineAt(from).scrollIntoView({ block: "nearest" });
  }
}

/** Renders errors as list items. Clicking an error's line number calls `goTo(span)`. */
export function errorList(errors, text, goTo) {
  return errors.map(({ message, label = "", help = [], span = null }) => {
    const item = h("li");
    if (span) {
      const link = { type: "button", class: "as-link", onclick: () => goTo(span) };
      item.append(h("button", link, `Line ${lineNumberAt(text, span[0])}`), ": ");
    }

    item.append(message);
    if (!message.includes(label)) item.append(h("span", { class: "fine" }, ` (${label})`));
    item.append(...help.map((advice) => h("p", { class: "fine" }, advice)));
    return item;
  });
}
