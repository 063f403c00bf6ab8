// The second half of the scene with the cut: an old answer, or none.
//
// Both policies play the same reads, so neither looks better by luck.

import { byId, h } from "../../common/dom.js";
import { counted } from "../../common/format.js";
import { map, markCities, place, showPicture } from "../map.js";
import { animate, glide } from "../motion.js";
import { glyph, nextButton, offer, player, quietButton, say } from "../stage.js";
import { CACHES, CUT_SECONDS, PARIS, cityName, countAnswers, nextAnswer } from "../trial.js";

export const POLICIES = {
  answer: { label: "Answer", picture: "cat", complaint: "“That is the old picture!”" },
  refuse: { label: "Refuse", picture: "none", complaint: "“It is down!”" },
};

/** Angry faces stand in rings around a city. Radii are in widths of the city. */
const FACES_PER_RING = 9;
const FIRST_RING_RADIUS = 0.95;
const RING_DISTANCE = 0.4;

/** Pixels between the middle of a face and the edge of the screen. */
const FACE_MARGIN = 12;

export function offerChoice(scene, city) {
  const tried = new Set();
  let angryCount = 0;

  async function choose(policy) {
    const outage = { city, policy };
    player.outage = outage;
    tried.add(policy);

    for (const other of Object.keys(POLICIES)) {
      byId(other).setAttribute("aria-pressed", other === policy);
    }
    markCities("named", []);
    showOutage(outage);
    byId("crowd").replaceChildren();
    say(POLICIES[policy].complaint, `say the readers in ${cityName(city)}.`);

    await animate(() =>
      glide(0, CUT_SECONDS, 3, (time) => {
        const counts = countAnswers(outage, time);
        angryCount = counts.cat + counts.none;
        showCounts(counts, time);
        showAngryFaces(outage, angryCount);
      }),
    );

    if (tried.size === Object.keys(POLICIES).length) stateTheorem();
    else byId("sub").append(" Now try the other.");
  }

  scene.onLayout(() => {
    for (const face of document.querySelectorAll(".angry")) face.remove();
    if (angryCount > 0) showAngryFaces(player.outage, angryCount);
  });
  offer(...Object.keys(POLICIES).map((policy) => policyButton(policy, choose)));
}

function policyButton(policy, choose) {
  const { picture, label } = POLICIES[policy];
  const element = quietButton(policy, [glyph(picture), label], () => choose(policy));
  element.setAttribute("aria-pressed", false);
  return element;
}

/** Shows what each city answers during the cut. That is the same for all its reads. */
export function showOutage(outage) {
  showPicture(PARIS, "dog");
  for (const city of CACHES) showPicture(city, nextAnswer(city, outage, 0).picture);
}

function showCounts(counts, time) {
  const caption = `Reads in all cities, in ${counted(Math.round(time), "second")}`;
  const items = [
    countItem("dog", counts.dog, "new"),
    countItem("cat", counts.cat, "old"),
    countItem("none", counts.none, "refused"),
  ];
  const figure = h("div", { id: "counts" }, h("p", {}, caption), h("ul", {}, items));
  byId("extra").replaceChildren(figure);
}

function countItem(picture, count, word) {
  return h("li", { class: count === 0 && "zero" }, glyph(picture), `${count} ${word}`);
}

/** One face for each read that got the cat or nothing. */
function showAngryFaces({ city, policy }, count) {
  const shown = document.querySelectorAll(".angry").length;
  for (const point of pointsAround(city, count).slice(shown)) {
    const face = h("span", { class: `angry ${policy}` }, glyph("angry"));
    place(face, point);
    byId("crowd").append(face);
  }
}

/** The first `count` points in the rings around a city that are on the screen. */
function pointsAround(city, count) {
  const [cityX, cityY] = map.at[city];
  const cityWidth = map.cities[city].offsetWidth;
  const rightEnd = Math.max(byId("stage").clientWidth - FACE_MARGIN, FACE_MARGIN + cityWidth);

  const points = [];
  for (let index = 0; points.length < count; index += 1) {
    const ring = Math.floor(index / FACES_PER_RING);
    const radius = cityWidth * (FIRST_RING_RADIUS + ring * RING_DISTANCE);
    // Each ring is turned by half a slot, and begins below the city.
    const angle = Math.PI / 2 + (2 * Math.PI * (index + ring / 2)) / FACES_PER_RING;

    const x = cityX + radius * Math.cos(angle);
    if (x >= FACE_MARGIN && x <= rightEnd) points.push([x, cityY + radius * Math.sin(angle)]);
  }
  return points;
}

/**
 * Gilbert and Lynch, 2002. The theorem is about promises, and about writes too: a system that stops
 * changes during a cut, or lets readers wait, does not serve every request.
 */
function stateTheorem() {
  say(
    "During a cut, you must choose.",
    "Serve every request, or never give an old answer: no system can promise both. " +
      "That is the CAP theorem.",
  );
  if (!byId("next")) byId("acts").append(nextButton("Repair it", "heal"));
}
