// The editor: a transparent text field over a colored copy of its text, and a copy with the errors.

import { h } from "../common/dom.js";

/** The parts of a line of TOML that have a color, by their class. The first that matches counts. */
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

/** A line as colored elements. */
function colored(line) {
  // The patterns take quadratic time, and a link can hold any text.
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

/** A text in which the spans of errors are marked, each up to the end of its first line. */
function marked(text, spans) {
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

/** The number of the line of a position, from 1. */
function lineNumberAt(text, position) {
  return text.slice(0, position).split("\n").length;
}

export class Editor {
  /** Calls `onEdit(text)` after each edit by the user. */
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

  /** Replaces the text; the cursor stays where it is. */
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
    const wrongLines = new Set(spans.map(([from]) => lineNumberAt(text, from)));

    // Each line is a block, so that its number stays beside it when long lines wrap.
    const lines = document.createDocumentFragment();
    for (const [position, line] of text.split("\n").entries()) {
      const kind = wrongLines.has(position + 1) ? "line wrong" : "line";
      lines.append(h("div", { class: kind }, colored(line)));
    }

    this.colors.replaceChildren(lines);
    this.marks.replaceChildren(...marked(text, spans));
  }

  /** The element that shows the line of a position. */
  lineAt(position) {
    return this.colors.children[lineNumberAt(this.text, position) - 1];
  }

  /** Selects a span and scrolls to it. */
  select([from, to]) {
    this.field.focus({ preventScroll: true });
    this.field.setSelectionRange(from, to);
    this.lineAt(from).scrollIntoView({ block: "nearest" });
  }
}

/** The items of the list of errors. The link to a line of the text calls `goTo(span)`. */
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
