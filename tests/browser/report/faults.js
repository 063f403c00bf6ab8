/**
 * Returns what is wrong with a report page. Playwright sends this function to the browser, so it
 * can't use anything outside its own body.
 */
export function findFaults(screenWidth) {
  const faults = new Set();
  const all = (selector, parent = document) => [...parent.querySelectorAll(selector)];
  const words = (node) =>
    node.textContent.replaceAll("\u00a0", " ").replaceAll("\u00ad", "").trim();
  const box = (node) => node.getBoundingClientRect();

  function checkStart() {
    // A table or a timeline grows with its cases, so only its start has to fit.
    const { top, bottom } = box(document.querySelector(".answer"));
    if (screenWidth > 1000 && Math.min(bottom, top + 480) > 900)
      faults.add(`the answer starts at ${top} px, and misses the first screen`);
    if (document.querySelector("script, img, iframe, object, embed"))
      faults.add("a name became markup");
  }

  /** All text is large enough, and stays within the screen and its cell. */
  function checkText() {
    if (document.documentElement.scrollWidth > screenWidth) faults.add("the page scrolls sideways");

    const walker = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT);
    while (walker.nextNode()) {
      const node = walker.currentNode;
      const parent = node.parentElement;
      const range = document.createRange();
      range.selectNode(node);
      const { left, right, width } = box(range);
      if (!words(node) || width === 0) continue;

      const scale = parent instanceof SVGGraphicsElement ? parent.getScreenCTM().a : 1;
      const size = parseFloat(getComputedStyle(parent).fontSize) * scale;
      if (size < 11.995) faults.add(`"${words(node)}" has ${size.toFixed(1)} px`);

      const frame = parent.closest("td, th, li") ?? document.body;
      if (left < box(frame).left - 1 || right > box(frame).right + 1)
        faults.add(`"${words(node)}" has no room`);
    }
  }

  /** The box of a text without the space above and below its letters. */
  function ink(text) {
    const { left, right, top, bottom, height } = box(text);
    return { left, right, top: top + 0.15 * height, bottom: bottom - 0.15 * height };
  }

  function checkLabels(chart) {
    const frame = box(chart);
    const labels = all("text", chart)
      .filter(words)
      .map((text) => ({ text: words(text), ...ink(text) }));

    for (const [position, a] of labels.entries()) {
      const beyond = Math.max(
        frame.left - a.left,
        a.right - frame.right,
        frame.top - a.top,
        a.bottom - frame.bottom,
      );
      if (beyond > 2)
        faults.add(`the label "${a.text}" leaves its chart by ${beyond.toFixed(0)} px`);

      for (const b of labels.slice(0, position)) {
        const across = Math.min(a.right, b.right) - Math.max(a.left, b.left);
        const down = Math.min(a.bottom, b.bottom) - Math.max(a.top, b.top);
        if (across > 1 && down > 1) faults.add(`the labels "${a.text}" and "${b.text}" overlap`);
      }
    }
  }

  /** Each value of each table, with the words of its row and its column. */
  function tableValues() {
    const values = [];
    for (const table of all("#table table, #all-metrics table")) {
      // A grid has its metric in the corner.
      const corner = words(table.querySelector(".headings td"));
      const headings = all(".headings th", table).map(words);
      for (const row of all("tbody tr", table)) {
        for (const [column, cell] of all("td", row).entries()) {
          const name = words(row.querySelector("bdi"));
          const heading = `${corner} ${name} / ${headings[column]}`.toLowerCase();
          values.push({
            heading,
            text: words(cell.querySelector("span")),
          });
        }
      }
    }
    return values;
  }

  const QUANTITY = String.raw`<?\d[\d,.]*(?:%| ms| s| min| h)(?![a-z])`;

  /** How sentences and charts name a metric with its value, by the end of its label in tables. */
  const PHRASES = {
    "stale reads": [`(${QUANTITY}) of reads are stale`, `stale reads (${QUANTITY})`],
    "max staleness": [`for up to (${QUANTITY})`, `max staleness (${QUANTITY})`],
    "read errors": [`[Rr]ead errors:? (${QUANTITY})`],
    "write errors": [`[Ww]rite errors:? (${QUANTITY})`],
    "hit ratio": [`[Hh]it ratio:? (${QUANTITY})`],
    p50: [`p50:? (${QUANTITY})`],
    p99: [`p99:? (${QUANTITY})`],
  };

  /** The two tables agree, and a metric in a sentence or a chart has a value that they have. */
  function checkValues() {
    const values = tableValues();
    const bare = (text) => text.match(/<?\d[\d,.]*(%| [a-z]+)?/)?.[0] ?? text;

    const seen = new Map();
    for (const { heading, text } of values) {
      if (seen.has(heading) && seen.get(heading) !== bare(text))
        faults.add(`${heading} is ${seen.get(heading)} and ${text}`);
      seen.set(heading, bare(text));
    }

    const tiles = all(".tiles li").map((it) => [...it.children].map(words).join(" ").toLowerCase());
    // Tables have the hit ratio of all tiers combined, which only a single tier repeats.
    const prose = [
      ...all(".lead, .request-path:only-of-type .stop:nth-child(3):nth-last-child(3) small").map(
        words,
      ),
      ...tiles,
    ];

    // Without all metrics, or with a fault, the tables may lack the values of a distribution.
    const hasIncidents = /log scale, during /.test(document.body.textContent);
    if (document.querySelector("#all-metrics") && !hasIncidents)
      prose.push(...all(".chart text").map(words));

    for (const [metric, phrases] of Object.entries(PHRASES)) {
      const known = values
        .filter(({ heading }) => heading.includes(metric))
        .map(({ text }) => (/^(never|none seen)/.test(text) ? "0%" : bare(text)));
      for (const text of prose) {
        // Without all metrics, the tables omit most cases, and the summary may name one of those.
        if (!document.querySelector("#all-metrics") && /; (up|down) to /.test(text)) continue;

        for (const [, value] of phrases.flatMap((phrase) => [
          ...text.matchAll(new RegExp(phrase, "g")),
        ])) {
          if (!known.includes(value))
            faults.add(`no table has ${metric} ${value}, as in "${text}"`);
        }
      }
    }
  }

  checkStart();
  for (const fold of all("details")) fold.open = true;
  checkText();
  all(".chart").forEach(checkLabels);
  checkValues();
  return [...faults];
}
