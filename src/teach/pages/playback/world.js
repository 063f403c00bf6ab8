// Plays a recording as an animated map and timeline. The entry point is `createWorld`.

import { h, s } from "../common/dom.js";
import { counted, seconds } from "../common/format.js";
import { prefersReducedMotion, clamp, legendItem } from "./drawing.js";
import { Flights } from "./flights.js";
import { LiveMap, STORE_SHAPES } from "./live_map.js";
import { STORE_NAMES, recordedMoments, versionName } from "./moments.js";
import { Notes } from "./notes.js";
import { Player } from "./player.js";
import { Present } from "./present.js";
import { NANOSECOND, Replay } from "./replay.js";
import { Strip, markLegend } from "./strip.js";
import { STEADY_SPEEDS, Tempo } from "./tempo.js";

const SLIDER_STEPS = 1000;

function controlButton({ look, text, label, onclick }) {
  const attributes = { type: "button", class: look, onclick, "aria-label": label, title: label };
  return h("button", attributes, text);
}

function storeLegendItem(kind, look, text) {
  const shape = s("path", { class: "body", d: STORE_SHAPES[kind](7) });
  const icon = s("g", { class: `store ${look}` }, shape);
  return legendItem(icon, text);
}

class LiveWorld {
  constructor(host, recording, { onSelect, heading, subtitle, narration }) {
    this.heading = heading;
    this.subtitle = subtitle;
    this.onSelect = onSelect;
    this.replay = new Replay(recording);
    this.moments = recordedMoments(this.replay);
    this.selected = null;
    this.played = 0;
    this.setTempo("");

    const actions = { choose: (read) => this.select(read), seek: (t) => this.seek(t) };
    this.present = new Present(this.replay, this.moments, { ...actions, narration });
    const mapHost = h("div", { class: "map-host" });
    const stripHost = h("div", { class: "strip-host" });
    this.element = this.build(mapHost, stripHost);
    host.replaceChildren(this.element);

    // The map and strip measure their containers, which must already be in the DOM.
    this.addMap(mapHost, actions);
    this.addStrip(stripHost, actions);
    this.showPoster();
  }

  addMap(host, { choose }) {
    const point = (name) => this.point(name);
    this.map = new LiveMap(host, this.replay, { choose: point, look: point });

    const isStill = prefersReducedMotion();
    this.flights = new Flights(this.map, this.replay, { isStill });
    this.notes = new Notes(this.map, this.replay, this.moments, { isStill, choose });

    this.map.onDrawn = () => {
      this.flights.reset();
      this.notes.reset();
      this.redraw();
    };
  }

  addStrip(host, actions) {
    // Line up the slider with the start of the time axis.
    const align = (fraction) => {
      this.range.style.marginInlineStart = `calc(${(fraction * 100).toFixed(2)}% - 8px)`;
    };
    this.strip = new Strip(host, this.replay, { ...actions, align });
  }

  /** Shows the featured operation as a poster frame, giving a preview before playback starts. */
  showPoster() {
    const { featured } = this.replay;
    this.show(featured ? this.tempo.played(featured.committed ?? featured.ended) : 0);
    this.isPoster = featured !== null;
  }

  build(mapHost, stripHost) {
    const { present } = this;
    return h(
      "section",
      {
        class: "world",
        "aria-label": "What happens to one key",
        onkeydown: (event) => this.key(event),
      },
      h("h3", {}, this.heading ?? this.question()),
      h("p", { class: "sub" }, this.subtitle ?? this.summary()),
      h("div", { class: "stage" }, present.now, mapHost),
      present.caption,
      this.controls(),
      present.story,
      stripHost,
      this.slider(),
      this.legend(),
      present.log,
      present.spoken,
    );
  }

  question() {
    const { featured } = this.replay;
    if (!featured) return this.withoutStaleReads();

    const { overwritten, earlier, version } = featured;
    if (overwritten) {
      return `Why is version ${overwritten.version} lost, although no read is stale?`;
    }

    const city = this.replay.city(featured.location);
    if (earlier) {
      return `Why does ${city} read ${versionName(version)} after version ${earlier.version}?`;
    }
    return `Why does ${city} still read ${versionName(version, featured.is_absent)}?`;
  }

