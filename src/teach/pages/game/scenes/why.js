// Explains a stale read by rewinding the map to the moment the city cached the cat.

import { byId, h } from "../../common/dom.js";
import { askParis, map, markCities, showWorld } from "../map.js";
import { animate, glide, pause } from "../motion.js";
import { lead, nextButton, offer, player, say } from "../stage.js";
import { CACHES, MINUTE, PARIS, TOKYO, answerAt, cityName, secondsLeft } from "../trial.js";

/** The scene's start time, in seconds after the write. Some caches are still stale. */
const SNAPSHOT_TIME = 20;

/** A time step smaller than the gap between reads, in seconds. */
const EPSILON_SECONDS = 0.001;

/** A playhead into the trial. Moving it redraws the map. */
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
  const clock = new MapClock(SNAPSHOT_TIME);
  // The recorded trial uses a one-minute TTL, regardless of the slider.
  const reminder = player.ttl === MINUTE ? "" : "Cities remember for a minute again. ";
  say(`${SNAPSHOT_TIME} seconds later.`, `${reminder}Tap any cat.`);
  lead(map.cities[TOKYO]);

  map.onCity = (city) => {
    if (city !== PARIS && answerAt(city, SNAPSHOT_TIME).picture === "cat") {
      explainCat(city, clock);
      return;
    }
    // Reset the clock in case the player rewound it.
    clock.set(SNAPSHOT_TIME);
    markCities("named", [city]);
    say(`After ${SNAPSHOT_TIME} seconds, ${cityName(city)} has the dog.`, "Tap a cat.");
  };
}

async function explainCat(city, clock) {
  const headline = `Why ${cityName(city)}?`;
  const events = staleReadTimeline(city);
  const [cacheFill, write, staleRead] = events;

  const story = h("ol", { class: "story", "aria-live": "polite" });
  byId("extra").replaceChildren(story);
  say(headline);
  offer();
  const others = CACHES.filter((other) => other !== city);
  markCities("named", [city]);
  markCities("dim", others);

  await animate(async () => {
    await clock.moveTo(cacheFill.time - EPSILON_SECONDS, 1.3);
    story.append(timelineItem(cacheFill, clock));
    await askParis(city, "cat", 1.6);
    clock.set(cacheFill.time);
    await pause(0.9);

    await clock.moveTo(write.time, 0.7);
    story.append(timelineItem(write, clock));
    await pause(1.7);

    await clock.moveTo(staleRead.time, 0.9);
    story.append(timelineItem(staleRead, clock));
  });

  markCities("dim", []);
  for (const entry of story.querySelectorAll("button")) entry.disabled = false;
  say(headline, "The copies have different ages. A ring shows the time left.");
  offer(nextButton("Make it faster", "keep"));
  lead(byId("next"));
}

/** Returns the events behind `city`'s stale read: the cache fill, the write, and the read. */
function staleReadTimeline(city) {
  const name = cityName(city);
  const response = answerAt(city, SNAPSHOT_TIME);
  const { storedAt } = response.copy;
  const remainingTtl = Math.round(secondsLeft(response, SNAPSHOT_TIME));

  return [
    {
      time: storedAt,
      when: `−${Math.round(-storedAt)} s`,
      what: `${name} asks Paris, and remembers the cat.`,
    },
    { time: 0, when: "0 s", what: `You change. ${name} gets no message.` },
    {
      time: SNAPSHOT_TIME,
      when: `+${SNAPSHOT_TIME} s`,
      what: `${name} still remembers the cat, for ${remainingTtl}\u00a0s more.`,
    },
  ];
}

/** Renders a timeline entry that seeks to its event. It stays disabled until the replay ends. */
function timelineItem({ time, when, what }, clock) {
  const onclick = () => animate(() => clock.moveTo(time, 0.8));
  const entry = h("button", { disabled: true, onclick }, h("b", {}, when), h("span", {}, what));
  return h("li", {}, entry);
}
