// The playback as a video file, for slides and messages.

const VIDEO_WIDTH = 1280;
/** The height below the map, for the question and the caption. */
const VIDEO_TEXT = 130;
const VIDEO_MARGIN = 30;

/** Whether this browser can record videos. */
function canRecord() {
  return typeof MediaRecorder !== "undefined" && MediaRecorder.isTypeSupported("video/webm");
}

/** The map as an image. Its styles are copied, because an image does not see those of the page. */
async function imageOf(svg) {
  const copy = svg.cloneNode(true);
  copy.setAttribute("xmlns", SVG);
  copy.dataset.theme = isDark(svg) ? "dark" : "light";

  const rules = [...document.styleSheets]
    .flatMap((sheet) => [...sheet.cssRules])
    .map((rule) => rule.cssText);
  const inner = s("g", { class: "world" }, ...copy.childNodes);
  copy.replaceChildren(s("style", {}, rules.join("\n")), inner);

  const text = new XMLSerializer().serializeToString(copy);
  const image = new Image();
  image.src = `data:image/svg+xml;charset=utf-8,${encodeURIComponent(text)}`;
  await image.decode();
  return image;
}

/** Whether an element is shown in dark colours. */
function isDark(element) {
  const textColour = getComputedStyle(element).color;
  const [red, green, blue] = textColour.match(/[\d.]+/g).map(Number);
  return red + green + blue > 380;
}

/** Breaks a text into lines of at most `width`. */
function linesOf(context, text, width) {
  const lines = [""];
  for (const word of text.split(" ")) {
    const longer = `${lines.at(-1)} ${word}`.trim();
    if (context.measureText(longer).width <= width) lines[lines.length - 1] = longer;
    else lines.push(word);
  }
  return lines;
}

/** Draws the question, the clock and two lines of the caption below the map. */
function drawVideoText(context, world) {
  const { width, height } = context.canvas;
  const { color, fontFamily } = getComputedStyle(world.element);
  const baseline = height - VIDEO_TEXT + 34;

  context.fillStyle = color;
  context.font = `650 30px ${fontFamily}`;
  context.fillText(world.question(), VIDEO_MARGIN, baseline);

  context.font = `21px ${fontFamily}`;
  context.textAlign = "right";
  context.fillText(world.present.clock.textContent, width - VIDEO_MARGIN, baseline);

  context.textAlign = "left";
  const lines = linesOf(context, world.present.text.textContent, width - 2 * VIDEO_MARGIN);
  for (const [index, line] of lines.slice(0, 2).entries()) {
    context.fillText(line, VIDEO_MARGIN, height - 56 + index * 29);
  }
}

/** The canvas that the recorder films. */
class VideoFrame {
  constructor(world) {
    this.world = world;
    this.scale = VIDEO_WIDTH / world.map.width;
    this.paper = getComputedStyle(world.map.host).backgroundColor;

    // Encoders need an even height.
    const height = 2 * Math.round((world.map.height * this.scale + VIDEO_TEXT) / 2);
    this.canvas = h("canvas", { width: VIDEO_WIDTH, height });
    this.context = this.canvas.getContext("2d");
  }

  async draw() {
    const { world, canvas, context } = this;
    const image = await imageOf(world.map.svg);

    context.fillStyle = this.paper;
    context.fillRect(0, 0, canvas.width, canvas.height);
    context.drawImage(image, 0, 0, canvas.width, world.map.height * this.scale);
    drawVideoText(context, world);
  }
}

/**
 * Plays a world from start to end and returns the video. Calls `onProgress` with the finished
 * share.
 */
async function recordVideo(world, onProgress) {
  const frame = new VideoFrame(world);
  const recorder = new MediaRecorder(frame.canvas.captureStream(30), {
    mimeType: "video/webm",
    videoBitsPerSecond: 4e6,
  });

  const parts = [];
  recorder.addEventListener("dataavailable", ({ data }) => parts.push(data));
  const finished = new Promise((resolve) => {
    recorder.addEventListener("stop", resolve);
  });

  world.isRecording = true;
  world.show(0);
  await frame.draw();
  recorder.start();

  const start = performance.now();
  while (world.played < world.tempo.end && world.element.isConnected) {
    world.show((performance.now() - start) / 1000);
    await frame.draw();
    // The recorder takes a picture only while scripts pause.
    await new Promise(requestAnimationFrame);
    onProgress(world.played / world.tempo.end);
  }

  world.isRecording = false;
  recorder.stop();
  await finished;
  return new Blob(parts, { type: "video/webm" });
}
