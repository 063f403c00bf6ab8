// What all scenes have: two lines of words, buttons, and the choices of the player.

import { byId, h, s } from "../common/dom.js";
import { codeOf } from "./drawing.js";
import { MINUTE } from "./trial.js";

/** In these scenes, nothing competes with the first surprise. */
export const OPENING_SCENES = ["change", "ask"];

/** The address keeps a friend's drawing until it is shown, so that it survives a reload. */
const SCENES_BEFORE_RESULT = [...OPENING_SCENES, "draw"];

/** What the player takes from scene to scene. */
export const player = {
  ttl: MINUTE,
  drawing: null,
  /** The drawing in the link that the player has followed. */
  friend: null,
  /** `{ city, policy }` of the latest cut, which the scene `heal` continues. */
  outage: null,
  usesKeys: false,
};

export function watchInputDevice() {
  for (const type of ["keydown", "pointerdown"]) {
    const remember = () => {
      player.usesKeys = type === "keydown";
    };
    addEventListener(type, remember, { capture: true });
  }
}

/** The size of the page's text, in pixels. */
export function remInPixels() {
  return parseFloat(getComputedStyle(document.documentElement).fontSize);
}

/** One of the symbols in glyphs.html. */
export function glyph(name) {
  const symbol = s("use", { href: `#glyph-${name}` });
  return s("svg", { viewBox: "0 0 100 100", "aria-hidden": "true" }, symbol);
}

export function say(headline, ...below) {
  // Screen readers would repeat a headline that is set again.
  if (byId("say").textContent !== headline) byId("say").textContent = headline;
  byId("sub").replaceChildren(...below);
}

/** Moves the focus along with the story. A pointer needs no focus ring. */
export function lead(element) {
  if (player.usesKeys) element?.focus();
}

/** Like `lead`, unless the player has the focus somewhere else. */
export function leadIfIdle(element) {
  if (document.activeElement === document.body) lead(element);
}

export function button(id, label, onclick) {
  return h("button", { class: "act", id, onclick }, label);
}

export function quietButton(id, label, onclick) {
  return h("button", { class: "act quiet", id, onclick }, label);
}

/** Navigates to a scene. Unlike setting `location.hash`, this opens it synchronously. */
export function go(id) {
  const keepsFriend = player.friend && SCENES_BEFORE_RESULT.includes(id);
  history.pushState(null, "", keepsFriend ? `#${id}/${codeOf(player.friend)}` : `#${id}`);
  dispatchEvent(new HashChangeEvent("hashchange"));
}

/** The button that leads to another scene. */
export function nextButton(label, scene) {
  return button("next", label, () => go(scene));
}

/** Replaces the buttons. */
export function offer(...buttons) {
  byId("acts").replaceChildren(...buttons);
  leadIfIdle(buttons[0]);
}
