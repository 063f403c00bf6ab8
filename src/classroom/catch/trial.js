// The world of the maps: one trial of the engine, at any time, with the reads and the cut of the player.

/** Results of the engine. tests/it/browser/catch/stored.rs writes them. */
const STORED = JSON.parse(document.getElementById("stored").textContent);

/** The time to live in the trial, in seconds. */
const MINUTE = 60;
const PARIS = "CDG";
const TOKYO = "NRT";

/** Name, longitude and latitude. */
const PLACES = {
  CDG: ["Paris", 2.35, 48.9],
  JFK: ["New York", -74, 40.7],
  SFO: ["San Francisco", -122.4, 37.8],
  GRU: ["São Paulo", -46.6, -23.5],
  LOS: ["Lagos", 3.4, 6.5],
  JNB: ["Johannesburg", 28, -26.2],
  BOM: ["Mumbai", 72.9, 19.1],
  SIN: ["Singapore", 103.8, 1.4],
  NRT: ["Tokyo", 139.7, 35.7],
  SYD: ["Sydney", 151.2, -33.9],
};
const CACHES = Object.keys(PLACES).filter((city) => city !== PARIS);

/** For each city, the next one on its way to Paris. The cables form a tree, so a city also names its cable. */
const UPSTREAM = {
  JFK: "CDG",
  SFO: "JFK",
  GRU: "JFK",
  LOS: "CDG",
  JNB: "LOS",
  BOM: "CDG",
  SIN: "BOM",
  NRT: "SIN",
  SYD: "SIN",
};

function cityName(city) {
  return PLACES[city][0];
}

/** The cities that lose Paris without this cable. */
function citiesBeyond(cable) {
  return [cable, ...CACHES.filter((city) => UPSTREAM[city] === cable).flatMap(citiesBeyond)];
}

/**
 * The answers of a city up to `time`, in seconds after the change. `asked` are the times of additional reads.
 * `outage` is `{ cable, policy, until }`; it begins with the change.
 */
function answersUntil(city, time, { asked = [], outage = null } = {}) {
  const cache = new CityCache(MINUTE);
  const cutUntil = outage && citiesBeyond(outage.cable).includes(city) ? outage.until : 0;
  const reads = [...STORED.reads[city].map((ms) => ms / 1000), ...asked].filter((at) => at <= time);
  return reads.sort((a, b) => a - b).map((at) => cache.read(at, at >= 0 && at < cutUntil ? outage.policy : null));
}

/** The latest answer of a city: what its people see. */
function answerAt(city, time, options) {
  return answersUntil(city, time, options).at(-1);
}

/** Seconds until the copy behind an answer expires. */
function secondsLeft({ copy }, time) {
  return Math.max(0, copy.storedAt + MINUTE - time);
}
