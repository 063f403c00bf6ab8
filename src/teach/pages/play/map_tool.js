// Clicks on the map. Each does the same as a checkbox of the controls, which the keyboard can reach.

import { byId } from "../common/dom.js";
import { controlElement } from "./controls.js";

/** A click counts for the nearest location within this many pixels. */
const CLICK_REACH = 28;

/** Calls `onChoose(control, choice)` with the labels of that checkbox. */
export function addMapTool({ onChoose }) {
  let tool = "Replicas";
  const control = {
    label: "Click a city to add or remove",
    kind: "radio",
    choices: ["Replicas", "Clients"].map((label) => ({ label, is_selected: label === tool })),
  };
  byId("map-tool").append(controlElement(control, (choice) => (tool = choice)));

  byId("map").addEventListener("click", (event) => {
    const location = clickedLocation(event);
    if (location && byId("map-tool").checkVisibility()) onChoose(tool, location);
  });
}

function clickedLocation({ target, clientX, clientY }) {
  let nearest = { name: null, distance: CLICK_REACH };
  for (const marker of target.closest(".chart")?.querySelectorAll("[data-location]") ?? []) {
    if (target.textContent.trim() === marker.dataset.location) return marker.dataset.location;

    const { x, y, width, height } = marker.getBoundingClientRect();
    const distance = Math.hypot(x + width / 2 - clientX, y + height / 2 - clientY);
    if (distance < nearest.distance) nearest = { name: marker.dataset.location, distance };
  }
  return nearest.name;
}
