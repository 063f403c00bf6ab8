// The network partition scene: the player cuts a cable and then changes their picture.
//
// The TTL is 0 here, so every read goes to Paris and only the partition can cause a stale read.

import { byId, h } from "../../common/dom.js";
import { crossesLine } from "../geometry.js";
import {
  askParis,
  cutPoint,
  map,
  markCities,
  place,
  showCut,
  showPicture,
  showSwipe,
} from "../map.js";
import { animate, pause } from "../motion.js";
import { button, lead, offer, say } from "../stage.js";
import { CACHES, PARIS, LOCATIONS, TOKYO, cityName, nextAnswer } from "../trial.js";
import { offerChoice } from "./choice.js";

/** The city whose cable the swipe hint suggests cutting. */
export const SUGGESTED_CUT = TOKYO;

/** Base offset from the cut point to the swipe hint's endpoints, in pixels. */
const HINT_REACH = { x: 12, y: 24 };

/** Number of recent pointer positions drawn in the swipe trail. */
const TRAIL_POINTS = 12;

/** Wall-clock seconds per simulated second when animating each city's first read. */
const FIRST_READ_TIME_SCALE = 0.6;

export function playCable(scene) {
  for (const city of Object.keys(LOCATIONS)) showPicture(city, "cat");
  say("Now cities ask Paris every time.", "You are a cat again. Swipe across a cable to cut it.");

  function cutCable(city) {
    byId("cutters").replaceChildren();
    showSwipe([]);
    showCut(city);
    markCities("named", [city]);
    say(`${cityName(city)} is cut off!`, "Now change your picture.");

    const change = () => changeDuringCut(scene, city);
    map.onCity = (tappedCity) => {
      if (tappedCity === PARIS) change();
    };
    offer(button("next", "Change it", change));
  }

  for (const city of CACHES) byId("cutters").append(cutterButton(city, cutCable));
  scene.onLayout(layOutCutters);
  listenForSwipes(scene, cutCable);
  lead(byId(`cut-${SUGGESTED_CUT}`));
}

/** Creates an invisible button that lets the player cut a cable by keyboard or tap. */
function cutterButton(city, cutCable) {
  return h("button", {
    class: "cutter",
    id: `cut-${city}`,
    "aria-label": `Cut the cable between Paris and ${cityName(city)}`,
    onclick: () => cutCable(city),
  });
}

function layOutCutters() {
  if (map.cut !== null) return;
  for (const city of CACHES) place(byId(`cut-${city}`), cutPoint(city));

  const [x, y] = cutPoint(SUGGESTED_CUT);
  const hint = [
    [x + HINT_REACH.x, y - 2 * HINT_REACH.y],
    [x - HINT_REACH.x / 2, y + HINT_REACH.y],
  ];
  showSwipe(hint, { isHint: true });
}

function listenForSwipes(scene, cutCable) {
  // Pointer positions in the current drag. Empty between drags.
  let trail = [];

  function extendTrail(event) {
    if (trail.length === 0 || map.cut !== null) return;
    const from = trail.at(-1);
    const to = pointInStage(event);
    trail.push(to);
    showSwipe(trail.slice(-TRAIL_POINTS));

    const crossedCity = CACHES.find((city) => crossesLine(from, to, map.cables[city].points));
    if (crossedCity) cutCable(crossedCity);
  }

  function endTrail() {
    if (trail.length > 1) showSwipe([]);
    trail = [];
  }

  scene.listen(byId("stage"), "pointerdown", (event) => {
    trail = [pointInStage(event)];
  });
  scene.listen(window, "pointermove", extendTrail);
  scene.listen(window, "pointerup", endTrail);
  scene.listen(window, "pointercancel", endTrail);
}

function pointInStage({ clientX, clientY }) {
  const stage = byId("stage").getBoundingClientRect();
  return [clientX - stage.left, clientY - stage.top];
}

async function changeDuringCut(scene, cutCity) {
  map.onCity = null;
  offer();
  showPicture(PARIS, "dog");
  say("Readers arrive. Each city asks Paris.");

  // Every read blocks until Paris responds, so replace the cats with hourglasses.
  for (const city of CACHES) showPicture(city, "wait");
  await animate(() => Promise.all(CACHES.map((city) => showFirstRead(city, cutCity))));

  say(
    `${cityName(cutCity)} cannot reach Paris.`,
    "Its last copy may be old. Answer with it, or refuse?",
  );
  offerChoice(scene, cutCity);
}

async function showFirstRead(city, cutCity) {
  // Either policy works here, since it doesn't affect read times or other cities' responses.
  const { time, picture } = nextAnswer(city, { city: cutCity, policy: "refuse" }, 0);
  await pause(time * FIRST_READ_TIME_SCALE);
  await askParis(city, picture, 1.8);
  if (city !== cutCity) showPicture(city, picture);
}
