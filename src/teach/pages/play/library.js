// The scenarios of the page: its lessons and examples, and the dialog that lists them.

import { byId, h } from "../common/dom.js";
import { counted } from "../common/format.js";
import { solvedLessons } from "./lessons.js";

/** An entry has `name`, `title` and `text`, and most have a sentence in `about`. */
export class Library {
  /** The argument is the `Library` of src/teach/playground/library.rs. */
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

/** Whether each word of a search occurs in an entry or in the title of its group. */
function matchesSearch(entry, group, words) {
  const text = [entry.name, entry.title, entry.about, group.title].join(" ").toLowerCase();
  return words.every((word) => text.includes(word));
}

export class Chooser {
  /** Calls `onChoose(name)`. */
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
      // The content fills the dialog, so this is a click on the backdrop.
      if (event.target === this.dialog) this.dialog.close();
    });
  }

  openDialog() {
    byId("search").value = "";
    this.showGroups();
    this.dialog.showModal();
  }

  /** Enter opens the first scenario that was found. */
  key(event) {
    if (event.key !== "Enter") return;

    // Otherwise the key would also press the button to which the focus returns.
    event.preventDefault();
    byId("groups").querySelector("details[open] button")?.click();
  }

  /** Without a search, the groups are closed, so that all of them are in sight. */
  showGroups() {
    const words = byId("search").value.toLowerCase().split(/\s+/).filter(Boolean);
    const isSearching = words.length > 0;

    const folds = [];
    let count = 0;
    for (const group of this.library.groups) {
      const entries = group.entries.filter((entry) => matchesSearch(entry, group, words));
      if (entries.length === 0) continue;

      count += entries.length;
      const summary = h("summary", {}, group.title, " ", h("small", {}, String(entries.length)));
      const list = h(
        "ul",
        {},
        entries.map((entry) => this.item(entry)),
      );
      folds.push(h("details", { open: isSearching }, summary, list));
    }

    byId("groups").replaceChildren(...folds);
    byId("found").textContent = isSearching ? `${counted(count, "scenario")} found` : "";
  }

  item(entry) {
    let { title } = entry;
    if (this.library.isLesson(entry.name)) {
      const mark = solvedLessons().has(entry.name) ? " ✓" : "";
      title = `${this.library.lessons.indexOf(entry) + 1}. ${title}${mark}`;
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
