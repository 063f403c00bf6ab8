// Opens with a stale read: the player changes their picture, but Tokyo sees the old one.

import { counted } from "../../common/format.js";
import { askParis, map, markCities, showPicture } from "../map.js";
import { animate } from "../motion.js";
import { go, lead, nextButton, offer, player, say } from "../stage.js";
import { CACHES, PARIS, TOKYO, answerAt, cityName } from "../trial.js";

/** Time of the player's first read, in seconds after the write. */
const FIRST_QUESTION = 1;

export function playChange() {
  showOnlyParis("cat");
  const invitation = player.friend ? "Your friend drew a curve. First, look." : "";
  say("This is your picture, in Paris.", invitation);

  map.onCity = (city) => {
    if (city === PARIS) go("ask");
  };
  offer(nextButton("Change it", "ask"));
}

function showOnlyParis(picture) {
  for (const city of CACHES) showPicture(city, null);
  showPicture(PARIS, picture);
}

export function playAsk() {
  showOnlyParis("dog");
  say("Now you are a dog.", "What does Tokyo see? Tap it.");
  markCities("call", [TOKYO]);
  markCities("named", [TOKYO]);
  lead(map.cities[TOKYO]);

  // Maps each city to the times at which the player queried it.
  const readsByCity = new Map();
  // Don't start the clock until the first read, so a class has time to discuss. After that, it runs
  // in real time.
  let startMs = null;

  map.onCity = async (city) => {
    if (city === PARIS) {
      say("You see the dog.");
      return;
    }

    const isFirst = startMs === null;
    startMs ??= performance.now();
    const time = FIRST_QUESTION + (performance.now() - startMs) / 1000;
    if (!readsByCity.has(city)) readsByCity.set(city, []);
    readsByCity.get(city).push(time);

    const { picture, source } = answerAt(city, time, readsByCity.get(city));
    if (source === "paris") await animate(() => askParis(city, picture, 1));

    showQueriedCities(readsByCity, time);
    markCities("named", [city]);
    const sees = picture === "cat" ? "still sees the cat!" : "sees the dog.";
    const when = `${counted(Math.round(time), "second")} later`;
    say(`${cityName(city)} ${sees}`, isFirst ? "And the others?" : when);
    if (isFirst) offer(nextButton("When will everyone see the dog?", "draw"));
  };
}

/** Updates every queried city to `time` for a consistent snapshot, and highlights others to try. */
function showQueriedCities(readsByCity, time) {
  for (const [city, times] of readsByCity) showPicture(city, answerAt(city, time, times).picture);

  const suggestions = [TOKYO, ...citiesWithOldestCopies(2)];
  const untriedCities = suggestions.filter((city) => !readsByCity.has(city));
  markCities("call", untriedCities);
}

/** Returns the cities whose copies expire first. Suggesting them helps the player find a dog. */
function citiesWithOldestCopies(count) {
  const storedAt = (city) => answerAt(city, 0).copy.storedAt;
  return CACHES.toSorted((a, b) => storedAt(a) - storedAt(b)).slice(0, count);
}
