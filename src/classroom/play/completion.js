// Completion in the editor: keys of the present table, and values where the schema lists them.

/** Most suggestions at once. */
const MOST_SUGGESTIONS = 9;

/** The alternatives that a schema permits, without references. */
function alternatives(schema, definitions) {
  if (!schema || schema === true) return [];
  if (schema.$ref) return alternatives(definitions[schema.$ref.split("/").pop()], definitions);
  const parts = schema.allOf ?? schema.anyOf ?? schema.oneOf;
  const own =
    schema.properties || schema.additionalProperties || schema.enum || schema.const ? [schema] : [];
  return [...own, ...(parts ?? []).flatMap((part) => alternatives(part, definitions))];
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
  return (key.match(/"[^"]*"|'[^']*'|[^.\s]+/g) ?? []).map((part) =>
    part.replace(/^["']|["']$/g, ""),
  );
}

/**
 * What is being typed at a position: the path of the table, the typed text, and whether it is a key or the value of the
 * last key in the path.
 */
function contextAt(text, at) {
  const before = text.slice(0, at);
  const line = before.slice(before.lastIndexOf("\n") + 1);
  if (/^\s*(#|\[)/.test(line)) return null;
  const headers = [...before.matchAll(/^\s*\[+([^\]]+)\]/gm)];
  const path = headers.length > 0 ? keyParts(headers[headers.length - 1][1]) : [];
  // Inline tables that are open at the position.
  const open = [];
  let part = "";
  for (const c of line) {
    if (c === "{") {
      open.push(part);
      part = "";
    } else if (c === "}") {
      part = `${open.pop() ?? ""}{}`;
    } else if (c === "," && open.length > 0) {
      part = "";
    } else {
      part += c;
    }
  }
  for (const assignment of open) path.push(...keyParts(assignment.split("=")[0]));
  const value = part.match(/^\s*([^=]+?)\s*=\s*("?)([\w:.-]*)$/);
  if (value)
    return {
      path: [...path, ...keyParts(value[1])],
      typed: value[3],
      quote: value[2],
      isValue: true,
    };
  const key = part.match(/^\s*((?:[\w-]+\.)*)([\w-]*)$/);
  return key && { path: [...path, ...keyParts(key[1])], typed: key[2], quote: "", isValue: false };
}

/** The suggestions at a position, each with the text to insert and a description. */
function suggestions(schema, systems, context) {
  const schemas = schemasAt(schema, context.path);
  const isExtends = context.isValue && context.path.at(-1) === "extends";
  const all = isExtends
    ? systems.map(({ name, title }) => ({ text: `preset:${name}`, about: title }))
    : schemas.flatMap((one) => (context.isValue ? values(one) : keys(one, schema.definitions)));
  const known = new Set();
  const matching = all.filter(({ text }) => {
    const isNew = !known.has(text) && text !== context.typed && text.startsWith(context.typed);
    known.add(text);
    return isNew;
  });
  return matching.slice(0, MOST_SUGGESTIONS);
}

function values(schema) {
  const listed = schema.enum ?? (schema.const ? [schema.const] : []);
  return listed
    .filter((value) => value !== null)
    .map((value) => ({ text: String(value), about: schema.description ?? "" }));
}

function keys(schema) {
  return Object.entries(schema.properties ?? {}).map(([text, { description }]) => ({
    text,
    about: description ?? "",
  }));
}

/** The list of suggestions below the cursor. */
class Completion {
  constructor(editor, schema, systems) {
    Object.assign(this, { editor, schema, systems, found: [], at: 0, context: null });
    this.list = h("ul", {
      id: "suggestions",
      role: "listbox",
      "aria-label": "Suggestions",
      hidden: true,
    });
    editor.layers.append(this.list);
    const { field } = editor;
    field.setAttribute("aria-controls", "suggestions");
    field.addEventListener("input", () => this.suggest(1));
    field.addEventListener("blur", () => this.close());
    field.addEventListener("click", () => this.close());
    field.addEventListener("keydown", (event) => this.key(event));
  }

  /** Opens the list if at least `least` characters are typed. */
  suggest(least) {
    const { field } = this.editor;
    this.context = contextAt(field.value, field.selectionStart);
    const isTyped = this.context && (this.context.typed.length >= least || this.context.quote);
    this.found = isTyped ? suggestions(this.schema, this.systems, this.context) : [];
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
    const item = ({ text, about }, at) => {
      const id = {
        id: `suggestion-${at}`,
        role: "option",
        "aria-selected": String(at === this.at),
      };
      const choose = (event) => {
        event.preventDefault();
        this.accept(at);
      };
      return h(
        "li",
        { ...id, onmousedown: choose },
        h("b", {}, text),
        h("span", {}, cut(about.split("\n")[0], 80)),
      );
    };
    this.list.replaceChildren(...this.found.map(item));
    this.placeList();
    field.setAttribute("aria-activedescendant", `suggestion-${this.at}`);
  }

  /** Puts the list below the line of the cursor, and keeps it within the editor. */
  placeList() {
    const { value, selectionStart } = this.editor.field;
    const line = this.editor.lineAt(selectionStart);
    const lineStart = value.slice(0, selectionStart).lastIndexOf("\n") + 1;
    const column = selectionStart - lineStart - this.context.typed.length;

    this.list.style.top = `${line.offsetTop + line.offsetHeight}px`;
    this.list.style.left = `min(${column}ch, 100% - var(--width))`;
  }

  key(event) {
    if (event.key === " " && event.ctrlKey) {
      event.preventDefault();
      this.suggest(0);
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
    const { typed, quote, isValue } = this.context;
    const needsQuotes = isValue && !quote && !/^(true|false|[\d.]+)$/.test(this.found[at].text);
    const text = needsQuotes ? `"${this.found[at].text}"` : this.found[at].text;
    field.setRangeText(text, field.selectionStart - typed.length, field.selectionStart, "end");
    this.close();
    this.editor.edited();
  }
}
