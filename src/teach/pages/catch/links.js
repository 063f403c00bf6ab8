// The ways out of the game: to the lessons and to the playground.

import { byId, h } from "../common/dom.js";

/**
 * `playground` is its address, or null if this page is alone. `lessons` has the title of each
 * lesson by its name. mod.rs writes them.
 */
export const LINKS = JSON.parse(byId("links-out").textContent);

export const HAS_PLAYGROUND = LINKS.playground !== null;

/** The lessons that continue the game. */
export const CACHE_LESSONS = [
  "05-what-a-ttl-costs",
  "06-deleted-file",
  "07-do-tiers-add",
  "08-my-own-write",
];

/** A list item with the title of a lesson; a link if the page has a playground. */
export function lessonItem(name) {
  const words = [h("small", {}, `Lesson ${parseInt(name, 10)} `), LINKS.lessons[name]];
  if (!HAS_PLAYGROUND) return h("li", {}, h("span", {}, words));
  return h("li", {}, h("a", { href: `${LINKS.playground}#${name}` }, words));
}

/** Fills the menu "Go deeper". */
export function showDeeperLessons(names) {
  const shown = HAS_PLAYGROUND ? names : [];
  byId("deeper").hidden = shown.length === 0;
  byId("deeper").open = false;
  byId("lessons").replaceChildren(...shown.map(lessonItem));
}

export function addPlaygroundLink() {
  if (!HAS_PLAYGROUND) return;
  const firstLesson = `${LINKS.playground}#01-how-eventual`;
  byId("more").append(
    h("a", { id: "to-lessons", href: firstLesson }, "Lessons"),
    h("a", { href: LINKS.playground }, "Build a system"),
  );
  byId("first-lesson").href = firstLesson;
  byId("first-lesson").hidden = false;
}
