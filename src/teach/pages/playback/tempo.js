// How simulated time passes while a recording plays. Messages take milliseconds and caches hold
// values for minutes, so by default time slows down while something happens and hurries through
// quiet periods.

import { countWhile } from "./replay.js";

/** The longest playback at the default speed, in seconds. */
const LONGEST_PLAYBACK = 50;
/** The longest playback before the write that the featured read misses, in seconds. */
const LONGEST_LEAD = 2;
/** Choices of a steady speed: simulated seconds per second, and their labels. */
export const STEADY_SPEEDS = [
  { speed: 0.01, label: "10 ms" },
  { speed: 0.1, label: "100 ms" },
  { speed: 1, label: "1 s" },
  { speed: 10, label: "10 s" },
  { speed: 60, label: "1 min" },
];
const PAUSE_SECONDS = { long: 1.6, commit: 0.6, short: 0.5 };
/** Later stale reads get a short pause, because the reader knows them by then. */
const READS_WITH_LONG_PAUSE = 4;

/** The seconds for which the playback pauses, by simulated time. */
function pausesOf(replay) {
  const pauses = new Map();
  for (const [index, read] of replay.stale.entries()) {
    const isEarly = index < READS_WITH_LONG_PAUSE;
    pauses.set(read.ended, isEarly ? PAUSE_SECONDS.long : PAUSE_SECONDS.short);
  }

  for (const { earlier, overwritten, ended, committed } of replay.operations) {
    if (earlier || overwritten) pauses.set(committed ?? ended, PAUSE_SECONDS.long);
  }

  for (const { since } of replay.commits) {
    pauses.set(since, Math.max(pauses.get(since) ?? 0, PAUSE_SECONDS.commit));
  }
  return pauses;
}

/** The times within the recording at which something happens, in order. */
function eventTimes(replay, pauses) {
  const times = new Set(pauses.keys());
  for (const { start, end } of replay.messages) times.add(start).add(end);
  for (const { begun, ended } of replay.operations) times.add(begun).add(ended ?? replay.until);

  const inside = [...times].filter((t) => t > replay.from && t < replay.until);
  return inside.sort((a, b) => a - b);
}

/** A piecewise linear function from seconds of playback to simulated time. */
export class Tempo {
  /** Each point has the seconds `played` and the simulated `time`; both never decrease. */
  constructor(points) {
    this.points = points;
    this.end = points.at(-1).played;
  }

  static steady({ from, until }, speed) {
    return new Tempo([
      { played: 0, time: from },
      { played: (until - from) / speed, time: until },
    ]);
  }

  /**
   * Gives each interval between two events a time that grows slowly with its length, and pauses at
   * stale reads.
   */
  static adaptive(replay) {
    const pauses = pausesOf(replay);

    const points = [{ played: 0, time: replay.from }];
    for (const time of [...eventTimes(replay, pauses), replay.until]) {
      const last = points.at(-1);
      const played = last.played + 0.4 * Math.log1p((time - last.time) / 0.01);
      points.push({ played, time });
      if (pauses.has(time)) points.push({ played: played + pauses.get(time), time });
    }
    return new Tempo(points).shortened(replay);
  }

  /** The seconds of playback before the write that the featured read misses; 0 without one. */
  lead({ featured, operations }) {
    if (!featured?.behind) return 0;

    const write = operations.find(({ committed }) => committed === featured.missed);
    return write ? this.played(write.begun) : 0;
  }

  /** This tempo, but fast enough for `LONGEST_LEAD` and `LONGEST_PLAYBACK`. */
  shortened(replay) {
    const lead = this.lead(replay);
    const scale = Math.min(LONGEST_PLAYBACK / (this.end - lead), 1);
    const leadScale = Math.min(LONGEST_LEAD / lead, scale);

    const points = this.points.map(({ played, time }) => ({
      played: Math.min(played, lead) * leadScale + Math.max(played - lead, 0) * scale,
      time,
    }));
    return new Tempo(points);
  }

  /**
   * Interpolates from one field of the points to the other. During a pause, the result is its
   * start.
   */
  interpolate(value, { given, wanted }) {
    const next = countWhile(this.points, (point) => point[given] < value);
    if (next === 0) return this.points[0][wanted];
    if (next === this.points.length) return this.points.at(-1)[wanted];

    const before = this.points[next - 1];
    const after = this.points[next];
    // Rounding must not move the time before its event.
    if (value === after[given]) return after[wanted];

    const share = (value - before[given]) / (after[given] - before[given]);
    return before[wanted] + share * (after[wanted] - before[wanted]);
  }

  /** The simulated time after `played` seconds. */
  time(played) {
    return this.interpolate(played, { given: "played", wanted: "time" });
  }

  /** The playback time at which a simulated time is reached. */
  played(t) {
    return this.interpolate(t, { given: "time", wanted: "played" });
  }
}
