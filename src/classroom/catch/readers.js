// A thousand readers on the chart. Dogs lie on the floor and cats hang from the ceiling, so they meet at the true line.

class Readers {
  /** A column has the readers of the same few seconds. Their order is random; they fall in that order. */
  constructor(chart, ttl) {
    this.chart = chart;
    const random = randomNumbers(5);
    this.all = Array.from({ length: READERS }, (_, number) => {
      const [column, time] = [Math.floor(number / chart.rows), timeOfReader(number)];
      // `share` is the present height, `target` that of the seat; null before the reader has landed.
      return { number, column, time, order: random(), share: null, target: null };
    }).sort((a, b) => a.order - b.order);
    this.ask(ttl);
  }

  ask(ttl) {
    for (const reader of this.all) reader.answer = simulation.answerTo(reader.number, ttl);
  }

  /** Gives seats to the first `count` readers. Newcomers start at `start(reader)`, or in their seat. */
  seat(count = READERS, start = null) {
    const { columns, rows } = this.chart;
    const taken = { dog: Array(columns).fill(0), cat: Array(columns).fill(0) };
    for (const reader of this.all.slice(0, count)) {
      const { picture } = reader.answer;
      const depth = (taken[picture][reader.column] + 0.5) / rows;
      taken[picture][reader.column] += 1;
      reader.target = picture === "dog" ? depth : 1 - depth;
      reader.share ??= start?.(reader) ?? reader.target;
    }
  }

  /** Moves the readers towards their seats. Returns whether some are still on their way. */
  move(elapsed) {
    const part = reducedMotion.matches ? 1 : 1 - Math.exp(-9 * elapsed);
    const moving = this.all.filter(({ share, target }) => share !== null && Math.abs(target - share) > 0.0005);
    for (const reader of moving) reader.share += (reader.target - reader.share) * part;
    return moving.length > 0;
  }

  paint({ showsWaiting = false } = {}) {
    for (const { answer, column, share } of this.all) {
      const name = showsWaiting && answer.source === "paris" ? "wait" : answer.picture;
      if (share !== null) this.chart.picture(name, this.chart.timeOf(column), share);
    }
  }
}
