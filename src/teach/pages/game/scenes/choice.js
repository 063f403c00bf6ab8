// The second half of the partition scene: the player chooses between stale reads and failed reads.
//
// Both policies replay the same reads, so sampling noise can't favor either one.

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

/** Layout of the rings of angry faces around a city. Radii are multiples of its marker's width. */
const FACES_PER_RING = 9;
const FIRST_RING_RADIUS = 0.95;
const RING_DISTANCE = 0.4;

/** Minimum distance from a face's center to the screen edge, in pixels. */
const FACE_MARGIN = 12;

export function offerChoice(scene, city) {
  const triedPolicies = new Set();
  let angryCount = 0;

  async function choose(policy) {
    const outage = { city, policy };
    player.outage = outage;
    triedPolicies.add(policy);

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

    if (triedPolicies.size === Object.keys(POLICIES).length) stateTheorem();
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

/** Shows each city's response during the partition. It never varies, so one read is enough. */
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

function countItem(picture, count, label) {
  return h("li", { class: count === 0 && "zero" }, glyph(picture), `${count} ${label}`);
}

/** Adds angry faces until there are `count`, one per stale or failed read. */
function showAngryFaces({ city, policy }, count) {
  const existingCount = document.querySelectorAll(".angry").length;
  for (const point of pointsAround(city, count).slice(existingCount)) {
    const face = h("span", { class: `angry ${policy}` }, glyph("angry"));
    place(face, point);
    byId("crowd").append(face);
  }
}

/** Returns `count` positions in rings around `city`, skipping any past the left or right edge. */
function pointsAround(city, count) {
  const [cityX, cityY] = map.at[city];
  const cityWidth = map.cities[city].offsetWidth;
  const maxX = Math.max(byId("stage").clientWidth - FACE_MARGIN, FACE_MARGIN + cityWidth);

  const points = [];
  for (let index = 0; points.length < count; index += 1) {
    const ring = Math.floor(index / FACES_PER_RING);
    const radius = cityWidth * (FIRST_RING_RADIUS + ring * RING_DISTANCE);
    // Start below the city, and stagger successive rings by half a slot.
    const angle = Math.PI / 2 + (2 * Math.PI * (index + ring / 2)) / FACES_PER_RING;

    const x = cityX + radius * Math.cos(angle);
    if (x >= FACE_MARGIN && x <= maxX) points.push([x, cityY + radius * Math.sin(angle)]);
  }
  return points;
}

/**
 * Presents the CAP theorem (Gilbert and Lynch, 2002). The wording is deliberate: CAP is about
 * guarantees, and blocking either writes or reads during a partition gives up availability.
 */
function stateTheorem() {
  say(
    "During a cut, you must choose.",
    "Serve every request, or never give an old answer: no system can promise both. " +
      "That is the CAP theorem.",
  );
  if (!byId("next")) byId("acts").append(nextButton("Repair it", "heal"));
}
