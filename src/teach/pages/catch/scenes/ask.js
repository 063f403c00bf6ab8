// The first surprise: the player changes their picture, and Tokyo still has the old one.

import { counted } from "../../common/format.js";
import { askParis, map, markCities, showPicture } from "../map.js";
import { animate } from "../motion.js";
import { go, lead, nextButton, offer, player, say } from "../stage.js";
import { CACHES, PARIS, TOKYO, answerAt, cityName } from "../trial.js";

/** The time of the player's first question, in seconds after the change. */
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

  // By city, the times of the player's questions.
  const asked = new Map();
  // The clock waits for the first question, so that a class can discuss it. Then it runs in real
  // seconds.
  let startMs = null;

  map.onCity = async (city) => {
    if (city === PARIS) {
      say("You see the dog.");
      return;
    }

    const isFirst = startMs === null;
    startMs ??= performance.now();
    const time = FIRST_QUESTION + (performance.now() - startMs) / 1000;
    if (!asked.has(city)) asked.set(city, []);
    asked.get(city).push(time);

    const { picture, source } = answerAt(city, time, asked.get(city));
    if (source === "paris") await animate(() => askParis(city, picture, 1));

    showAskedCities(asked, time);
    markCities("named", [city]);
    const sees = picture === "cat" ? "still sees the cat!" : "sees the dog.";
    const when = `${counted(Math.round(time), "second")} later`;
    say(`${cityName(city)} ${sees}`, isFirst ? "And the others?" : when);
    if (isFirst) offer(nextButton("When will everyone see the dog?", "draw"));
  };
}

/** Cities that were asked earlier move on too, so that the map shows one moment. */
function showAskedCities(asked, time) {
  for (const [city, times] of asked) showPicture(city, answerAt(city, time, times).picture);

  const suggested = [TOKYO, ...citiesWithOldestCopies(2)];
  const notAsked = suggested.filter((city) => !asked.has(city));
  markCities("call", notAsked);
}

/** The cities that get the dog first. With them the player finds both pictures. */
function citiesWithOldestCopies(count) {
  const storedAt = (city) => answerAt(city, 0).copy.storedAt;
  return CACHES.toSorted((a, b) => storedAt(a) - storedAt(b)).slice(0, count);
}
