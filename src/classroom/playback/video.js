// The playback as a video file, for slides and messages.

const VIDEO_WIDTH = 1280;
/** The height below the map, for the question and the caption. */
const VIDEO_TEXT = 130;

/** Whether this browser can record videos. */
const canRecord = () =>
  typeof MediaRecorder !== "undefined" && MediaRecorder.isTypeSupported("video/webm");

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
  const image = new Image();
  image.src = `data:image/svg+xml;charset=utf-8,${encodeURIComponent(new XMLSerializer().serializeToString(copy))}`;
  await image.decode();
  return image;
}

/** Whether an element is shown in dark colours. */
function isDark(element) {
  const [red, green, blue] = getComputedStyle(element)
    .color.match(/[\d.]+/g)
    .map(Number);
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

/** Plays a world from start to end and returns the video. Calls `onProgress` with the finished share. */
async function recordVideo(world, onProgress) {
  const { svg } = world.map;
  const scale = VIDEO_WIDTH / world.map.width;
  const canvas = h("canvas", {
    width: VIDEO_WIDTH,
    height: 2 * Math.round((world.map.height * scale + VIDEO_TEXT) / 2),
  });
  const context = canvas.getContext("2d");
  const recorder = new MediaRecorder(canvas.captureStream(30), {
    mimeType: "video/webm",
    videoBitsPerSecond: 4e6,
  });
  const parts = [];
  recorder.addEventListener("dataavailable", ({ data }) => parts.push(data));
  const finished = new Promise((resolve) => {
    recorder.addEventListener("stop", resolve);
  });
  const style = getComputedStyle(world.element);
  const paper = getComputedStyle(world.map.host).backgroundColor;
  const draw = async () => {
    const image = await imageOf(svg);
    context.fillStyle = paper;
    context.fillRect(0, 0, canvas.width, canvas.height);
    context.drawImage(image, 0, 0, canvas.width, world.map.height * scale);
    context.fillStyle = style.color;
    context.font = `650 30px ${style.fontFamily}`;
    context.fillText(world.question(), 30, canvas.height - VIDEO_TEXT + 34);
    context.font = `21px ${style.fontFamily}`;
    context.textAlign = "right";
    context.fillText(
      world.present.clock.textContent,
      canvas.width - 30,
      canvas.height - VIDEO_TEXT + 34,
    );
    context.textAlign = "left";
    const lines = linesOf(context, world.present.text.textContent, canvas.width - 60);
    lines
      .slice(0, 2)
      .forEach((line, index) => context.fillText(line, 30, canvas.height - 56 + index * 29));
  };
  world.isRecording = true;
  world.show(0);
  await draw();
  recorder.start();
  const start = performance.now();
  while (world.played < world.tempo.end && world.element.isConnected) {
    world.show((performance.now() - start) / 1000);
    await draw();
    // The recorder takes a picture only while scripts pause.
    await new Promise(requestAnimationFrame);
    onProgress(world.played / world.tempo.end);
  }
  world.isRecording = false;
  recorder.stop();
  await finished;
  return new Blob(parts, { type: "video/webm" });
}
