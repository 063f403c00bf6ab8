// The world of the maps: one trial of the engine, at any time, with the reads and the cut of the
// player. Times are seconds after the change.

import { CityCache } from "./cache.js";

/** Results of the engine. tests/it/game/stored.rs writes them. */
const STORED = JSON.parse(document.getElementById("stored").textContent);

/** The time to live in the trial, in seconds. */
export const MINUTE = 60;

/** How long a cable stays cut, from the change on, in seconds. */
export const CUT_SECONDS = 10;

export const PARIS = "CDG";
export const TOKYO = "NRT";

/** `bend` curves the city's cable around other cities: a part of its length, clockwise. */
export const LOCATIONS = {
  CDG: { name: "Paris", longitude: 2.35, latitude: 48.9 },
  JFK: { name: "New York", longitude: -74, latitude: 40.7, bend: 0.04 },
  SFO: { name: "San Francisco", longitude: -122.4, latitude: 37.8, bend: -0.47 },
  GRU: { name: "São Paulo", longitude: -46.6, latitude: -23.5, bend: -0.15 },
  LOS: { name: "Lagos", longitude: 3.4, latitude: 6.5, bend: -0.1 },
  JNB: { name: "Johannesburg", longitude: 28, latitude: -26.2, bend: 0.2 },
  BOM: { name: "Mumbai", longitude: 72.9, latitude: 19.1, bend: 0.04 },
  SIN: { name: "Singapore", longitude: 103.8, latitude: 1.4, bend: 0.56 },
  NRT: { name: "Tokyo", longitude: 139.7, latitude: 35.7, bend: 0.3 },
  SYD: { name: "Sydney", longitude: 151.2, latitude: -33.9, bend: -0.22 },
};

/** The cities with a cache. Each asks Paris directly, so a city also names its cable. */
export const CACHES = Object.keys(LOCATIONS).filter((city) => city !== PARIS);

export function cityName(city) {
  return LOCATIONS[city].name;
}

/** The times of the reads of a city in the trial. */
function readTimes(city) {
  return STORED.reads[city].map((ms) => ms / 1000);
}

/** The answers of a city that remembers for a minute. `asked` are the times of additional reads. */
function answersUntil(city, time, asked = []) {
  const cache = new CityCache(MINUTE);
  const reads = [...readTimes(city), ...asked].filter((at) => at <= time);
  reads.sort((a, b) => a - b);
  return reads.map((at) => cache.read(at));
}

/** The latest answer of a city: what its people see. */
export function answerAt(city, time, asked = []) {
  return answersUntil(city, time, asked).at(-1);
}

/** Seconds until the copy behind an answer expires. */
export function secondsLeft({ copy }, time) {
  return Math.max(0, copy.storedAt + MINUTE - time);
}

/**
 * All answers of a city in the scenes with a cut. `outage` is `{ city, policy }`.
 *
 * Here the time to live is 0. With any other, cities would give old answers whatever the cable
 * does, and refusing would not prevent them.
 */
function answersWithCut(city, outage) {
  const cache = new CityCache(0);
  return readTimes(city).map((time) => {
    const isCutOff = city === outage.city && isDuringCut(time);
    return cache.read(time, isCutOff ? outage.policy : null);
  });
}

function isDuringCut(time) {
  return time >= 0 && time < CUT_SECONDS;
}

/** The first answer of a city at or after `time`, in the scenes with a cut. */
export function nextAnswer(city, outage, time) {
  return answersWithCut(city, outage).find((answer) => answer.time >= time);
}

/** How many reads of all cities got each picture, from the cut until `time`. */
export function countAnswers(outage, time = CUT_SECONDS) {
  const counts = { dog: 0, cat: 0, none: 0 };
  for (const city of CACHES) {
    for (const answer of answersWithCut(city, outage)) {
      if (isDuringCut(answer.time) && answer.time <= time) counts[answer.picture] += 1;
    }
  }
  return counts;
}
