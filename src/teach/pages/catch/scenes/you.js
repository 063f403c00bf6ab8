// The player's store among models of real systems, with the same users.

import { byId } from "../../common/dom.js";
import { addTtlSlider } from "../slider.js";
import { nextButton, offer, player, say } from "../stage.js";
import { systemsChart } from "../systems-chart.js";
import { costInWords, systemLike, systemNear, yourStore } from "../systems.js";

const YOU_GOALS = [
  {
    words: "work like a real system",
    isMetBy: (ttl) => systemLike(ttl) !== undefined,
  },
];

export function playYou(scene) {
  function paint() {
    // The words about a system can change the size of the stage. It must keep the focus then.
    const focused = byId("field").querySelector(":focus");
    byId("field").replaceChildren(systemsChart(player.ttl, describeSystem));
    if (focused) byId(focused.id).focus();
  }

  offer(nextButton("What’s next?", "end"));
  addTtlSlider(YOU_GOALS, (ttl) => {
    describeYourStore(ttl);
    paint();
  });
  scene.onLayout(paint);
}

function describeYourStore(ttl) {
  const cost = `A harder test: 300 changing pictures, most of them rarely read.  ${costInWords(yourStore(ttl))}`;
  const like = systemLike(ttl);
  const near = systemNear(ttl);

  if (like) say(`You built something like ${like.name}.`, cost);
  else if (near) say(`Near ${near.name}, but built differently.`, cost);
  else say("Your store among real systems", cost);
}

function describeSystem(system) {
  say(system.name, `${system.how} Here, ${costInWords(system)}`);
}
