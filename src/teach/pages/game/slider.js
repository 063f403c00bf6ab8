// The TTL slider and the player's goal checklist.

import { byId, h } from "../common/dom.js";
import { counted } from "../common/format.js";
import { TTLS } from "./formulas.js";
import { glyph, lead, player } from "./stage.js";

/**
 * Adds the slider to the page. Calls `onChange(ttl)` immediately and whenever the slider moves.
 *
 * Goals have the shape `{ words, isMetBy(ttl) }`. Meeting all of them highlights the Next button.
 */
export function addTtlSlider(goals, onChange) {
  const label = h("label", { for: "ttl" });
  const goalList = h("ul", { id: "goals", "aria-label": "Goals" });
  const slider = h("input", {
    type: "range",
    id: "ttl",
    max: TTLS.length - 1,
    value: TTLS.indexOf(player.ttl),
    "aria-describedby": "goals",
  });

  function update() {
    const ttl = TTLS[slider.value];
    player.ttl = ttl;

    const duration = counted(ttl, "second");
    label.replaceChildren("Cities remember for ", h("b", {}, duration));
    slider.setAttribute("aria-valuetext", duration);

    goalList.replaceChildren(...goals.map((goal) => goalItem(goal, ttl)));
    const allMet = goals.every((goal) => goal.isMetBy(ttl));
    byId("next").classList.toggle("quiet", !allMet);
    onChange(ttl);
  }

  const minLabel = h("span", { "aria-hidden": "true" }, `${TTLS[0]} s`);
  const maxLabel = h("span", { "aria-hidden": "true" }, `${TTLS.at(-1)} s`);
  const range = h("div", { class: "range" }, minLabel, slider, maxLabel);
  byId("extra").append(goalList, h("div", { class: "slider" }, label, range));

  slider.addEventListener("input", update);
  lead(slider);
  update();
}

function goalItem(goal, ttl) {
  if (goal.isMetBy(ttl)) {
    return h("li", { class: "met" }, glyph("met"), h("b", {}, "Done: "), goal.words);
  }
  return h("li", {}, glyph("open"), h("b", {}, "Goal: "), goal.words);
}
