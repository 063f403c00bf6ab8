// Renders the world map, with a cable from each city to the origin in Paris.
//
// The system is pull-only: cities never talk to each other, and Paris never pushes updates. To
// avoid implying otherwise, animate a picture only as the response to a request.

import { byId, h, s } from "../common/dom.js";
import { landRings } from "../common/globe.js";
import { pictureInParis } from "./cache.js";
import { arcPoints, clamp, pathThrough, pointAlong } from "./geometry.js";
import { glide, shouldAnimate } from "./motion.js";
import { projection } from "./projection.js";
import { glyph } from "./stage.js";
import { CACHES, MINUTE, PARIS, LOCATIONS, answerAt, cityName, secondsLeft } from "./trial.js";

const LAND_RINGS = landRings();

/** Number of vertices in each cable's polyline. */
const CABLE_POINTS = 41;

/** Cut position, as a fraction of the way from Paris. Cables are too crowded near Paris. */
const CUT_POSITION = 0.6;

/** Minimum gap between a city label and the screen edge, in pixels. */
const NAME_MARGIN = 6;

/** Screen reader text for each city state. */
const PICTURE_LABELS = {
  cat: "shows the cat",
  dog: "shows the dog",
  none: "refuses to answer",
  wait: "waits for Paris",
};

export const map = {
  /** City click handler, set by the current scene. */
  onCity: null,
  /** The city whose cable is cut, or null. */
  cut: null,
  /** Pixel positions, buttons, and cables (`{ path, points }`), each keyed by city. */
  at: {},
  cities: {},
  cables: {},
};

export function buildMap() {
  for (const city of Object.keys(LOCATIONS)) {
    const name = city === PARIS ? "You" : cityName(city);
    map.cities[city] = h(
      "button",
      { class: "city", id: city, onclick: () => map.onCity?.(city) },
      h("span", { class: "dot" }),
      h("span", { class: "face" }),
      h("span", { class: "name", "aria-hidden": "true" }, name),
    );
    byId("cities").append(map.cities[city]);
  }

  for (const city of CACHES) {
    const path = s("path");
    map.cables[city] = { path, points: [] };
    byId("cables").append(path);
  }
}

export function layOutMap() {
  const { clientWidth: width, clientHeight: height } = byId("stage");
  const toPixels = projection(width, height);

  let land = "";
  for (const ring of LAND_RINGS) {
    land += `${pathThrough(ring.map((point) => toPixels(...point)))}Z`;
  }
  byId("land").setAttribute("d", land);

  for (const [city, { longitude, latitude }] of Object.entries(LOCATIONS)) {
    map.at[city] = toPixels(longitude, latitude);
    place(map.cities[city], map.at[city]);
    keepNameOnScreen(city, width);
  }

  for (const [city, cable] of Object.entries(map.cables)) {
    cable.points = arcPoints(map.at[PARIS], map.at[city], LOCATIONS[city].bend, CABLE_POINTS);
    cable.path.setAttribute("d", pathThrough(cable.points));
  }
  showCut(map.cut);
}

function keepNameOnScreen(city, width) {
  const element = map.cities[city];
  const [x] = map.at[city];
  const half = element.querySelector(".name").offsetWidth / 2 + NAME_MARGIN;
  element.style.setProperty("--shift", `${clamp(x, half, width - half) - x}px`);
}

export function place(element, point) {
  const [x, y] = point;
  element.style.left = `${x}px`;
  element.style.top = `${y}px`;
}

/** Resets per-scene map state. Pictures remain so the player can see them change across scenes. */
export function clearMap() {
  map.onCity = null;
  for (const city of Object.values(map.cities)) city.className = "city";
  byId("crowd").replaceChildren();
  byId("cutters").replaceChildren();
  showCut(null);
  showSwipe([]);
}

/** Sets a city's picture to a `PICTURE_LABELS` key, or to null if it hasn't been queried yet. */
export function showPicture(city, picture) {
  const element = map.cities[city];
  const name = city === PARIS ? "You, in Paris" : cityName(city);
  element.setAttribute("aria-label", `${name}: ${PICTURE_LABELS[picture] ?? "not asked yet"}`);

  if (picture === null) {
    delete element.dataset.picture;
    return;
  }
  const previous = element.dataset.picture;
  if (picture === previous) return;

  element.dataset.picture = picture;
  const face = element.querySelector(".face");
  face.replaceChildren(glyph(picture));
  if (previous && shouldAnimate()) {
    face.animate({ transform: ["none", "rotateY(90deg) scale(1.15)", "none"] }, 550);
  }
}

/** Renders every city as of `time` in the trial, with a ring for each cache's remaining TTL. */
export function showWorld(time) {
  showPicture(PARIS, pictureInParis(time));
  for (const city of CACHES) {
    const response = answerAt(city, time);
    showPicture(city, response.picture);

    const fractionLeft = secondsLeft(response, time) / MINUTE;
    map.cities[city].classList.add("kept");
    map.cities[city].style.setProperty("--left", fractionLeft.toFixed(3));
  }
}

/** Adds `className` to `cities` and removes it from all other cities. */
export function markCities(className, cities) {
  for (const [city, element] of Object.entries(map.cities)) {
    element.classList.toggle(className, cities.includes(city));
  }
}

export function cutPoint(city) {
  return pointAlong(map.cables[city].points, CUT_POSITION);
}

/** Marks `cutCity`'s cable as cut. Pass null to restore it. */
export function showCut(cutCity) {
  map.cut = cutCity;
  for (const city of CACHES) map.cables[city].path.classList.toggle("cut", city === cutCity);
  markCities("lost", [cutCity]);

  byId("cut").toggleAttribute("hidden", cutCity === null);
  if (cutCity !== null) place(byId("cut"), cutPoint(cutCity));
}

/** Draws the player's swipe trail, or a demo swipe if `isHint` is set. */
export function showSwipe(points, { isHint = false } = {}) {
  byId("slash").setAttribute("d", pathThrough(points));
  byId("slash").classList.toggle("hint", isHint);
}

/** Animates a round trip from `city` to Paris. On a cut cable, the request stops at the cut. */
export async function askParis(city, picture, duration) {
  if (city === map.cut) {
    await fly("question", city, { from: 1, to: CUT_POSITION, duration });
    return;
  }
  await fly("question", city, { from: 1, to: 0, duration: duration / 2 });
  await fly(picture, city, { from: 0, to: 1, duration: duration / 2 });
}

/** Animates a glyph along `city`'s cable. Positions run from 0 (Paris) to 1 (the city). */
async function fly(name, city, { from, to, duration }) {
  const element = h("span", { class: "flying" }, glyph(name));
  const moveTo = (position) => place(element, pointAlong(map.cables[city].points, position));

  moveTo(from);
  byId("crowd").append(element);
  await glide(from, to, duration, moveTo);
  element.remove();
}
