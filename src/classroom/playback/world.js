// A recording as a moving picture: `createWorld(element, recording, { onSelect })`.

class LiveWorld {
  constructor(host, recording, onSelect) {
    this.onSelect = onSelect;
    this.replay = new Replay(recording);
    this.moments = momentsOf(this.replay);
    this.selected = null;
    this.isRecording = false;
    this.played = 0;
    this.setTempo("");
    const actions = { choose: (read) => this.select(read), seek: (t) => this.seek(t) };
    this.present = new Present(this.replay, this.moments, actions);
    const [mapHost, stripHost] = [
      h("div", { class: "map-host" }),
      h("div", { class: "strip-host" }),
    ];
    this.element = this.build(mapHost, stripHost);
    host.replaceChildren(this.element);
    const point = (name) => this.point(name);
    this.map = new LiveMap(mapHost, this.replay, { choose: point, look: point });
    this.flights = new Flights(this.map, this.replay, this.moments, {
      still: matchMedia("(prefers-reduced-motion: reduce)").matches,
      choose: actions.choose,
    });
    const align = (share) => {
      this.range.style.marginInlineStart = `calc(${(share * 100).toFixed(2)}% - 8px)`;
    };
    this.strip = new Strip(stripHost, this.replay, { ...actions, align });
    this.map.onDrawn = () => {
      this.flights.reset();
      this.redraw();
    };
    this.showPoster();
  }

