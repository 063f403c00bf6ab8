// A thousand readers on the chart. Dogs lie on the floor and cats hang from the ceiling, so they
// meet at the true line.

import { READERS } from "./chart.js";
import { randomNumbers } from "./formulas.js";
import { interpolate } from "./geometry.js";
import { isMotionWanted } from "./motion.js";
import { simulation, timeOfReader } from "./simulation.js";

/** How fast readers move: the distance to the seat shrinks by a factor of e this often a second. */
const SEATING_RATE = 9;

/** A reader who is closer to the seat, as a part of the chart's height, has arrived. */
const SEATED_DISTANCE = 0.0005;

export class Readers {
  /** A column has the readers of the same few seconds. They fall in a random order. */
  constructor(chart, ttl) {
    this.chart = chart;
    this.all = [];

    const random = randomNumbers(5);
    for (let number = 0; number < READERS; number += 1) {
      this.all.push({
        number,
        column: Math.floor(number / chart.rows),
        time: timeOfReader(number),
        order: random(),
        answer: null,
        // The present height and that of the seat; null before the reader has landed.
        share: null,
        target: null,
      });
    }
    this.all.sort((a, b) => a.order - b.order);
    this.ask(ttl);
  }

  ask(ttl) {
    for (const reader of this.all) reader.answer = simulation.answerTo(reader.number, ttl);
  }

  /** Gives seats to the first `count` readers. Newcomers start at `start(reader)`, or seated. */
  seat(count = READERS, start = null) {
    const { columns, rows } = this.chart;
    const taken = { dog: Array(columns).fill(0), cat: Array(columns).fill(0) };

    for (const reader of this.all.slice(0, count)) {
      const { picture } = reader.answer;
      const depth = (taken[picture][reader.column] + 0.5) / rows;
      taken[picture][reader.column] += 1;

      reader.target = picture === "dog" ? depth : 1 - depth;
      reader.share ??= start ? start(reader) : reader.target;
    }
  }

  /** Moves the readers for `elapsed` seconds. Returns whether some were still on their way. */
  move(elapsed) {
    const part = isMotionWanted() ? 1 - Math.exp(-SEATING_RATE * elapsed) : 1;
    let isMoving = false;

    for (const reader of this.all) {
      if (reader.share === null) continue;
      if (Math.abs(reader.target - reader.share) <= SEATED_DISTANCE) continue;
      reader.share = interpolate(reader.share, reader.target, part);
      isMoving = true;
    }
    return isMoving;
  }

  paint({ showsWaiting = false } = {}) {
    for (const { answer, column, share } of this.all) {
      if (share === null) continue;
      const isWaiting = showsWaiting && answer.source === "paris";
      this.chart.picture(isWaiting ? "wait" : answer.picture, this.chart.timeOf(column), share);
    }
  }
}
