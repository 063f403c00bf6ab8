// Plays a recording from its present time to its end.

import { avoidsMotion } from "./drawing.js";

export class Player {
  /**
   * `playback` has the present `time`, `show(time)`, `atEnd()`, and `nextTime()` for the
   * time of the next event.
   */
  constructor(playback, button) {
    this.playback = playback;
    this.button = button;
    /** Stops the playback; null while paused. */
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
    this.stop = avoidsMotion() ? this.playBySteps() : this.playSmoothly();
    this.label(true);
  }

  /** Jumps from one event to the next. Returns the function that stops it. */
  playBySteps() {
    const timer = setInterval(() => {
      this.playback.show(this.playback.nextTime());
      if (this.playback.atEnd()) this.pause();
    }, 1000);
    return () => clearInterval(timer);
  }

  /** Moves with each frame of the screen. Returns the function that stops it. */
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
