// Unpacks the embedded tables, parses them (RFC 4180) and looks up rows.

/** The bytes of all embedded files, by name. */
async function unpackAll() {
  const packed = [...document.querySelectorAll("script[data-file]")];
  const unpacked = await Promise.all(
    packed.map(async (element) => {
      const bytes = Uint8Array.from(atob(element.textContent), (c) => c.charCodeAt(0));
      const stream = new Blob([bytes]).stream().pipeThrough(new DecompressionStream("deflate"));
      return [element.dataset.file, new Uint8Array(await new Response(stream).arrayBuffer())];
    }),
  );
  return new Map(unpacked);
}

/** Parses CSV into rows of cells. */
function parseCsv(text) {
  const rows = [];
  let row = [];
  let at = 0;
  while (at < text.length) {
    let cell;
    if (text[at] === '"') {
      let end = at + 1;
      while (text[end] !== '"' || text[end + 1] === '"') end += text[end] === '"' ? 2 : 1;
      cell = text.slice(at + 1, end).replaceAll('""', '"');
      at = end + 1;
    } else {
      let end = at;
      while (end < text.length && text[end] !== "," && text[end] !== "\n" && text[end] !== "\r")
        end += 1;
      cell = text.slice(at, end);
      at = end;
    }
    row.push(cell);
    if (text[at] === ",") {
      at += 1;
    } else {
      if (text[at] === "\r") at += 1;
      at += 1;
      rows.push(row);
      row = [];
    }
  }
  return rows;
}

/** A cell as a number; null if it is empty or infinite (beyond the horizon). */
function num(cell) {
  return cell === undefined || cell === "" || cell.endsWith("inf") ? null : Number(cell);
}

const EVERYWHERE = "*";
