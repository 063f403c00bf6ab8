// The map rewinds to the moment at which a city stored its cat.

/** Seconds after the change: the map has both cats and dogs. */
const LATER = 20;

function playWhy() {
  let now = LATER;
  const moveTo = (time, duration) => glide(now, time, duration, (at) => showWorld((now = at)));
  showWorld(now);
  // The trial has only this time to live.
  say(`${LATER} seconds later.`, player.ttl === MINUTE ? "Tap any cat." : "Cities remember for a minute again. Tap any cat.");
  lead(map.cities[TOKYO]);
  map.onCity = (city) => {
    if (city !== PARIS && answerAt(city, LATER).picture === "cat") return explainCat(city, moveTo);
    say(`After ${LATER} seconds, ${cityName(city)} has the dog.`, "Tap another cat.");
  };
}

async function explainCat(city, moveTo) {
  stopMotion();
  const name = cityName(city);
  const answer = answerAt(city, LATER);
  const { storedAt } = answer.copy;
  const moments = [
    [storedAt, `−${Math.round(-storedAt)} s`, `${name} asks Paris, and remembers the cat.`],
    [0, "0 s", `You change. ${name} gets no message.`],
    [LATER, `+${LATER} s`, `${name} still remembers it, for ${Math.round(secondsLeft(answer, LATER))}\u00a0s more.`],
  ].map(([time, when, what]) => {
    const onclick = () => {
      stopMotion();
      moveTo(time, 0.8);
    };
    return h("button", { disabled: true, onclick }, h("b", {}, when), h("span", {}, what));
  });
  const story = h("ol", { class: "story", "aria-live": "polite" });
  const reveal = (index) => story.append(h("li", {}, moments[index]));
  byId("extra").replaceChildren(story);
  say(`Why ${name}?`);
  offer();
  markCities("named", [city]);
  markCities(
    "dim",
    CACHES.filter((other) => other !== city),
  );

  await moveTo(storedAt - 0.001, 1.3);
  reveal(0);
  await fly(city, "cat", 0.9);
  await moveTo(storedAt, 0.1);
  await pause(1.2);
  await moveTo(0, 0.7);
  reveal(1);
  await pause(1.7);
  await moveTo(LATER, 0.9);
  reveal(2);

  markCities("dim", []);
  for (const moment of moments) moment.disabled = false;
  say(`Why ${name}?`, "Every copy has another age. Its ring shows the time left.");
  offer(nextButton("Cut a cable", "cable"));
  lead(byId("next"));
}
