// Reveals the result: 1,000 readers rain onto the prediction and settle into the true curve.

import { Chart, READERS, TRUE_LINE_STYLE, describeChart } from "../chart.js";
import { SPAN, eachSecond, scoreDrawing, trueLine } from "../drawing.js";
import { dogFraction } from "../formulas.js";
import { clamp, interpolate } from "../geometry.js";
import { animate, elapse } from "../motion.js";
import { Readers } from "../readers.js";
import { sendDrawing } from "../share.js";
import { nextButton, offer, player, quietButton, say } from "../stage.js";
import { MINUTE } from "../trial.js";

/** Durations for releasing all readers, dropping one reader, and tracing the true curve. */
const SHOWER_SECONDS = 6.5;
const FALL_SECONDS = 0.42;
const REVEAL_SECONDS = 1.1;
const ALL_LANDED = SHOWER_SECONDS + FALL_SECONDS;

/** Fade-out time for the cats and dogs that preview the player's prediction. */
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
  showScore();
}

class Rain {
  constructor() {
    /** Seconds since the scene started. */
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
    this.readers.seat(this.landedCount(), landingHeight);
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

  /** Draws falling readers as gray dots, hiding their results until they land. */
  paintFalling() {
    const { chart, clock } = this;
    for (let index = this.landedCount(); index < readersStartedBy(clock); index += 1) {
      const reader = this.readers.all[index];
      const start = SHOWER_SECONDS * Math.sqrt((index + 1) / READERS);
      const progress = clamp((clock - start) / FALL_SECONDS, 0, 1);
      const fraction = interpolate(1, landingHeight(reader), progress ** 2);
      chart.dot(chart.columnTime(reader.column), fraction, 0.22 * chart.seatSize, "soft");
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
      chart.tag("truth", chart.x(54), chart.y(dogFraction(54, MINUTE)));
    if (friend) labelCurve(chart, friend, "friend", { from: 75, to: 100 });
    if (drawing) labelCurve(chart, drawing, "you", { from: 12, to: 40 });
  }
}

/** Counts the readers released by `clock`. A quadratic ramp makes the first few easy to follow. */
function readersStartedBy(clock) {
  return Math.floor(READERS * clamp(clock / SHOWER_SECONDS, 0, 1) ** 2);
}

/** Returns the height at which `reader` lands on the player's curve before moving to its seat. */
function landingHeight(reader) {
  return player.drawing ? player.drawing[Math.round(reader.time)] : 0.5;
}

function showScore() {
  const { drawing, friend } = player;
  const next = nextButton("Why the cats?", "why");
  if (!drawing) {
    say("A steady rise for one minute!");
    offer(next);
    return;
  }

  const truth = "It is actually a steady rise for one minute!";
  if (friend) say(`You ${scoreDrawing(drawing)}, your friend ${scoreDrawing(friend)}.`, truth);
  else say(`${scoreDrawing(drawing)} of 100 points`, truth);
  offer(next, quietButton("send", "Share", sendDrawing));
}

/** Labels a drawing where it is farthest from the true curve between `from` and `to` seconds. */
function labelCurve(chart, drawing, name, { from, to }) {
  const errors = eachSecond((time) => drawing[time] - dogFraction(time, MINUTE));
  let farthest = from;
  for (let time = from; time <= to; time += 1) {
    if (Math.abs(errors[time]) > Math.abs(errors[farthest])) farthest = time;
  }

  chart.tag(name, chart.x(farthest), chart.y(drawing[farthest]));
}
