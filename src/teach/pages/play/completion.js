// Autocompletes TOML keys and enum values in the editor, using the scenario's JSON Schema.

import { h } from "../common/dom.js";
import { cut } from "../common/format.js";

const MAX_SUGGESTIONS = 9;

/** Flattens `$ref`s and combinators into a list of the subschemas that define keys or values. */
function flattenSchema(schema, definitions) {
  if (!schema || schema === true) return [];
  if (schema.$ref) return flattenSchema(definitions[schema.$ref.split("/").pop()], definitions);

  const parts = schema.allOf ?? schema.anyOf ?? schema.oneOf ?? [];
  const schemas = parts.flatMap((part) => flattenSchema(part, definitions));
  if (schema.properties || schema.additionalProperties || schema.enum || schema.const) {
    schemas.unshift(schema);
  }
  return schemas;
}

/** Returns every subschema that could describe the value at `path`. */
function schemasAt(root, path) {
  let schemas = [root];
  for (const key of path) {
    const children = schemas.map(
      (schema) => schema.properties?.[key] ?? schema.additionalProperties,
    );
    schemas = children.flatMap((schema) => flattenSchema(schema, root.definitions));
  }
  return schemas;
}

/** Splits a dotted TOML key into unquoted segments. */
function keyParts(key) {
  const parts = key.match(/"[^"]*"|'[^']*'|[^.\s]+/g) ?? [];
  return parts.map((part) => part.replace(/^["']|["']$/g, ""));
}

/** Returns the key path of the last table header in `text`, or `[]` if there isn't one. */
function lastHeaderPath(text) {
  const header = [...text.matchAll(/^\s*\[+([^\]]+)\]/gm)].at(-1);
  return header ? keyParts(header[1]) : [];
}

/** Parses a partial line into the path of its unclosed inline tables and its last assignment. */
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
 * Determines what the user is typing at `position`. Returns null unless it's a key or a value.
 *
 * `typed` is the prefix entered so far. `path` identifies the key being assigned if `isValue` is
 * true, and the enclosing table otherwise.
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
    path: [...lastHeaderPath(before), ...inlinePath, ...keyParts(key)],
    typed,
    isValue: inValue !== null,
    isQuoted: Boolean(quote),
  };
}

/** Lists the keys or values allowed at `path`, each with its `text` and description (`about`). */
function candidates(schema, systems, { path, isValue }) {
  if (isValue && path.at(-1) === "system") {
    return systems.map(({ name, about }) => ({ text: name, about }));
  }
  return schemasAt(schema, path).flatMap(isValue ? schemaValues : schemaKeys);
}

function schemaValues(schema) {
  const values = schema.enum ?? (schema.const ? [schema.const] : []);
  return values
    .filter((value) => value !== null)
    .map((value) => ({ text: String(value), about: schema.description ?? "" }));
}

function schemaKeys(schema) {
  const properties = Object.entries(schema.properties ?? {});
  return properties.map(([text, { description }]) => ({ text, about: description ?? "" }));
}

/** Returns up to `MAX_SUGGESTIONS` distinct candidates that extend `prefix`. */
function suggestions(options, prefix) {
  const byText = new Map();
  for (const candidate of options) {
    const { text } = candidate;
    if (text !== prefix && text.startsWith(prefix) && !byText.has(text))
      byText.set(text, candidate);
  }
  return [...byText.values()].slice(0, MAX_SUGGESTIONS);
}

/** The autocomplete popup below the cursor. */
export class Completion {
  context = null;
  /** Suggestions currently in the popup. */
  matches = [];
  selectedIndex = 0;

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

  /** Updates the popup. It opens on request, or once the user types a prefix or opening quote. */
  suggest({ isRequested }) {
    const { value, selectionStart } = this.editor.field;
    const context = contextAt(value, selectionStart);
    if (!context || !(isRequested || context.typed || context.isQuoted)) {
      this.close();
      return;
    }

    this.context = context;
    this.matches = suggestions(candidates(this.schema, this.systems, context), context.typed);
    this.selectedIndex = 0;
    this.draw();
  }

  close() {
    this.matches = [];
    this.draw();
  }

  draw() {
    const { field } = this.editor;
    this.list.hidden = this.matches.length === 0;
    if (this.list.hidden) {
      field.removeAttribute("aria-activedescendant");
      return;
    }

    this.list.replaceChildren(
      ...this.matches.map((suggestion, index) => this.item(suggestion, index)),
    );
    this.placeList();
    field.setAttribute("aria-activedescendant", `suggestion-${this.selectedIndex}`);
  }

  item({ text, about }, index) {
    const attributes = {
      id: `suggestion-${index}`,
      role: "option",
      "aria-selected": String(index === this.selectedIndex),
      onmousedown: (event) => {
        // Keep focus in the editor.
        event.preventDefault();
        this.accept(index);
      },
    };

    const [firstLine] = about.split("\n");
    return h("li", attributes, h("b", {}, text), h("span", {}, cut(firstLine, 80)));
  }

  /** Positions the popup below the cursor's line, clamped to the editor's width. */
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

    const { length } = this.matches;
    if (length === 0) return;

    const actions = {
      ArrowDown: () => this.move(1),
      ArrowUp: () => this.move(length - 1),
      Enter: () => this.accept(this.selectedIndex),
      Tab: () => this.accept(this.selectedIndex),
      Escape: () => this.close(),
    };
    if (actions[event.key]) {
      event.preventDefault();
      actions[event.key]();
    }
  }

  move(offset) {
    this.selectedIndex = (this.selectedIndex + offset) % this.matches.length;
    this.draw();
  }

  accept(index) {
    const { field } = this.editor;
    const { typed, isValue, isQuoted } = this.context;

    let { text } = this.matches[index];
    const isString = isValue && !/^(true|false|[\d.]+)$/.test(text);
    if (isString && !isQuoted) text = `"${text}"`;

    field.setRangeText(text, field.selectionStart - typed.length, field.selectionStart, "end");
    this.close();
    this.editor.edited();
  }
}
