// The scenario in the address of the page, so that a link shows the same results.
//
// `#quickstart` is a scenario of the library, and `#my-scenario~DATA` another one, compressed.
// `&present=3` may follow.

import { byId } from "../common/dom.js";

/** A short link could otherwise unpack to more than the editor can lay out. */
const SCENARIO_BYTES = 64 << 10;

/** Passes bytes through a stream that packs or unpacks them. */
async function transformed(bytes, stream) {
  let size = 0;
  const limit = new TransformStream({
    transform(chunk, controller) {
      size += chunk.length;
      if (size > SCENARIO_BYTES) throw new RangeError("the scenario exceeds 64 KiB");
      controller.enqueue(chunk);
    },
  });

  const output = new Blob([bytes]).stream().pipeThrough(stream).pipeThrough(limit);
  return new Uint8Array(await new Response(output).arrayBuffer());
}

/** The variant of Base64 for addresses (RFC 4648, section 5), without padding. */
function toBase64Url(bytes) {
  const base64 = btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(""));
  return base64.replaceAll("+", "-").replaceAll("/", "_").replaceAll("=", "");
}

function fromBase64Url(text) {
  const characters = atob(text.replaceAll("-", "+").replaceAll("_", "/"));
  return Uint8Array.from(characters, (character) => character.charCodeAt(0));
}

/** The part of the address from `#` on. */
export async function addressOf({ name, text }, library) {
  // `encodeURIComponent` leaves the character that ends the name.
  const start = `#${encodeURIComponent(name).replaceAll("~", "%7E")}`;
  if (library.get(name)?.text === text) return start;

  const bytes = new TextEncoder().encode(text);
  if (bytes.length > SCENARIO_BYTES) return "#too-long-for-a-link";

  const packed = await transformed(bytes, new CompressionStream("deflate-raw"));
  return `${start}~${toBase64Url(packed)}`;
}

/** The scenario of an address; null if it has none, or is damaged. */
export async function scenarioAt(address, library) {
  const [scenario] = address.slice(1).split("&");
  const [encodedName, data] = scenario.split("~");

  try {
    const name = decodeURIComponent(encodedName);
    if (data === undefined) return library.get(name) ?? null;

    const bytes = await transformed(fromBase64Url(data), new DecompressionStream("deflate-raw"));
    return { name, text: new TextDecoder().decode(bytes) };
  } catch {
    return null;
  }
}

/** Reports an address that `scenarioAt` rejected, unless it's empty or an anchor in the page. */
export function reportBadLink(address) {
  const [name] = address.slice(1).split("&");
  if (!name || document.getElementById(name)) return;

  byId("bad-link").textContent =
    "This link is damaged or incomplete, so the scenario below isn't the one that was shared.";
}
