// Built-in lessons and examples, and the dialog for browsing them.

import { byId, h } from "../common/dom.js";
import { counted } from "../common/format.js";
import { solvedLessons } from "./lessons.js";

/** The built-in scenarios. Each has a `name`, `title`, `text`, and usually an `about` sentence. */
export class Library {
  /** Takes a serialized `Library` from src/teach/playground/library.rs. */
  constructor({ start, lessons, examples, presets }) {
    this.start = { name: "my-system", text: start };
    this.lessons = lessons.map((lesson) => ({ ...lesson, text: lesson.scenario }));
    this.presets = presets.map(([name, about]) => ({ name, about }));
    this.groups = [
      { title: "Lessons", entries: this.lessons },
      { title: "Examples", entries: examples },
    ];
  }

  get(name) {
    const entries = this.groups.flatMap((group) => group.entries);
    return [this.start, ...entries].find((entry) => entry.name === name);
  }

  isLesson(name) {
    return this.lessons.some((lesson) => lesson.name === name);
  }
}

/** Returns true if every search term appears in the entry's metadata or its group's title. */
function matchesSearch(entry, group, terms) {
  const text = [entry.name, entry.title, entry.about, group.title].join(" ").toLowerCase();
  return terms.every((term) => text.includes(term));
}

export class Chooser {
  /** Wires up the dialog. Calls `onChoose(name)` when the user picks a scenario. */
  constructor(library, { onChoose }) {
    this.library = library;
    this.onChoose = onChoose;
    this.dialog = byId("library");

    byId("restart").addEventListener("click", () => onChoose(library.start.name));
    byId("browse").addEventListener("click", () => this.openDialog());
    byId("close").addEventListener("click", () => this.dialog.close());
    byId("search").addEventListener("input", () => this.showGroups());
    byId("search").addEventListener("keydown", (event) => this.key(event));
    this.dialog.addEventListener("click", (event) => {
      // Children cover the whole dialog, so only backdrop clicks target the dialog itself.
      if (event.target === this.dialog) this.dialog.close();
    });
  }

  openDialog() {
    byId("search").value = "";
    this.showGroups();
    this.dialog.showModal();
  }

  /** Opens the first search result on Enter. */
  key(event) {
    if (event.key !== "Enter") return;

    // Keep Enter from also activating the button that regains focus when the dialog closes.
    event.preventDefault();
    byId("groups").querySelector("details[open] button")?.click();
  }

  /**
   * Renders the matching entries. With no query, groups are collapsed so they all fit on screen.
   */
  showGroups() {
    const terms = byId("search").value.toLowerCase().split(/\s+/).filter(Boolean);
    const isSearching = terms.length > 0;

    const sections = [];
    let count = 0;
    for (const group of this.library.groups) {
      const entries = group.entries.filter((entry) => matchesSearch(entry, group, terms));
      if (entries.length === 0) continue;

      count += entries.length;
      const summary = h("summary", {}, group.title, " ", h("small", {}, String(entries.length)));
      const list = h(
        "ul",
        {},
        entries.map((entry) => this.item(entry)),
      );
      sections.push(h("details", { open: isSearching }, summary, list));
    }

    byId("groups").replaceChildren(...sections);
    byId("found").textContent = isSearching ? `${counted(count, "scenario")} found` : "";
  }

  item(entry) {
    let { title } = entry;
    if (this.library.isLesson(entry.name)) {
      const mark = solvedLessons().has(entry.name) ? " ✓" : "";
      const note = entry.is_optional ? " (optional)" : "";
      title = `${this.library.lessons.indexOf(entry) + 1}. ${title}${note}${mark}`;
    }

    const about = entry.about && h("span", { class: "fine" }, entry.about);
    return h("li", {}, this.button(entry.name, h("b", {}, title), about));
  }

  button(name, ...content) {
    const onclick = () => {
      this.dialog.close();
      this.onChoose(name);
    };
    return h("button", { type: "button", "data-name": name, onclick }, ...content);
  }
}
