// How simulated time passes while a recording plays. Messages take milliseconds and caches hold values for minutes, so
// by default time slows down while something happens and hurries through quiet periods.

/** The longest playback at the default speed, in seconds. */
const LONGEST_PLAYBACK = 50;
/** The longest playback before the write that the featured read misses, in seconds. */
const LONGEST_LEAD = 2;
/** Choices of a steady speed: simulated seconds per second, and their labels. */
const STEADY_SPEEDS = [
  [0.01, "10 ms"],
  [0.1, "100 ms"],
  [1, "1 s"],
  [10, "10 s"],
  [60, "1 min"],
];

/** A piecewise linear function from seconds of playback to simulated time. */
class Tempo {
  /** `points` are pairs of playback time and simulated time; both never decrease. */
  constructor(points) {
    this.points = points;
    this.end = points.at(-1)[0];
  }

  static steady(replay, speed) {
    return new Tempo([
      [0, replay.from],
      [(replay.until - replay.from) / speed, replay.until],
    ]);
  }

  /** Gives each interval between two events a time that grows slowly with its length, and pauses at stale reads. */
  static adaptive(replay) {
    const pauses = new Map(replay.stale.map((read, index) => [read.ended, index < 4 ? 1.6 : 0.5]));
    for (const { earlier, overwritten, ended, committed } of replay.operations)
      if (earlier || overwritten) pauses.set(committed ?? ended, 1.6);
    replay.commits.forEach((commit) =>
      pauses.set(commit.since, Math.max(pauses.get(commit.since) ?? 0, 0.6)),
    );
    const times = [
      ...replay.messages.flatMap((message) => [message.start, message.end]),
      ...replay.operations.flatMap((operation) => [
        operation.begun,
        operation.ended ?? replay.until,
      ]),
      ...pauses.keys(),
    ];
    const inside = [...new Set(times)]
      .filter((t) => t > replay.from && t < replay.until)
      .sort((a, b) => a - b);
    const points = [[0, replay.from]];
    for (const t of [...inside, replay.until]) {
      const [played, last] = points.at(-1);
      const reached = played + 0.4 * Math.log1p((t - last) / 0.01);
      points.push([reached, t]);
      if (pauses.has(t)) points.push([reached + pauses.get(t), t]);
    }
    const { featured, operations } = replay;
    const write =
      featured?.behind > 0 && operations.find(({ committed }) => committed === featured.missed);
    const lead = write ? new Tempo(points).played(write.begun) : 0;
    const scale = Math.min(LONGEST_PLAYBACK / (points.at(-1)[0] - lead), 1);
    const leadScale = Math.min(LONGEST_LEAD / lead, scale);
    const scaled = (played) =>
      Math.min(played, lead) * leadScale + Math.max(played - lead, 0) * scale;
    return new Tempo(points.map(([played, t]) => [scaled(played), t]));
  }

  /** Interpolates from one column of the points to the other. During a pause, the result is its start. */
  between(value, [given, wanted]) {
    const next = countWhile(this.points, (point) => point[given] < value);
    if (next === 0) return this.points[0][wanted];
    if (next === this.points.length) return this.points.at(-1)[wanted];
    const [a, b] = [this.points[next - 1], this.points[next]];
    // Rounding must not move the time before its event.
    if (value === b[given]) return b[wanted];
    return a[wanted] + ((value - a[given]) / (b[given] - a[given])) * (b[wanted] - a[wanted]);
  }

  /** The simulated time after `played` seconds. */
  time(played) {
    return this.between(played, [0, 1]);
  }

  /** The playback time at which a simulated time is reached. */
  played(t) {
    return this.between(t, [1, 0]);
  }
}
