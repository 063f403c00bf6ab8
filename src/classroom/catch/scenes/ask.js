// The first surprise: the player changes their picture, and Tokyo still has the old one.

function playChange() {
  for (const city of CACHES) showPicture(city, null);
  showPicture(PARIS, "cat");
  say("This is your picture, in Paris.", player.friend ? "Your friend drew a curve. First, look." : "");
  map.onCity = (city) => city === PARIS && go("ask");
  offer(nextButton("Change it", "ask"));
}

function playAsk() {
  for (const city of CACHES) showPicture(city, null);
  showPicture(PARIS, "dog");
  say("Now you are a dog.", "What does Tokyo see? Tap it.");
  markCities("call", [TOKYO]);
  markCities("named", [TOKYO]);
  lead(map.cities[TOKYO]);
  const asked = Object.fromEntries(CACHES.map((city) => [city, []]));
  // The clock waits for the first question, so that a class can discuss it. Then it runs in real seconds.
  let start = null;
  map.onCity = async (city) => {
    if (city === PARIS) return say("You see the dog.");
    const isFirst = start === null;
    start ??= performance.now();
    const time = 1 + (performance.now() - start) / 1000;
    asked[city].push(time);
    const { picture, source } = answerAt(city, time, { asked: asked[city] });
    if (source === "paris") await fly(city, picture, 0.65);
    showPicture(city, picture);
    markCities("named", []);
    const headline = picture === "cat" ? `${cityName(city)} still sees the cat!` : `${cityName(city)} sees the dog.`;
    say(headline, isFirst ? "And the others?" : `${counted(Math.round(time), "second")} later`);
    markCities(
      "call",
      [TOKYO, ...oldestCopies(2)].filter((other) => asked[other].length === 0),
    );
    if (isFirst) offer(nextButton("When do all see the dog?", "draw"));
  };
}

/** The cities that get the dog first. With them the player finds both pictures. */
function oldestCopies(count) {
  const storedAt = (city) => answerAt(city, 0).copy.storedAt;
  return CACHES.toSorted((a, b) => storedAt(a) - storedAt(b)).slice(0, count);
}
