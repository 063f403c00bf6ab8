// Drives the playback loop and the play/pause button.

import { prefersReducedMotion } from "./drawing.js";

export class Player {
  /**
   * Creates a paused player. `playback` must provide the current `time`, `show(time)`, `atEnd()`,
   * and `nextTime()`, which returns the next event's time.
   */
  constructor(playback, button) {
    this.playback = playback;
    this.button = button;
    /** Cancels the running loop. Null while paused. */
    this.stop = null;
  }

  get isPlaying() {
    return this.stop !== null;
  }

  toggle() {
    if (this.isPlaying) {
      this.pause();
      return;
    }

    if (this.playback.atEnd()) this.playback.show(0);
    this.stop = prefersReducedMotion() ? this.playBySteps() : this.playSmoothly();
    this.label(true);
  }

  /** Advances one event per second, for reduced motion. Returns a cancel function. */
  playBySteps() {
    const timer = setInterval(() => {
      this.playback.show(this.playback.nextTime());
      if (this.playback.atEnd()) this.pause();
    }, 1000);
    return () => clearInterval(timer);
  }

  /** Advances on every animation frame. Returns a cancel function. */
  playSmoothly() {
    const { playback } = this;
    let last = null;
    let request = null;

    const frame = (now) => {
      if (last !== null) {
        const elapsedSeconds = (now - last) / 1000;
        playback.show(playback.time + elapsedSeconds);
      }
      last = now;

      if (playback.atEnd()) this.pause();
      else request = requestAnimationFrame(frame);
    };

    request = requestAnimationFrame(frame);
    return () => cancelAnimationFrame(request);
  }

  pause() {
    this.stop?.();
    this.stop = null;
    this.label(false);
  }

  label(playing) {
    this.button.textContent = playing ? "❚❚ Pause" : "▶ Play";
    this.button.setAttribute("aria-label", playing ? "Pause" : "Play");
  }
}
