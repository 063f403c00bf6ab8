// What all scenes have: two lines of words, buttons, and the choices of the player.

/** What the player takes from scene to scene. `mended` is the outage that the scene `mend` continues. */
const player = { ttl: MINUTE, drawing: null, friend: null, mended: null, usesKeys: false };
addEventListener("keydown", () => (player.usesKeys = true), true);
addEventListener("pointerdown", () => (player.usesKeys = false), true);

function byId(id) {
  return document.getElementById(id);
}

/** One of the symbols in page.html. */
function glyph(name) {
  return s("svg", { viewBox: "0 0 100 100", "aria-hidden": "true" }, s("use", { href: `#glyph-${name}` }));
}

function say(headline, ...below) {
  // Screen readers would repeat a headline that is set again.
  if (byId("say").textContent !== headline) byId("say").textContent = headline;
  byId("sub").replaceChildren(...below);
}

/** Moves the focus along with the story. A pointer needs no focus ring. */
function lead(element) {
  if (player.usesKeys) element?.focus();
}

function button(label, onclick, attributes = {}) {
  return h("button", { class: "act", onclick, ...attributes }, label);
}

function quietButton(label, onclick, attributes = {}) {
  return button(label, onclick, { class: "act quiet", ...attributes });
}

/** The button that leads to another scene. */
function nextButton(label, scene) {
  return button(label, () => go(scene), { id: "next" });
}

/** Replaces the buttons. */
function offer(...buttons) {
  byId("acts").replaceChildren(...buttons.filter(Boolean));
  if (document.activeElement === document.body) lead(byId("acts").firstChild);
}

/** Shows the slider for the TTL, and calls `show` now and after each move. It returns the value in words. */
function ttlSlider(show) {
  const slider = h("input", {
    type: "range",
    class: "big",
    id: "ttl",
    max: TTLS.length - 1,
    value: TTLS.indexOf(player.ttl),
    "aria-label": "How long cities remember the picture",
  });
  const moved = () => {
    player.ttl = TTLS[slider.value];
    slider.setAttribute("aria-valuetext", show(player.ttl));
  };
  slider.addEventListener("input", moved);
  byId("extra").append(h("div", { class: "range" }, glyph("wait"), slider, glyph("cat")));
  lead(slider);
  moved();
}
