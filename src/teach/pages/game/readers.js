// Arranges 1,000 readers as a stacked pictogram. Dogs stack up from the bottom and cats down from
// the top, so the boundary between them traces the true curve.

import { READERS } from "./chart.js";
import { seededRandom } from "./formulas.js";
import { interpolate } from "./geometry.js";
import { shouldAnimate } from "./motion.js";
import { simulation, readerArrivalTime } from "./simulation.js";

/** Easing rate, per second, for moving a reader to its target height in the chart. */
const SEATING_RATE = 9;

/** Distance from its seat at which a reader stops moving, as a fraction of the chart height. */
const SEATED_DISTANCE = 0.0005;

export class Readers {
  /** Bins readers into columns by read time and shuffles the order in which they fall. */
  constructor(chart, ttl) {
    this.chart = chart;
    this.all = [];

    const random = seededRandom(5);
    for (let number = 0; number < READERS; number += 1) {
      this.all.push({
        number,
        column: Math.floor(number / chart.rows),
        time: readerArrivalTime(number),
        order: random(),
        answer: null,
        // Current and target heights, from 0 to 1. Both are null until the reader lands.
        fraction: null,
        target: null,
      });
    }
    this.all.sort((a, b) => a.order - b.order);
    this.ask(ttl);
  }

  ask(ttl) {
    for (const reader of this.all) reader.answer = simulation.answerTo(reader.number, ttl);
  }

  /** Assigns seats to the first `count` readers. New ones appear at `start(reader)`, if given. */
  seat(count = READERS, start = null) {
    const { columns, rows } = this.chart;
    const seatCounts = { dog: Array(columns).fill(0), cat: Array(columns).fill(0) };

    for (const reader of this.all.slice(0, count)) {
      const { picture } = reader.answer;
      const depth = (seatCounts[picture][reader.column] + 0.5) / rows;
      seatCounts[picture][reader.column] += 1;

      reader.target = picture === "dog" ? depth : 1 - depth;
      reader.fraction ??= start ? start(reader) : reader.target;
    }
  }

  /** Advances the animation by `elapsed` seconds. Returns whether any reader moved. */
  move(elapsed) {
    const t = shouldAnimate() ? 1 - Math.exp(-SEATING_RATE * elapsed) : 1;
    let isMoving = false;

    for (const reader of this.all) {
      if (reader.fraction === null) continue;
      if (Math.abs(reader.target - reader.fraction) <= SEATED_DISTANCE) continue;
      reader.fraction = interpolate(reader.fraction, reader.target, t);
      isMoving = true;
    }
    return isMoving;
  }

  paint({ showsWaiting = false } = {}) {
    for (const { answer, column, fraction } of this.all) {
      if (fraction === null) continue;
      const isWaiting = showsWaiting && answer.source === "paris";
      this.chart.picture(
        isWaiting ? "wait" : answer.picture,
        this.chart.columnTime(column),
        fraction,
      );
    }
  }
}
