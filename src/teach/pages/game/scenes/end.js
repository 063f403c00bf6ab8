// The closing scene recaps the technical terms and points to the cache lessons and edgelag.

import { byId } from "../../common/dom.js";
import { CACHE_LESSONS, HAS_PLAYGROUND, lessonItem } from "../links.js";
import { sendDrawing } from "../share.js";
import { go, offer, player, quietButton, say } from "../stage.js";
import { MINUTE } from "../trial.js";

export function playEnd() {
  say("You caught the old value.", "Next: what does a cache cost, and how do you tune it?");
  byId("next-lessons").replaceChildren(...CACHE_LESSONS.map(lessonItem));
  byId("without-playground").hidden = HAS_PLAYGROUND;

  const again = quietButton("again", "Start again", startAgain);
  if (player.drawing) offer(quietButton("send", "Send my curve", sendDrawing), again);
  else offer(again);
}

function startAgain() {
  player.ttl = MINUTE;
  player.drawing = null;
  player.outage = null;
  go("change");
}
