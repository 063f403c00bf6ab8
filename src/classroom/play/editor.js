// The editor: a text field over coloured text, with line numbers, and errors at their places.

/** The parts of a line of TOML that have a colour. */
const TOKENS =
  /(#.*)|(^\s*\[.*?\]+)|("(?:[^"\\]|\\.)*"|'[^']*')|((?:[\w-]+\.)*[\w-]+)(?=\s*=)|\b(true|false|[+-]?\d[\d_.eE]*)\b/gm;
const CLASSES = ["comment", "header", "string", "key", "number"];

/** A text as coloured elements. */
function coloured(text) {
  const parts = [];
  let end = 0;
  for (const match of text.matchAll(TOKENS)) {
    parts.push(text.slice(end, match.index));
    parts.push(
      h(
        "span",
        { class: CLASSES[match.slice(1).findIndex((group) => group !== undefined)] },
        match[0],
      ),
    );
    end = match.index + match[0].length;
  }
  return [...parts, text.slice(end), "\n"];
}

/** An invisible copy of the text in which errors are underlined, each with its message after its line. */
function marked(text, errors) {
  const parts = [];
  let end = 0;
  for (const { place, message } of errors) {
    if (!place || place[0] < end) continue;
    const lineEnd = text.indexOf("\n", place[0]) < 0 ? text.length : text.indexOf("\n", place[0]);
    const stop = Math.min(Math.max(place[1], place[0] + 1), Math.max(lineEnd, place[0] + 1));
    parts.push(
      text.slice(end, place[0]),
      h("mark", {}, text.slice(place[0], stop).replace("\n", " \n")),
    );
    parts.push(text.slice(stop, lineEnd), h("span", { class: "message" }, `  ${cut(message, 90)}`));
    end = Math.max(stop, lineEnd);
  }
  return [...parts, text.slice(end), "\n"];
}

class Editor {
  /** Calls `onEdit(text)` after each edit by the user. */
  constructor(host, { onEdit }) {
    this.onEdit = onEdit;
    this.lines = h("pre", { class: "lines", "aria-hidden": "true" });
    this.colours = h("pre", { "aria-hidden": "true" });
    this.marks = h("pre", { class: "marks", "aria-hidden": "true" });
    const help = {
      "aria-label": "Scenario text",
      "aria-describedby": "errors",
      spellcheck: "false",
      wrap: "off",
    };
    this.field = h("textarea", {
      id: "editor",
      autocapitalize: "off",
      autocomplete: "off",
      ...help,
    });
    this.field.addEventListener("input", () => {
      this.draw([]);
      this.onEdit(this.text);
    });
    this.layers = h("div", { class: "layers" }, this.colours, this.marks, this.field);
    host.append(this.lines, this.layers);
  }

  get text() {
    return this.field.value;
  }

  /** Replaces the text; the cursor stays in its line. */
  set text(text) {
    if (text !== this.text) {
      const { selectionStart, scrollTop } = this.field;
      this.field.value = text;
      this.field.setSelectionRange(selectionStart, selectionStart);
      this.field.scrollTop = scrollTop;
    }
    this.draw([]);
  }

  draw(errors) {
    const { text } = this;
    const wrong = new Set(
      errors.filter((e) => e.place).map((e) => text.slice(0, e.place[0]).split("\n").length),
    );
    const numbers = text
      .split("\n")
      .map((_, at) => (wrong.has(at + 1) ? h("b", {}, `${at + 1}\n`) : `${at + 1}\n`));
    this.lines.replaceChildren(...numbers);
    this.colours.replaceChildren(...coloured(text));
    this.marks.replaceChildren(...marked(text, errors));
  }

  /** Selects a place and scrolls to it. */
  select([start, end]) {
    this.field.focus();
    this.field.setSelectionRange(start, end);
  }
}

/** The errors below the editor. */
function errorList(errors, editor) {
  const item = ({ message, label, help, place }) => {
    const line = place && editor.text.slice(0, place[0]).split("\n").length;
    const go = () => editor.select(place);
    return h(
      "li",
      {},
      place && h("button", { type: "button", class: "as-link", onclick: go }, `Line ${line}`),
      place ? ": " : "",
      message,
      label && !message.includes(label) && h("span", { class: "fine" }, ` (${label})`),
      ...help.map((text) => h("p", { class: "fine" }, text)),
    );
  };
  return errors.map(item);
}
