// The world map: land, cities, and a cable from each city to Paris.
//
// Nothing travels from city to city, and Paris sends nothing by itself: a picture moves only as
// the reply to a question. The map must not suggest anything else.

import { byId, h, s } from "../common/dom.js";
import { landRings } from "../common/globe.js";
import { pictureInParis } from "./cache.js";
import { arcPoints, clamp, pathThrough, pointAlong } from "./geometry.js";
import { glide, isMotionWanted } from "./motion.js";
import { projection } from "./projection.js";
import { glyph } from "./stage.js";
import { CACHES, MINUTE, PARIS, LOCATIONS, answerAt, cityName, secondsLeft } from "./trial.js";

const LAND_RINGS = landRings();

/** Points along a cable. */
const CABLE_POINTS = 41;

/** Where a cable is cut, as a part of its way from Paris. Near Paris, cables are close together. */
const CUT_PART = 0.6;

/** Pixels between the name of a city and the edge of the screen. */
const NAME_MARGIN = 6;

/** What screen readers say about a city. */
const PICTURE_WORDS = {
  cat: "shows the cat",
  dog: "shows the dog",
  none: "refuses to answer",
  wait: "waits for Paris",
};

export const map = {
  /** The scene's reaction to a tap on a city. */
  onCity: null,
  /** The city whose cable is cut. */
  cut: null,
  /** By city: its position in pixels, its button, and `{ path, points }` of its cable. */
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

/** Removes what a scene has added. Pictures stay, so that a change between scenes is visible. */
export function clearMap() {
  map.onCity = null;
  for (const city of Object.values(map.cities)) city.className = "city";
  byId("crowd").replaceChildren();
  byId("cutters").replaceChildren();
  showCut(null);
  showSwipe([]);
}

/** Shows a key of `PICTURE_WORDS` in a city; null is a city that nobody has asked. */
export function showPicture(city, picture) {
  const element = map.cities[city];
  const name = city === PARIS ? "You, in Paris" : cityName(city);
  element.setAttribute("aria-label", `${name}: ${PICTURE_WORDS[picture] ?? "not asked yet"}`);

  if (picture === null) {
    delete element.dataset.picture;
    return;
  }
  const before = element.dataset.picture;
  if (picture === before) return;

  element.dataset.picture = picture;
  const face = element.querySelector(".face");
  face.replaceChildren(glyph(picture));
  if (before && isMotionWanted()) {
    face.animate({ transform: ["none", "rotateY(90deg) scale(1.15)", "none"] }, 550);
  }
}

/** Shows all cities at a time of the trial. A ring is the time for which a copy stays valid. */
export function showWorld(time) {
  showPicture(PARIS, pictureInParis(time));
  for (const city of CACHES) {
    const answer = answerAt(city, time);
    showPicture(city, answer.picture);

    const partLeft = secondsLeft(answer, time) / MINUTE;
    map.cities[city].classList.add("kept");
    map.cities[city].style.setProperty("--left", partLeft.toFixed(3));
  }
}

/** Gives a class to these cities, and takes it from the others. */
export function markCities(className, cities) {
  for (const [city, element] of Object.entries(map.cities)) {
    element.classList.toggle(className, cities.includes(city));
  }
}

export function cutPoint(city) {
  return pointAlong(map.cables[city].points, CUT_PART);
}

/** Shows the cable of a city as cut; null heals it. */
export function showCut(cutCity) {
  map.cut = cutCity;
  for (const city of CACHES) map.cables[city].path.classList.toggle("cut", city === cutCity);
  markCities("lost", [cutCity]);

  byId("cut").toggleAttribute("hidden", cutCity === null);
  if (cutCity !== null) place(byId("cut"), cutPoint(cutCity));
}

/** Shows the trail of a finger, or a hint that imitates one. */
export function showSwipe(points, { isHint = false } = {}) {
  byId("slash").setAttribute("d", pathThrough(points));
  byId("slash").classList.toggle("hint", isHint);
}

/** A question travels from a city to Paris, and the picture returns. A cut stops the question. */
export async function askParis(city, picture, duration) {
  if (city === map.cut) {
    await fly("question", city, { from: 1, to: CUT_PART, duration });
    return;
  }
  await fly("question", city, { from: 1, to: 0, duration: duration / 2 });
  await fly(picture, city, { from: 0, to: 1, duration: duration / 2 });
}

/** Moves a glyph along the cable of a city. 0 is Paris, and 1 the city. */
async function fly(name, city, { from, to, duration }) {
  const element = h("span", { class: "flying" }, glyph(name));
  const moveTo = (part) => place(element, pointAlong(map.cables[city].points, part));

  moveTo(from);
  byId("crowd").append(element);
  await glide(from, to, duration, moveTo);
  element.remove();
}
