// Lets users toggle replicas and clients by clicking the map. Keyboard users can do the same with
// the builder's checkboxes.

import { byId } from "../common/dom.js";
import { controlElement } from "./controls.js";

/** Clicks snap to the nearest location within this radius. */
const CLICK_RADIUS_PX = 28;

/** Handles map clicks by calling `onChoose(control, choice)`, as the matching checkbox would. */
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
  let nearest = { name: null, distance: CLICK_RADIUS_PX };
  for (const marker of target.closest(".chart")?.querySelectorAll("[data-location]") ?? []) {
    if (target.textContent.trim() === marker.dataset.location) return marker.dataset.location;

    const { x, y, width, height } = marker.getBoundingClientRect();
    const distance = Math.hypot(x + width / 2 - clientX, y + height / 2 - clientY);
    if (distance < nearest.distance) nearest = { name: marker.dataset.location, distance };
  }
  return nearest.name;
}