  /** Before the first playback, the featured read is shown, so that a glance explains the picture. */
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
      h("h3", {}, this.question()),
      h("p", { class: "sub" }, this.summary()),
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
    const read = this.replay.featured;
    if (!read) return this.withoutStaleReads();
    if (read.overwritten)
      return `Why is version ${read.overwritten.version} lost, although no read is stale?`;
    if (read.earlier)
      return `Why does ${this.replay.city(read.location)} read ${versionName(read.version)} after version ${read.earlier.version}?`;
    return `Why does ${this.replay.city(read.location)} still read ${versionName(read.version, read.is_absent)}?`;
  }

  withoutStaleReads() {
    const duration = ({ begun, committed }) => committed - begun;
    const writes = this.replay.operations.filter((operation) => operation.committed !== null);
    const slowest = writes.sort((a, b) => duration(b) - duration(a))[0];
    if (!slowest) return "No read is stale";
    return `Version ${slowest.version} takes ${seconds(duration(slowest))} to commit, and no read is stale`;
  }

  summary() {
    const { recording, stale, operations, from, until } = this.replay;
    const reads = operations.filter(
      (operation) => operation.kind === "read" && operation.version !== null,
    );
    const where = [recording.case, recording.namespace].filter(Boolean).join(" · ");
    const part = `Key ${recording.key} of ${where}, ${seconds(until - from)} of trial ${recording.trial}`;
    const cut = recording.is_cut ? " The recording ends early, because too much happens." : "";
    return `${part}: ${stale.length} of ${counted(reads.length, "read")} stale.${cut}`;
  }

  controls() {
    const button = (look, text, label, onclick) =>
      h(
        "button",
        { type: "button", class: look, onclick, "aria-label": label, title: label },
        text,
      );
    const play = button("play", "▶ Play", "Play", () => this.player.toggle());
    this.player = new Player(this.playback(), play);
    const steady = STEADY_SPEEDS.map(([value, name]) =>
      h("option", { value }, `${name} per second`),
    );
    const tempo = h(
      "select",
      { class: "tempo", onchange: () => this.changeTempo(tempo.value) },
      h("option", { value: "" }, "adaptive"),
      steady,
    );
    return h(
      "div",
      { class: "controls", role: "group", "aria-label": "Playback" },
      button("back", "◀︎|", "Previous event", () => this.step(-1)),
      play,
      button("forward", "|▶︎", "Next event", () => this.step(1)),
      this.replay.stale.length > 0 &&
        button("next-stale", "Next stale read", "Next stale read (N)", () => this.stepToStale(1)),
      h(
        "label",
        { class: "speed", title: "Adaptive: slow while messages travel, fast in quiet periods" },
        "Speed ",
        tempo,
      ),
      canRecord() && this.videoButton(),
    );
  }

  videoButton() {
    const name = "Save as video";
    const button = h("button", { type: "button", class: "video", onclick: () => save() }, name);
    const save = async () => {
      this.player.pause();
      button.disabled = true;
      const video = await recordVideo(this, (share) => {
        button.textContent = `Recording: ${Math.round(share * 100)} %`;
      });
      const url = URL.createObjectURL(video);
      h("a", { href: url, download: `key-${this.replay.recording.key}.webm` }).click();
      setTimeout(() => URL.revokeObjectURL(url), 1000);
      button.disabled = false;
      button.textContent = name;
    };
    return button;
  }

  /** The playback as the player sees it: its time counts seconds of playback. */
  playback() {
    const world = this;
    return {
      get time() {
        return world.played;
      },
      speed: { value: 1 },
      show: (played) => world.show(played),
      atEnd: () => world.isPoster || world.played >= world.tempo.end || !world.element.isConnected,
      turn: () => world.tempo.played(world.nextEvent(world.moments, 1) ?? world.replay.until),
    };
  }

  slider() {
    const { from, until } = this.replay;
    this.range = h("input", {
      type: "range",
      class: "when",
      min: 0,
      max: 1000,
      "aria-label": "Time",
      oninput: () => this.seek(from + (Number(this.range.value) / 1000) * (until - from)),
    });
    return this.range;
  }

  legend() {
    const sample = (kind, look, text) => {
      const shape = s("path", { class: "body", d: STORE_SHAPES[kind](7) });
      const icon = s("g", { class: `store ${look}` }, shape);
      return h("li", {}, s("svg", { viewBox: "-10 -10 20 20", width: 18, height: 18 }, icon), text);
    };
    const kinds = ["replica", "upper", "edge", "local"];
    const used = kinds.filter((kind) => this.replay.groups.some((group) => group.kind === kind));
    return h("ul", { class: "steps", "aria-label": "Legend" }, [
      ...used.map((kind) => sample(kind, "", STORE_NAMES[kind])),
      sample(used.at(-1) ?? "edge", "current", "newest version"),
      sample(used.at(-1) ?? "edge", "outdated", "old version"),
    ]);
  }

  /** The simulated time. */
  get time() {
    return this.tempo.time(this.played);
  }

  /** Shows the world after some seconds of playback. */
  show(played) {
    this.isPoster = false;
    this.played = Math.min(Math.max(played, 0), this.tempo.end);
    const { time, replay } = this;
    this.map.showStores(time);
    this.flights.show(time, this.selected?.request);
    this.flights.showNotes(this.played);
    this.strip.show(time);
    this.present.show(time, this.played, this.isRecording || this.player.stop !== null);
    const { moment } = this.present;
    if (this.selected && moment?.look === "stale" && moment.at !== this.selected.ended) {
      this.selected = null;
      this.onSelect?.(null);
    }
    this.range.value = String(
      Math.round(((time - replay.from) / (replay.until - replay.from)) * 1000),
    );
    this.range.setAttribute("aria-valuetext", `${time.toFixed(3)} s`);
  }

  /** The time of the next or previous event; undefined if there is none. */
  nextEvent(moments, direction) {
    const now = this.time;
    if (direction > 0) return moments.find(({ at }) => at > now + 1e-9)?.at;
    return moments.findLast(({ at }) => at < now - 1e-9)?.at;
  }

  step(direction) {
    const { from, until } = this.replay;
    this.seek(this.nextEvent(this.moments, direction) ?? (direction > 0 ? until : from));
  }

  /** After the last stale read follows the first one. If a read is selected, the selection moves. */
  stepToStale(direction) {
    const stale = this.moments.filter((moment) => moment.look === "stale");
    const t = this.nextEvent(stale, direction) ?? (direction > 0 ? stale[0] : stale.at(-1))?.at;
    if (t === undefined) return;
    if (this.selected) this.select(stale.findLast(({ at }) => at === t).operation);
    else this.seek(t);
  }

  /** Stops the playback at a simulated time. */
  seek(t) {
    this.player.pause();
    this.show(this.tempo.played(t));
    this.present.announce(this.time);
  }

  /** Uses a steady speed, in simulated seconds per second, or the default if it is empty. */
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

  /** Draws the same instant again. Playback still starts at the beginning if it has not yet run. */
  redraw() {
    if (this.isPoster) this.showPoster();
    else this.show(this.played);
  }

  /** Selects a read: shows its end, highlights its messages, and reports it. */
  select(read) {
    this.selected = read;
    this.seek(read.ended);
    const { case: label, trial, namespace, key, locations } = this.replay.recording;
    const { name: location } = locations[read.location];
    this.onSelect?.({ case: label, trial, namespace, key, location, begun_ns: read.begun_ns });
  }

  /** The pointer or the focus is on a place; null if it has left. */
  point(name) {
    const place = this.map.places.find((place) => place.name === name);
    this.present.pointed = place ? this.map.describe(place) : null;
    this.redraw();
  }

  key(event) {
    if (event.ctrlKey || event.metaKey || event.altKey || event.target.matches("select")) return;
    const isSlider = event.target === this.range;
    const isFree = isSlider || !event.target.closest("button, .place");
    const actions = {
      n: () => this.stepToStale(1),
      p: () => this.stepToStale(-1),
      " ": isFree && (() => this.player.toggle()),
      ArrowRight: isSlider && (() => this.step(1)),
      ArrowLeft: isSlider && (() => this.step(-1)),
    };
    if (!actions[event.key]) return;
    event.preventDefault();
    actions[event.key]();
  }
}

/**
 * Shows a recording in an element. `onSelect(read)` is called when a stale read is selected, with what identifies it:
 * `case`, `trial`, `namespace`, `key`, `location` and `begun_ns`; and with null when another stale read is shown.
 */
function createWorld(element, recording, { onSelect } = {}) {
  return new LiveWorld(element, recording, onSelect);
}
