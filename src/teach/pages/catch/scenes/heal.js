// The cable works again. The city gets the dog with its next read, and both policies get a name.

import { byId, h } from "../../common/dom.js";
import { askParis, map, markCities, showPicture } from "../map.js";
import { animate } from "../motion.js";
import { button, glyph, nextButton, offer, player, say } from "../stage.js";
import { CUT_SECONDS, cityName, countAnswers, nextAnswer } from "../trial.js";
import { SUGGESTED_CUT } from "./cable.js";
import { POLICIES, showOutage } from "./choice.js";

export function playHeal() {
  // Opened by its address, the scene has no cut to continue.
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
  const old = countAnswers({ city, policy: "answer" }).cat;
  const refused = countAnswers({ city, policy: "refuse" }).none;
  return h(
    "ul",
    { id: "names" },
    policyName("answer", `${old} old, none refused.`, "Eventually consistent"),
    policyName("refuse", `none old, ${refused} refused.`, "Strongly consistent"),
  );
}

function policyName(policy, result, term) {
  const { picture, label } = POLICIES[policy];
  return h("li", {}, glyph(picture), h("span", {}, `${label}: ${result} `, h("b", {}, term)));
}
