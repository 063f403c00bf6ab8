// Completion in the editor: keys of the present table, and values where the schema lists them.

import { h } from "../common/dom.js";
import { cut } from "../common/format.js";

/** Most suggestions at once. */
const MOST_SUGGESTIONS = 9;

/** The schemas that a schema permits, without references. Only those with keys or values count. */
function alternatives(schema, definitions) {
  if (!schema || schema === true) return [];
  if (schema.$ref) return alternatives(definitions[schema.$ref.split("/").pop()], definitions);

  const parts = schema.allOf ?? schema.anyOf ?? schema.oneOf ?? [];
  const found = parts.flatMap((part) => alternatives(part, definitions));
  if (schema.properties || schema.additionalProperties || schema.enum || schema.const) {
    found.unshift(schema);
  }
  return found;
}

/** The schemas of the value at a path. */
function schemasAt(root, path) {
  let found = [root];
  for (const key of path) {
    const below = found.map((schema) => schema.properties?.[key] ?? schema.additionalProperties);
    found = below.flatMap((schema) => alternatives(schema, root.definitions));
  }
  return found;
}

/** The dotted parts of a key. Quotes around names are removed. */
function keyParts(key) {
  const parts = key.match(/"[^"]*"|'[^']*'|[^.\s]+/g) ?? [];
  return parts.map((part) => part.replace(/^["']|["']$/g, ""));
}

/** The path in the last header of a text; empty above the first one. */
function pathOfLastHeader(text) {
  const header = [...text.matchAll(/^\s*\[+([^\]]+)\]/gm)].at(-1);
  return header ? keyParts(header[1]) : [];
}

/** The path of the inline tables that are open at the end of a line, and its last assignment. */
function openAssignment(line) {
  const outer = [];
  let assignment = "";
  for (const character of line) {
    if (character === "{") {
      outer.push(assignment);
      assignment = "";
    } else if (character === "}") {
      assignment = `${outer.pop() ?? ""}{}`;
    } else if (character === "," && outer.length > 0) {
      assignment = "";
    } else {
      assignment += character;
    }
  }

  const inlinePath = outer.flatMap((start) => keyParts(start.split("=")[0]));
  return { inlinePath, assignment };
}

/**
 * What is being typed at a position; null if it is neither a key nor a value. `typed` is the start
 * of a key in the table at `path` or, if `isValue`, of the value at `path`.
 */
function contextAt(text, position) {
  const before = text.slice(0, position);
  const line = before.slice(before.lastIndexOf("\n") + 1);
  if (/^\s*(#|\[)/.test(line)) return null;

  const { inlinePath, assignment } = openAssignment(line);
  const inValue = assignment.match(/^\s*(?<key>[^=]+?)\s*=\s*(?<quote>"?)(?<typed>[\w:.-]*)$/);
  const inKey = assignment.match(/^\s*(?<key>(?:[\w-]+\.)*)(?<typed>[\w-]*)$/);
  const match = inValue ?? inKey;
  if (!match) return null;

  const { key, quote, typed } = match.groups;
  return {
    path: [...pathOfLastHeader(before), ...inlinePath, ...keyParts(key)],
    typed,
    isValue: inValue !== null,
    isQuoted: Boolean(quote),
  };
}

/** All keys or values that a context permits, each with its `text` and a description in `about`. */
function candidates(schema, systems, { path, isValue }) {
  if (isValue && path.at(-1) === "system") {
    return systems.map(({ name, about }) => ({ text: name, about }));
  }
  return schemasAt(schema, path).flatMap(isValue ? valuesOfSchema : keysOfSchema);
}

function valuesOfSchema(schema) {
  const listed = schema.enum ?? (schema.const ? [schema.const] : []);
  return listed
    .filter((value) => value !== null)
    .map((value) => ({ text: String(value), about: schema.description ?? "" }));
}

function keysOfSchema(schema) {
  const properties = Object.entries(schema.properties ?? {});
  return properties.map(([text, { description }]) => ({ text, about: description ?? "" }));
}

/** The first candidates that continue the typed text, each once. */
function suggestions(all, typed) {
  const byText = new Map();
  for (const candidate of all) {
    const { text } = candidate;
    if (text !== typed && text.startsWith(typed) && !byText.has(text)) byText.set(text, candidate);
  }
  return [...byText.values()].slice(0, MOST_SUGGESTIONS);
}

/** The list of suggestions below the cursor. */
export class Completion {
  context = null;
  /** The suggestions in the list, and the position of the selected one. */
  found = [];
  at = 0;

  constructor(editor, schema, systems) {
    this.editor = editor;
    this.schema = schema;
    this.systems = systems;
    this.list = h("ul", {
      id: "suggestions",
      role: "listbox",
      "aria-label": "Suggestions",
      hidden: true,
    });
    editor.layers.append(this.list);

    const { field } = editor;
    field.setAttribute("aria-controls", "suggestions");
    field.addEventListener("input", () => this.suggest({ isRequested: false }));
    field.addEventListener("blur", () => this.close());
    field.addEventListener("click", () => this.close());
    field.addEventListener("keydown", (event) => this.key(event));
  }

  /** Unless it is requested, the list opens only after a first character or a quote. */
  suggest({ isRequested }) {
    const { value, selectionStart } = this.editor.field;
    const context = contextAt(value, selectionStart);
    if (!context || !(isRequested || context.typed || context.isQuoted)) {
      this.close();
      return;
    }

    this.context = context;
    this.found = suggestions(candidates(this.schema, this.systems, context), context.typed);
    this.at = 0;
    this.draw();
  }

  close() {
    this.found = [];
    this.draw();
  }

  draw() {
    const { field } = this.editor;
    this.list.hidden = this.found.length === 0;
    if (this.list.hidden) {
      field.removeAttribute("aria-activedescendant");
      return;
    }

    this.list.replaceChildren(...this.found.map((suggestion, at) => this.item(suggestion, at)));
    this.placeList();
    field.setAttribute("aria-activedescendant", `suggestion-${this.at}`);
  }

  item({ text, about }, at) {
    const attributes = {
      id: `suggestion-${at}`,
      role: "option",
      "aria-selected": String(at === this.at),
      onmousedown: (event) => {
        // The field keeps the focus.
        event.preventDefault();
        this.accept(at);
      },
    };

    const [firstLine] = about.split("\n");
    return h("li", attributes, h("b", {}, text), h("span", {}, cut(firstLine, 80)));
  }

  /** Puts the list below the line of the cursor, and keeps it within the editor. */
  placeList() {
    const { value, selectionStart } = this.editor.field;
    const line = this.editor.lineAt(selectionStart);
    const lineStart = value.slice(0, selectionStart).lastIndexOf("\n") + 1;
    const column = selectionStart - lineStart - this.context.typed.length;

    this.list.style.top = `${line.offsetTop + line.offsetHeight}px`;
    this.list.style.left = `min(${column}ch, 100% - var(--width))`;
    this.list.scrollIntoView({ block: "nearest" });
  }

  key(event) {
    if (event.key === " " && event.ctrlKey) {
      event.preventDefault();
      this.suggest({ isRequested: true });
    }

    const { length } = this.found;
    if (length === 0) return;

    const actions = {
      ArrowDown: () => this.move(1),
      ArrowUp: () => this.move(length - 1),
      Enter: () => this.accept(this.at),
      Tab: () => this.accept(this.at),
      Escape: () => this.close(),
    };
    if (actions[event.key]) {
      event.preventDefault();
      actions[event.key]();
    }
  }

  move(by) {
    this.at = (this.at + by) % this.found.length;
    this.draw();
  }

  accept(at) {
    const { field } = this.editor;
    const { typed, isValue, isQuoted } = this.context;

    let { text } = this.found[at];
    const isString = isValue && !/^(true|false|[\d.]+)$/.test(text);
    if (isString && !isQuoted) text = `"${text}"`;

    field.setRangeText(text, field.selectionStart - typed.length, field.selectionStart, "end");
    this.close();
    this.editor.edited();
  }
}
