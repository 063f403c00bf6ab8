// Links from the game to the lessons and the playground.

import { byId, h } from "../common/dom.js";

/**
 * Link targets, embedded by mod.rs. `playground` is a URL, or null on a standalone page. `lessons`
 * maps lesson names to titles.
 */
export const LINKS = JSON.parse(byId("links-out").textContent);

export const HAS_PLAYGROUND = LINKS.playground !== null;

/** Follow-up lessons suggested at the end of the game. */
export const CACHE_LESSONS = [
  "01-what-a-ttl-costs",
  "02-my-own-write",
  "03-do-tiers-add",
  "04-deleted-file",
];

/** Renders a lesson title as a list item, linked if the playground is available. */
export function lessonItem(name) {
  const label = [h("small", {}, `Lesson ${parseInt(name, 10)} `), LINKS.lessons[name]];
  if (!HAS_PLAYGROUND) return h("li", {}, h("span", {}, label));
  return h("li", {}, h("a", { href: `${LINKS.playground}#${name}` }, label));
}

/** Populates the "Go deeper" menu, or hides it if there is nothing to link to. */
export function showDeeperLessons(names) {
  const lessons = HAS_PLAYGROUND ? names : [];
  byId("deeper").hidden = lessons.length === 0;
  byId("deeper").open = false;
  byId("lessons").replaceChildren(...lessons.map(lessonItem));
}

export function addPlaygroundLink() {
  if (!HAS_PLAYGROUND) return;
  const firstLesson = `${LINKS.playground}#01-what-a-ttl-costs`;
  byId("more").append(
    h("a", { id: "to-lessons", href: firstLesson }, "Lessons"),
    h("a", { href: LINKS.playground }, "Build a system"),
  );
  byId("first-lesson").href = firstLesson;
  byId("first-lesson").hidden = false;
}
