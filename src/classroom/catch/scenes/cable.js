// The player cuts a cable, and must choose between an old answer and none.

/** The cable of the hint. Three cities are behind it. */
const SUGGESTED_CABLE = "SIN";

/** Seconds of the trial that each choice plays. Both play the same ones, so neither looks better by luck. */
const CHOICE_SECONDS = 8;

/** Just before the change. */
const BEFORE = -0.001;

function playCable(scene) {
  showWorld(BEFORE);
  say("Swipe across a cable.", "You are a cat again.");
  let isCut = false;
  const cutCable = (cable) => {
    isCut = true;
    byId("cutters").replaceChildren();
    showSwipe([]);
    showCut(cable);
    say("Cut!", "Now change your picture.");
    map.onCity = (city) => city === PARIS && runOut(cable);
    offer(button("Change it", () => runOut(cable), { id: "next" }));
  };
  const cutters = CACHES.map((cable) => {
    const label = `Cut the cable between ${cityName(UPSTREAM[cable])} and ${cityName(cable)}`;
    return h("button", { class: "cutter", id: `cut-${cable}`, "aria-label": label, onclick: () => cutCable(cable) });
  });
  byId("cutters").append(...cutters);
  scene.onLayout(() => {
    for (const [index, cable] of CACHES.entries()) place(cutters[index], map.cables[cable].middle);
    const [x, y] = map.cables[SUGGESTED_CABLE].middle;
    if (!isCut)
      showSwipe(
        [
          [x + 26, y - 34],
          [x - 26, y + 34],
        ],
        true,
      );
  });
  lead(byId(`cut-${SUGGESTED_CABLE}`));

  let trail = null;
  const spot = ({ clientX, clientY }) => {
    const stage = byId("stage").getBoundingClientRect();
    return [clientX - stage.left, clientY - stage.top];
  };
  scene.listen(byId("stage"), "pointerdown", (event) => (trail = [spot(event)]));
  scene.listen(window, "pointermove", (event) => {
    if (!trail || isCut) return;
    trail.push(spot(event));
    showSwipe(trail.slice(-12));
    const crossed = CACHES.find((cable) => crosses(trail.slice(-2), map.cables[cable].points));
    if (crossed) cutCable(crossed);
  });
  for (const event of ["pointerup", "pointercancel"])
    scene.listen(window, event, () => {
      if (trail?.length > 1) showSwipe([]);
      trail = null;
    });
}

/** Whether a segment crosses a line through points. */
function crosses([a, b], points) {
  const side = (p, q, r) => Math.sign((q[0] - p[0]) * (r[1] - p[1]) - (q[1] - p[1]) * (r[0] - p[0]));
  return points.slice(1).some((d, index) => {
    const c = points[index];
    return side(a, b, c) !== side(a, b, d) && side(c, d, a) !== side(c, d, b);
  });
}

/** The reads up to `time` that found no valid copy and no way to Paris, in their order. */
function strandedReads(outage, time) {
  const ofCity = (city) => answersUntil(city, time, { outage }).map((answer) => ({ ...answer, city }));
  const all = citiesBeyond(outage.cable).flatMap(ofCity);
  return all.filter(({ source }) => source === "cut").sort((a, b) => a.time - b.time);
}

/** The first stranded read. Up to it, the policy makes no difference. */
function firstStranded(cable) {
  return strandedReads({ cable, policy: "answer", until: Infinity }, Infinity)[0];
}

async function runOut(cable) {
  map.onCity = null;
  offer();
  say("Copies run out. Cities ask Paris again.");
  const { city, time } = firstStranded(cable);
  await glide(0, time, 3.2, (at) => showWorld(at, { cable, policy: "answer", until: Infinity }));
  markCities("named", [city]);
  say(`${cityName(city)} cannot reach Paris.`, "Its copy has run out. Answer with it, or refuse?");
  offerChoice(cable, time);
}

function offerChoice(cable, start) {
  const tried = new Set();
  const choose = async (policy) => {
    stopMotion();
    // A choice that was interrupted would seem to anger fewer people.
    if (player.mended) showAnger(player.mended.policy, strandedReads(player.mended, player.mended.until));
    tried.add(policy);
    markCities("named", []);
    for (const choice of choices) choice.setAttribute("aria-pressed", choice.id === policy);
    say(
      policy === "answer" ? "“That is the old picture!”" : "“It is down!”",
      tried.size === 2 ? "While it is cut, somebody is angry." : "Now try the other.",
    );
    const outage = { cable, policy, until: start + CHOICE_SECONDS };
    player.mended = outage;
    byId("crowd").replaceChildren();
    await glide(start, outage.until, 3, (time) => {
      showWorld(time, outage);
      showAnger(policy, strandedReads(outage, time));
    });
    if (tried.size < 2) return;
    say("Old, or silent. There is no third way.", "Engineers call this the CAP theorem.");
    if (!byId("next")) byId("acts").append(nextButton("Mend it", "mend"));
  };
  const choices = [
    ["answer", "Answer", "cat"],
    ["refuse", "Refuse", "none"],
  ].map(([policy, label, picture]) => {
    const count = h(
      "b",
      { hidden: true },
      glyph("angry"),
      h("span", { class: "unseen" }, ", angry people: "),
      h("span"),
    );
    return quietButton([glyph(picture), label, count], () => choose(policy), { id: policy, "aria-pressed": "false" });
  });
  offer(...choices);
}

/** One angry face for each stranded read, in rings around its city, and their number on the button. */
function showAnger(policy, reads) {
  const count = byId(policy).querySelector("b");
  count.hidden = false;
  count.lastChild.textContent = reads.length;
  for (let index = byId("crowd").children.length; index < reads.length; index += 1) {
    const { city } = reads[index];
    const before = reads.slice(0, index).filter((read) => read.city === city).length;
    const ring = Math.floor(before / 7);
    const radius = map.cities[city].offsetWidth * (0.85 + 0.35 * ring);
    const angle = (before % 7) * 0.9 + ring * 0.45 - 1.2;
    const [x, y] = map.at[city];
    const face = h("span", { class: `angry ${policy}` }, glyph("angry"));
    byId("crowd").append(place(face, [x + radius * Math.cos(angle), y + radius * Math.sin(angle)]));
  }
}
