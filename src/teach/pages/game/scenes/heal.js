// The recovery scene: the partition heals, the isolated city catches up on its next read, and the
// player learns each policy's consistency model.

import { byId, h } from "../../common/dom.js";
import { askParis, map, markCities, showPicture } from "../map.js";
import { animate } from "../motion.js";
import { button, glyph, nextButton, offer, player, say } from "../stage.js";
import { CUT_SECONDS, cityName, countAnswers, nextAnswer } from "../trial.js";
import { SUGGESTED_CUT } from "./cable.js";
import { POLICIES, showOutage } from "./choice.js";

export function playHeal() {
  // Fall back to a default outage if the player linked straight to this scene.
  const outage = player.outage ?? { city: SUGGESTED_CUT, policy: "answer" };
  const name = cityName(outage.city);

  showOutage(outage);
  markCities("named", [outage.city]);
  say("The cable works again.", `Paris sends nothing by itself. ${name} must ask.`);

  const askAgain = () => recover(outage);
  map.onCity = (city) => {
    if (city === outage.city) askAgain();
  };
  offer(button("again", `Let ${name} ask`, askAgain));
}

async function recover(outage) {
  map.onCity = null;
  offer();

  const { picture } = nextAnswer(outage.city, outage, CUT_SECONDS);
  await animate(() => askParis(outage.city, picture, 1.8));
  showPicture(outage.city, picture);
  markCities("named", []);

  say(
    "In the end, everyone sees the dog.",
    "Both choices end here. Engineers have names for them.",
  );
  byId("extra").append(policyNames(outage.city));
  offer(nextButton("What’s next?", "end"));
}

function policyNames(city) {
  const staleReads = countAnswers({ city, policy: "answer" }).cat;
  const failedReads = countAnswers({ city, policy: "refuse" }).none;
  return h(
    "ul",
    { id: "names" },
    policyName("answer", `${staleReads} old, none refused.`, "Eventually consistent"),
    policyName("refuse", `none old, ${failedReads} refused.`, "Strongly consistent"),
  );
}

function policyName(policy, result, term) {
  const { picture, label } = POLICIES[policy];
  return h("li", {}, glyph(picture), h("span", {}, `${label}: ${result} `, h("b", {}, term)));
}