  withoutStaleReads() {
    const duration = ({ begun, committed }) => committed - begun;
    const [slowest] = this.replay.writes.toSorted((a, b) => duration(b) - duration(a));
    if (!slowest) return "No read is stale";

    const time = seconds(duration(slowest));
    return `Version ${slowest.version} takes ${time} to commit, and no read is stale`;
  }

  summary() {
    const { recording, stale, reads, from, until } = this.replay;
    const when = `${seconds(until - from)} of trial ${recording.trial}`;
    const where = [recording.case, recording.namespace].filter(Boolean).join(" · ");
    const part = `Key ${recording.key} of ${where}, ${when}`;

    const truncationNotice = recording.is_cut ? " The recording ends early: too many events." : "";
    return `${part}: ${stale.length} of ${counted(reads.length, "read")} stale.${truncationNotice}`;
  }

  controls() {
    const play = controlButton({
      look: "play",
      text: "▶ Play",
      label: "Play",
      onclick: () => this.player.toggle(),
    });
    this.player = new Player(this.playback(), play);

    const back = controlButton({
      look: "back",
      text: "◀︎|",
      label: "Previous event",
      onclick: () => this.step(-1),
    });
    const forward = controlButton({
      look: "forward",
      text: "|▶︎",
      label: "Next event",
      onclick: () => this.step(1),
    });
    const nextStale = controlButton({
      look: "next-stale",
      text: "Next stale read",
      label: "Next stale read (N)",
      onclick: () => this.stepToStale(1),
    });

    const controls = h("div", { class: "controls", role: "group", "aria-label": "Playback" });
    controls.append(back, play, forward);
    if (this.replay.stale.length > 0) controls.append(nextStale);
    controls.append(this.speedMenu());
    return controls;
  }

  speedMenu() {
    const menu = h("select", { class: "tempo", onchange: () => this.changeTempo(menu.value) });
    menu.append(h("option", { value: "" }, "adaptive"));
    for (const { speed, label } of STEADY_SPEEDS) {
      menu.append(h("option", { value: speed }, `${label} per second`));
    }

    const title = "Adaptive: slow while messages travel, fast in quiet periods";
    return h("label", { class: "speed", title }, "Speed ", menu);
  }

  /** Returns the adapter that `Player` drives. All of its times are in playback seconds. */
  playback() {
    const world = this;
    return {
      get time() {
        return world.played;
      },
      show: (played) => world.show(played),
      atEnd: () => world.isPoster || world.played >= world.tempo.end || !world.element.isConnected,
      nextTime: () => world.tempo.played(world.nextEvent(world.moments, 1) ?? world.replay.until),
    };
  }

  slider() {
    const { from, until } = this.replay;
    this.range = h("input", {
      type: "range",
      class: "when",
      min: 0,
      max: SLIDER_STEPS,
      "aria-label": "Time",
      oninput: () => this.seek(from + (Number(this.range.value) / SLIDER_STEPS) * (until - from)),
    });
    return this.range;
  }

  legend() {
    const kinds = Object.keys(STORE_NAMES);
    const usedKinds = kinds.filter((kind) =>
      this.replay.groups.some((group) => group.kind === kind),
    );
    const hasPending = this.replay.writes.some(({ begun, committed }) => begun < committed);

    return h("ul", { class: "steps", "aria-label": "Legend" }, [
      ...usedKinds.map((kind) => storeLegendItem(kind, "", STORE_NAMES[kind])),
      hasPending && storeLegendItem("replica", "pending", "not yet committed"),
      storeLegendItem(usedKinds.at(-1) ?? "edge", "current", "last commit"),
      storeLegendItem(usedKinds.at(-1) ?? "edge", "outdated", "old version"),
      ...markLegend(this.replay),
    ]);
  }

  /** Current simulated time, in seconds. */
  get time() {
    return this.tempo.time(this.played);
  }

