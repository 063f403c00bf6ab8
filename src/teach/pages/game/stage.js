// UI and state shared by every scene: the headline, subtitle, buttons, and player's choices.

import { byId, h, s } from "../common/dom.js";
import { encodeDrawing } from "./drawing.js";
import { MINUTE } from "./trial.js";

/** Scenes that keep the UI minimal so it doesn't distract from the first surprise. */
export const OPENING_SCENES = ["change", "ask"];

/** Scenes that keep a friend's unrevealed drawing in the URL so it survives a reload. */
const SCENES_BEFORE_RESULT = [...OPENING_SCENES, "draw"];

/** Player state that persists across scenes. */
export const player = {
  ttl: MINUTE,
  drawing: null,
  /** A friend's drawing, if the player arrived through a shared link. */
  friend: null,
  /** The most recent cable cut, as `{ city, policy }`. The `heal` scene picks up from it. */
  outage: null,
  usesKeys: false,
};

export function watchInputDevice() {
  for (const type of ["keydown", "pointerdown"]) {
    const recordDevice = () => {
      player.usesKeys = type === "keydown";
    };
    addEventListener(type, recordDevice, { capture: true });
  }
}

/** Returns the root font size in pixels. */
export function remInPixels() {
  return parseFloat(getComputedStyle(document.documentElement).fontSize);
}

/** Creates an SVG icon from a symbol in glyphs.html. */
export function glyph(name) {
  const symbol = s("use", { href: `#glyph-${name}` });
  return s("svg", { viewBox: "0 0 100 100", "aria-hidden": "true" }, symbol);
}

export function say(headline, ...subtitle) {
  // Skip an unchanged headline, or screen readers will announce it again.
  if (byId("say").textContent !== headline) byId("say").textContent = headline;
  byId("sub").replaceChildren(...subtitle);
}

/** Focuses `element` for keyboard users only, since pointer users don't need a focus ring. */
export function lead(element) {
  if (player.usesKeys) element?.focus();
}

/** Focuses `element` for keyboard users, unless another element already has focus. */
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
  history.pushState(null, "", keepsFriend ? `#${id}/${encodeDrawing(player.friend)}` : `#${id}`);
  dispatchEvent(new HashChangeEvent("hashchange"));
}

/** Creates a button that navigates to `scene`. */
export function nextButton(label, scene) {
  return button("next", label, () => go(scene));
}

/** Replaces the scene's action buttons. */
export function offer(...buttons) {
  byId("acts").replaceChildren(...buttons);
  leadIfIdle(buttons[0]);
}
