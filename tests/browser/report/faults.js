/**
 * Lints a report page and returns its layout and consistency problems. This function must be
 * self-contained, because Playwright serializes it to run in the browser.
 */
export function lintReport(screenWidth) {
  const problems = new Set();
  const queryAll = (selector, parent = document) => [...parent.querySelectorAll(selector)];
  const plainText = (node) =>
    node.textContent.replaceAll("\u00a0", " ").replaceAll("\u00ad", "").trim();
  const box = (node) => node.getBoundingClientRect();

  function checkFoldAndEscaping() {
    // Tables and timelines grow with the case count, so only the top 480 px must be above the fold.
    const { top, bottom } = box(document.querySelector(".overview > *"));
    if (screenWidth > 1000 && Math.min(bottom, top + 480) > 900)
      problems.add(`the answer starts at ${top} px, and misses the first screen`);
    if (document.querySelector("script, img, iframe, object, embed"))
      problems.add("a name became markup");
  }

  /** Checks that text is at least 12 px and doesn't overflow the viewport or its cell. */
  function checkText() {
    if (document.documentElement.scrollWidth > screenWidth)
      problems.add("the page scrolls sideways");

    const walker = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT);
    while (walker.nextNode()) {
      const node = walker.currentNode;
      const parent = node.parentElement;
      const range = document.createRange();
      range.selectNode(node);
      const { left, right, width } = box(range);
      if (!plainText(node) || width === 0) continue;

      const scale = parent instanceof SVGGraphicsElement ? parent.getScreenCTM().a : 1;
      const size = parseFloat(getComputedStyle(parent).fontSize) * scale;
      if (size < 11.995) problems.add(`"${plainText(node)}" has ${size.toFixed(1)} px`);

      const frame = parent.closest("td, th, li") ?? document.body;
      if (left < box(frame).left - 1 || right > box(frame).right + 1)
        problems.add(`"${plainText(node)}" has no room`);
    }
  }

  /** Approximates the glyph bounds by trimming 15% off the top and bottom of the text box. */
  function inkBounds(text) {
    const { left, right, top, bottom, height } = box(text);
    return { left, right, top: top + 0.15 * height, bottom: bottom - 0.15 * height };
  }

  function checkLabels(chart) {
    const frame = box(chart);
    const labels = queryAll("text", chart)
      .filter(plainText)
      .map((text) => ({ text: plainText(text), ...inkBounds(text) }));

    for (const [index, a] of labels.entries()) {
      const overflow = Math.max(
        frame.left - a.left,
        a.right - frame.right,
        frame.top - a.top,
        a.bottom - frame.bottom,
      );
      if (overflow > 2)
        problems.add(`the label "${a.text}" leaves its chart by ${overflow.toFixed(0)} px`);

      for (const b of labels.slice(0, index)) {
        const overlapX = Math.min(a.right, b.right) - Math.max(a.left, b.left);
        const overlapY = Math.min(a.bottom, b.bottom) - Math.max(a.top, b.top);
        if (overlapX > 1 && overlapY > 1)
          problems.add(`the labels "${a.text}" and "${b.text}" overlap`);
      }
    }
  }

  /** Returns each metric table cell's text, along with its row and column headings. */
  function tableValues() {
    const values = [];
    for (const table of queryAll("#table table, #all-metrics table")) {
      // Grid tables name their metric in the corner cell.
      const corner = plainText(table.querySelector(".headings td"));
      const headings = queryAll(".headings th", table).map(plainText);
      for (const row of queryAll("tbody tr", table)) {
        const group = row.parentElement.querySelector(".title");
        for (const [column, cell] of queryAll("td", row).entries()) {
          // A derived row's name means nothing without the row above it.
          const isDerived = row.querySelector(".derived");
          const name = [group, row.querySelector("bdi"), isDerived && row.previousElementSibling]
            .filter(Boolean)
            .map(plainText)
            .join(" ");
          const heading = `${corner} ${name} / ${headings[column]}`.toLowerCase();
          values.push({
            heading,
            text: plainText(cell.querySelector("span")),
          });
        }
      }
    }
    return values;
  }

  const QUANTITY = String.raw`<?\d[\d,.]*(?:%| ms| s| min| h)(?![a-z])`;

  /** Patterns that capture a metric's value in prose and charts, keyed by table label suffix. */
  const PHRASES = {
    "stale reads": [`(${QUANTITY}) of reads are stale`, `stale reads (${QUANTITY})`],
    "max staleness": [`for up to (${QUANTITY})`, `max staleness (?:is )?(${QUANTITY})`],
    "read errors": [`(${QUANTITY}) of reads fail`, `read errors (${QUANTITY})`],
    "write errors": [`(${QUANTITY}) of writes fail`, `write errors (${QUANTITY})`],
    "hit ratio": [`[Hh]it ratio (?:is )?(${QUANTITY})`],
    p50: [`p50:? (?:is )?(${QUANTITY})`],
    p99: [`p99:? (?:is )?(${QUANTITY})`],
  };

  /** Checks that both tables agree, and that values quoted in prose or charts appear in a table. */
  function checkValues() {
    const values = tableValues();
    const extractQuantity = (text) => text.match(/<?\d[\d,.]*(%| [a-z]+)?/)?.[0] ?? text;

    const seen = new Map();
    // One table can leave a cell blank that the other one fills.
    for (const { heading, text } of values.filter((value) => value.text !== "")) {
      if (seen.has(heading) && seen.get(heading) !== extractQuantity(text))
        problems.add(`${heading} is ${seen.get(heading)} and ${text}`);
      seen.set(heading, extractQuantity(text));
    }

    const tiles = queryAll(".tiles li").map((tile) =>
      [...tile.children].map(plainText).join(" ").toLowerCase(),
    );
    // Tables show the overall hit ratio, so check a tier's ratio only when it is the only tier.
    const prose = [
      ...queryAll(
        ".lead, .request-path:only-of-type .stop:nth-child(3):nth-last-child(3) small",
      ).map(plainText),
      ...tiles,
    ];

    // Chart values may be missing from the tables if there is a fault or no all-metrics table.
    const hasIncidents = /log scale, during /.test(document.body.textContent);
    if (document.querySelector("#all-metrics") && !hasIncidents)
      prose.push(...queryAll(".chart text").map(plainText));

    for (const [metric, phrases] of Object.entries(PHRASES)) {
      const knownValues = values
        .filter(({ heading }) => heading.includes(metric))
        .map(({ text }) => (/^(never|0)( |$)/.test(text) ? "0%" : extractQuantity(text)));
      for (const text of prose) {
        for (const [, value] of phrases.flatMap((phrase) => [
          ...text.matchAll(new RegExp(phrase, "g")),
        ])) {
          if (!knownValues.includes(value))
            problems.add(`no table has ${metric} ${value}, as in "${text}"`);
        }
      }
    }
  }

  checkFoldAndEscaping();
  for (const details of queryAll("details")) details.open = true;
  checkText();
  queryAll(".chart").forEach(checkLabels);
  checkValues();
  return [...problems];
}
