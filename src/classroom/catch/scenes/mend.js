// The cable works again, and cats stay until their copies expire.

function playMend() {
  const outage = player.mended;
  player.mended = null;
  if (outage) return recover(outage);
  // Opened by its address: there is no cut yet.
  const until = firstStranded(SUGGESTED_CABLE).time + CHOICE_SECONDS;
  const suggested = { cable: SUGGESTED_CABLE, policy: "answer", until };
  showWorld(until, suggested);
  showCut(SUGGESTED_CABLE);
  say(`${cityName(SUGGESTED_CABLE)} is cut off.`);
  offer(button("Mend it", () => recover(suggested), { id: "next" }));
}

async function recover(outage) {
  const answerOf = (city, time) => answerAt(city, time, { outage });
  const catsAt = (time) => CACHES.filter((city) => answerOf(city, time).picture === "cat");
  const show = (time) => showWorld(time, outage);
  showCut(null);
  offer();
  say("Mended.");
  // The story continues when each stranded city has asked Paris again.
  const stranded = CACHES.filter((city) => answerOf(city, outage.until).source === "cut");
  const nextRead = (city) => answersUntil(city, Infinity, { outage }).find(({ time }) => time >= outage.until).time;
  const now = Math.max(outage.until, ...stranded.map(nextRead));
  show(outage.until);
  await Promise.all(stranded.map((city) => fly(city, "dog", 0.9)));
  await glide(outage.until, now, 1.2, show);

  const finish = async () => {
    map.onCity = null;
    markCities("named", []);
    offer();
    const firstDog = (city) => answersUntil(city, Infinity, { outage }).find(({ picture }) => picture === "dog").time;
    if (catsAt(now).length > 0) await glide(now, Math.max(...CACHES.map(firstDog)), 4, show);
    say("In the end, everyone sees the dog.", "Engineers say: eventually consistent.");
    offer(nextButton("What have I built?", "you"));
  };
  if (catsAt(now).length === 0) return finish();
  say("Some still see the cat. Why?", "Tap one.");
  lead(map.cities[catsAt(now)[0]]);
  offer(quietButton("Let time run", finish, { id: "run" }));
  map.onCity = (city) => {
    if (!catsAt(now).includes(city)) return;
    markCities("named", [city]);
    const left = Math.max(1, Math.round(secondsLeft(answerOf(city, now), now)));
    say(`${cityName(city)} trusts its copy.`, `It asks nobody for ${counted(left, "more second")}.`);
    byId("run").classList.remove("quiet");
    lead(byId("run"));
  };
}