  /** Renders the frame at playback time `played`, in seconds. */
  show(played) {
    this.isPoster = false;
    this.played = clamp(played, 0, this.tempo.end);

    const { time, replay } = this;
    this.map.showStores(time);
    this.flights.show(time, this.selected?.request ?? null);
    this.notes.show(this.played);
    this.strip.show(time);
    this.present.show(time, this.played, this.player.isPlaying);

    // Deselect on reaching a different stale read, so the old explanation doesn't appear under it.
    const { moment } = this.present;
    if (this.selected && moment?.look === "stale" && moment.at !== this.selected.ended) {
      this.selected = null;
      this.onSelect?.(null);
    }

    const fraction = (time - replay.from) / (replay.until - replay.from);
    this.range.value = String(Math.round(fraction * SLIDER_STEPS));
    this.range.setAttribute("aria-valuetext", `${time.toFixed(3)} s`);
  }

  /** Returns the time of the next (`direction > 0`) or previous event, or undefined if none. */
  nextEvent(moments, direction) {
    const now = this.time;
    if (direction > 0) return moments.find(({ at }) => at > now + NANOSECOND)?.at;
    return moments.findLast(({ at }) => at < now - NANOSECOND)?.at;
  }

  step(direction) {
    const { from, until } = this.replay;
    this.seek(this.nextEvent(this.moments, direction) ?? (direction > 0 ? until : from));
  }

  /** Seeks to the next or previous stale read, wrapping around. An active selection follows. */
  stepToStale(direction) {
    const stale = this.moments.filter((moment) => moment.look === "stale");
    const t = this.nextEvent(stale, direction) ?? (direction > 0 ? stale[0] : stale.at(-1))?.at;
    if (t === undefined) return;

    if (this.selected) this.select(stale.findLast(({ at }) => at === t).operation);
    else this.seek(t);
  }

  /** Pauses playback and jumps to simulated time `t`. */
  seek(t) {
    this.player.pause();
    this.show(this.tempo.played(t));
    this.present.announce(this.time);
  }

  /** Sets the speed in simulated seconds per second. An empty string selects the adaptive tempo. */
  setTempo(speed) {
    const time = this.tempo ? this.time : this.replay.from;
    this.tempo =
      speed === "" ? Tempo.adaptive(this.replay) : Tempo.steady(this.replay, Number(speed));

    for (const moment of this.moments) moment.played = this.tempo.played(moment.at);
    this.played = this.tempo.played(time);
  }

  changeTempo(speed) {
    this.setTempo(speed);
    this.present.pace();
    this.redraw();
  }

  /** Redraws the current frame. Preserves the poster state so that Play still starts from zero. */
  redraw() {
    if (this.isPoster) this.showPoster();
    else this.show(this.played);
  }

  /** Seeks to the end of `read`, highlights its messages, and notifies `onSelect`. */
  select(read) {
    this.selected = read;
    this.seek(read.ended);

    const { case: label, trial, namespace, key, locations } = this.replay.recording;
    const { name: location } = locations[read.location];
    this.onSelect?.({ case: label, trial, namespace, key, location, begun_ns: read.begun_ns });
  }

  /** Describes the hovered or focused pin in the caption. A null `name` restores the caption. */
  point(name) {
    const pin = this.map.pins.find((pin) => pin.name === name);
    this.present.pointed = pin ? this.map.describe(pin) : null;
    this.redraw();
  }

  key(event) {
    if (event.ctrlKey || event.metaKey || event.altKey || event.target.matches("select")) return;

    const isOnSlider = event.target === this.range;
    // Buttons and pins have their own Space key handling.
    const isSpaceFree = !event.target.closest("button, .pin");

    if (event.key === "n") this.stepToStale(1);
    else if (event.key === "p") this.stepToStale(-1);
    else if (event.key === " " && isSpaceFree) this.player.toggle();
    else if (event.key === "ArrowRight" && isOnSlider) this.step(1);
    else if (event.key === "ArrowLeft" && isOnSlider) this.step(-1);
    else return;

    event.preventDefault();
  }
}

/**
 * Mounts a player for `recording` in `element`.
 *
 * Selecting a stale read calls `options.onSelect` with its `case`, `trial`, `namespace`, `key`,
 * `location`, and `begun_ns`. Reaching a different stale read then calls `onSelect(null)`. The
 * `heading`, `subtitle`, and `narration` (`{ at, text }[]`) options override the generated text.
 */
export function createWorld(element, recording, options) {
  return new LiveWorld(element, recording, options);
}
