// A thousand readers fall on the drawing, and sort themselves into the true line.

import { Chart, READERS, TRUE_LINE_STYLE, describeChart } from "../chart.js";
import { SPAN, eachSecond, pointsOf, trueLine } from "../drawing.js";
import { shareOfDogs } from "../formulas.js";
import { clamp, interpolate } from "../geometry.js";
import { animate, elapse } from "../motion.js";
import { Readers } from "../readers.js";
import { sendDrawing } from "../share.js";
import { nextButton, offer, player, quietButton, say } from "../stage.js";
import { MINUTE } from "../trial.js";

/** Seconds: until the last reader starts, of one fall, and for drawing the true line. */
const SHOWER_SECONDS = 6.5;
const FALL_SECONDS = 0.42;
const REVEAL_SECONDS = 1.1;
const ALL_LANDED = SHOWER_SECONDS + FALL_SECONDS;

/** Seconds in which the cats and dogs of the drawing fade. */
const FADE_SECONDS = 1.2;

export async function playRain(scene) {
  say("1,000 people look.");
  describeChart(
    "Result: half of the people see the dog after 30 seconds, all after 60. " +
      "The share rises steadily.",
  );

  const rain = new Rain();
  scene.onLayout(() => rain.layOut());
  await animate(() => elapse(ALL_LANDED + REVEAL_SECONDS, (clock) => rain.advanceTo(clock)));
  showPoints();
}

class Rain {
  constructor() {
    /** Seconds since the scene began. */
    this.clock = 0;
    this.chart = null;
    this.readers = null;
  }

  layOut() {
    this.chart = new Chart();
    this.readers = new Readers(this.chart, MINUTE);
    this.readers.seat(this.landedCount());
    this.paint();
  }

  advanceTo(clock) {
    const elapsed = clock - this.clock;
    this.clock = clock;
    this.readers.seat(this.landedCount(), landingShare);
    this.readers.move(elapsed);
    this.paint();
  }

  landedCount() {
    if (this.clock >= ALL_LANDED) return READERS;
    return readersStartedBy(this.clock - FALL_SECONDS);
  }

  paint() {
    const { chart, clock } = this;
    chart.clear();
    if (clock < FADE_SECONDS) chart.seats(player.drawing, 0.3 * (1 - clock / FADE_SECONDS));
    this.paintFalling();
    this.readers.paint();
    this.paintLines();
  }

  /** Readers are gray dots until they land: nobody knows yet what they see. */
  paintFalling() {
    const { chart, clock } = this;
    for (let index = this.landedCount(); index < readersStartedBy(clock); index += 1) {
      const reader = this.readers.all[index];
      const start = SHOWER_SECONDS * Math.sqrt((index + 1) / READERS);
      const part = clamp((clock - start) / FALL_SECONDS, 0, 1);
      const share = interpolate(1, landingShare(reader), part ** 2);
      chart.dot(chart.timeOf(reader.column), share, 0.22 * chart.seatSize, "soft");
    }
  }

  paintLines() {
    const { chart, clock } = this;
    const { drawing, friend } = player;
    if (clock < ALL_LANDED) {
      if (drawing) chart.line(drawing);
      return;
    }

    const revealedSeconds = Math.ceil((SPAN * (clock - ALL_LANDED)) / REVEAL_SECONDS);
    chart.line(trueLine(MINUTE).slice(0, revealedSeconds + 1), TRUE_LINE_STYLE);
    if (friend) chart.line(friend, { color: "soft", width: 4, dashes: [12, 9] });
    if (drawing) chart.line(drawing);
    if (revealedSeconds >= MINUTE)
      chart.tag("truth", chart.x(54), chart.y(shareOfDogs(54, MINUTE)));
    if (friend) nameLine(chart, friend, "friend", { from: 75, to: 100 });
    if (drawing) nameLine(chart, drawing, "you", { from: 12, to: 40 });
  }
}

/** Few at first, so that the player can follow single readers. */
function readersStartedBy(clock) {
  return Math.floor(READERS * clamp(clock / SHOWER_SECONDS, 0, 1) ** 2);
}

/** Readers land on the drawing, and move to their seats from there. */
function landingShare(reader) {
  return player.drawing ? player.drawing[Math.round(reader.time)] : 0.5;
}

function showPoints() {
  const { drawing, friend } = player;
  const next = nextButton("Why the cats?", "why");
  if (!drawing) {
    say("A steady rise for one minute!");
    offer(next);
    return;
  }

  const truth = "It is actually a steady rise for one minute!";
  if (friend) say(`You ${pointsOf(drawing)}, your friend ${pointsOf(friend)}.`, truth);
  else say(`${pointsOf(drawing)} of 100 points`, truth);
  offer(next, quietButton("send", "Share", sendDrawing));
}

/** Puts a name on a drawing, where that is farthest from the true line. */
function nameLine(chart, drawing, name, { from, to }) {
  const errors = eachSecond((time) => drawing[time] - shareOfDogs(time, MINUTE));
  let farthest = from;
  for (let time = from; time <= to; time += 1) {
    if (Math.abs(errors[time]) > Math.abs(errors[farthest])) farthest = time;
  }

  chart.tag(name, chart.x(farthest), chart.y(drawing[farthest]));
}
