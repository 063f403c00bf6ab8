// The map rewinds to the moment at which a city stored its cat.

import { byId, h } from "../../common/dom.js";
import { askParis, map, markCities, showWorld } from "../map.js";
import { animate, glide, pause } from "../motion.js";
import { lead, nextButton, offer, player, say } from "../stage.js";
import { CACHES, MINUTE, PARIS, TOKYO, answerAt, cityName, secondsLeft } from "../trial.js";

/** Seconds after the change: the map has both cats and dogs. */
const LATER = 20;

/** Less than the time between two reads, in seconds. */
const INSTANT = 0.001;

/** The time of the trial that the map shows. */
class MapClock {
  constructor(time) {
    this.set(time);
  }

  set(time) {
    this.time = time;
    showWorld(time);
  }

  moveTo(time, duration) {
    return glide(this.time, time, duration, (at) => this.set(at));
  }
}

export function playWhy() {
  const clock = new MapClock(LATER);
  // The trial has only this time to live.
  const reminder = player.ttl === MINUTE ? "" : "Cities remember for a minute again. ";
  say(`${LATER} seconds later.`, `${reminder}Tap any cat.`);
  lead(map.cities[TOKYO]);

  map.onCity = (city) => {
    if (city !== PARIS && answerAt(city, LATER).picture === "cat") {
      explainCat(city, clock);
      return;
    }
    // The player may have turned the clock back.
    clock.set(LATER);
    markCities("named", [city]);
    say(`After ${LATER} seconds, ${cityName(city)} has the dog.`, "Tap a cat.");
  };
}

async function explainCat(city, clock) {
  const headline = `Why ${cityName(city)}?`;
  const moments = momentsOfCat(city);
  const [stored, changed, later] = moments;

  const story = h("ol", { class: "story", "aria-live": "polite" });
  byId("extra").replaceChildren(story);
  say(headline);
  offer();
  const others = CACHES.filter((other) => other !== city);
  markCities("named", [city]);
  markCities("dim", others);

  await animate(async () => {
    await clock.moveTo(stored.time - INSTANT, 1.3);
    story.append(momentItem(stored, clock));
    await askParis(city, "cat", 1.6);
    clock.set(stored.time);
    await pause(0.9);

    await clock.moveTo(changed.time, 0.7);
    story.append(momentItem(changed, clock));
    await pause(1.7);

    await clock.moveTo(later.time, 0.9);
    story.append(momentItem(later, clock));
  });

  markCities("dim", []);
  for (const moment of story.querySelectorAll("button")) moment.disabled = false;
  say(headline, "The copies have different ages. A ring shows the time left.");
  offer(nextButton("Make it faster", "keep"));
  lead(byId("next"));
}

/** The life of the cat that a city has at `LATER`. */
function momentsOfCat(city) {
  const name = cityName(city);
  const answer = answerAt(city, LATER);
  const { storedAt } = answer.copy;
  const left = Math.round(secondsLeft(answer, LATER));

  return [
    {
      time: storedAt,
      when: `−${Math.round(-storedAt)} s`,
      what: `${name} asks Paris, and remembers the cat.`,
    },
    { time: 0, when: "0 s", what: `You change. ${name} gets no message.` },
    {
      time: LATER,
      when: `+${LATER} s`,
      what: `${name} still remembers the cat, for ${left}\u00a0s more.`,
    },
  ];
}

/** After the story, a tap on a moment returns to it. */
function momentItem({ time, when, what }, clock) {
  const onclick = () => animate(() => clock.moveTo(time, 0.8));
  const moment = h("button", { disabled: true, onclick }, h("b", {}, when), h("span", {}, what));
  return h("li", {}, moment);
}
