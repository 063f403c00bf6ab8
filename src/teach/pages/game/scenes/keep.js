// The TTL trade-off scene: a shorter TTL means fewer stale reads but more cache misses.

import { counted } from "../../common/format.js";
import { Chart, describeChart } from "../chart.js";
import { trueLine } from "../drawing.js";
import { readsPerFetch, dogFraction } from "../formulas.js";
import { eachFrame, stopMotion } from "../motion.js";
import { Readers } from "../readers.js";
import { simulation } from "../simulation.js";
import { addTtlSlider } from "../slider.js";
import { glyph, nextButton, offer, player, say } from "../stage.js";

/** The freshness target rules out long TTLs, and the miss ratio target rules out short ones. */
const GOAL_SECONDS = 20;
const GOAL_READS_PER_FETCH = 10;

const KEEP_GOALS = [
  {
    words: `everyone sees the dog within ${GOAL_SECONDS} s`,
    isMetBy: (ttl) => dogFraction(GOAL_SECONDS, ttl) === 1,
  },
  {
    words: `at most 1 reader in ${GOAL_READS_PER_FETCH} waits`,
    isMetBy: (ttl) => readsPerFetch(ttl) >= GOAL_READS_PER_FETCH,
  },
];

export function playKeep(scene) {
  let readers = null;

  function refreshReaders() {
    readers.ask(player.ttl);
    readers.seat();
    stopMotion();
    eachFrame((elapsed) => {
      const isMoving = readers.move(elapsed);
      paintKeep(readers);
      return isMoving;
    });
  }

  scene.onLayout(() => {
    readers = new Readers(new Chart(), player.ttl);
    readers.seat();
    paintKeep(readers);
  });
  scene.listen(window, "simulated", refreshReaders);

  offer(nextButton("What if they always ask?", "cable"));
  addTtlSlider(KEEP_GOALS, (ttl) => {
    describeTtlEffect(ttl);
    refreshReaders();
    simulation.follow();
  });
}

function paintKeep(readers) {
  const { chart } = readers;
  chart.clear();
  readers.paint({ showsWaiting: true });

  const goalLine = [
    [GOAL_SECONDS, 0],
    [GOAL_SECONDS, 1],
  ];
  chart.stroke(goalLine, { color: "sea", width: 6 });
  chart.stroke(goalLine, { width: 2, dashes: [6, 7] });
  chart.timeLabel(`${GOAL_SECONDS} s`, GOAL_SECONDS, "left");

  chart.line(trueLine(player.ttl));
}

function describeTtlEffect(ttl) {
  let headline = `Everyone sees the dog after ${counted(ttl, "second")}.`;
  let cost = `About 1 reader in ${readsPerFetch(ttl)} waits for Paris.`;
  if (ttl === 0) {
    headline = "Nobody sees the cat.";
    cost = "Everybody waits for the dog from Paris.";
  }
  say(headline, glyph("wait"), ` ${cost}`);
  describeChart(`${headline} ${cost}`);
}
