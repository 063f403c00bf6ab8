// The figures as a picture to send to others, in the size of link previews.

const PICTURE = { width: 1200, height: 630, margin: 56, curve: 520, tile: 160 };
const PAINTED = ["fill", "stroke", "stroke-width", "stroke-linejoin", "opacity", "overflow"];

/** A copy of an SVG element with the styles of the page as attributes. */
function withStyles(element) {
  const copy = element.cloneNode(true);
  const copies = [copy, ...copy.querySelectorAll("*")];
  [element, ...element.querySelectorAll("*")].forEach((original, at) => {
    const style = getComputedStyle(original);
    for (const name of PAINTED) copies[at].setAttribute(name, style.getPropertyValue(name));
  });
  return copy;
}

/** Breaks a text into at most `most` lines. */
function brokenInto(text, width, size, most) {
  const lines = [""];
  for (const word of text.split(/\s+/)) {
    const longer = `${lines.at(-1)} ${word}`.trim();
    if (textWidth(longer, size, true) <= width || lines.length === most)
      lines[lines.length - 1] = longer;
    else lines.push(word);
  }
  return lines.map((line) => fitted(line, width, size, true));
}

/** The title, the present settings, the first tiles, and the first curve if there is one. */
function picture({ title, settings }) {
  const { width, height, margin } = PICTURE;
  const inner = width - 2 * margin;
  const { backgroundColor: paper, color: ink } = getComputedStyle(document.body);
  const soft = getComputedStyle(byId("state")).color;
  const text = (content, x, y, size, fill, more = {}) =>
    s(
      "text",
      { x, y, fill, "font-size": size, "font-family": "system-ui, sans-serif", ...more },
      content,
    );
  const bold = { "font-weight": 650 };
  const lines = brokenInto(title, inner, 44, 2);
  const parts = lines.map((line, at) => text(line, margin, 96 + 52 * at, 44, ink, bold));
  const below = 96 + 52 * lines.length;
  parts.push(text(fitted(settings, inner, 22), margin, below - 8, 22, soft));

  const curve = document.querySelector("#curves:not([hidden]) .curve:not([hidden]) .chart");
  if (curve) {
    const left = width - margin - PICTURE.curve;
    const place = { x: left, y: below + 48, width: PICTURE.curve, height: height - below - 84 };
    parts.push(
      text(fitted(curve.ariaLabel, PICTURE.curve, 20, true), left, below + 40, 20, ink, bold),
    );
    parts.push(fill(withStyles(curve), { ...place, preserveAspectRatio: "xMinYMin" }, []));
  }

  const tiles = [...document.querySelectorAll(".tile")].slice(0, 4);
  const columns = curve ? 2 : tiles.length;
  const step = (curve ? inner - PICTURE.curve : inner) / columns;
  tiles.forEach((tile, at) => {
    const x = margin + (at % columns) * step;
    const y = below + 24 + Math.floor(at / columns) * PICTURE.tile;
    const content = (selector) => tile.querySelector(selector).textContent;
    const line = (selector, size, isBold) => fitted(content(selector), step - 24, size, isBold);
    parts.push(s("path", { d: `M${x} ${y}h${step - 24}`, stroke: ink, "stroke-width": 3 }));
    parts.push(text(line("h3", 20, true), x, y + 34, 20, ink, bold));
    parts.push(text(line(".value", 46, true), x, y + 88, 46, ink, bold));
    parts.push(text(line(".interval", 17), x, y + 118, 17, soft));
  });

  parts.push(
    text("edgelag playground: simulated, with 95 % intervals", margin, height - 36, 18, soft),
  );
  const size = { xmlns: SVG, width, height, viewBox: `0 0 ${width} ${height}` };
  return s("svg", size, s("rect", { width, height, fill: paper }), ...parts);
}

/** An SVG element as PNG. */
async function pngOf(svg) {
  const url = URL.createObjectURL(
    new Blob([new XMLSerializer().serializeToString(svg)], { type: "image/svg+xml" }),
  );
  const image = new Image();
  image.src = url;
  await image.decode();
  const canvas = h("canvas", { width: PICTURE.width, height: PICTURE.height });
  canvas.getContext("2d").drawImage(image, 0, 0);
  URL.revokeObjectURL(url);
  return new Promise((resolve) => {
    canvas.toBlob(resolve, "image/png");
  });
}
