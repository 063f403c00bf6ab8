// Encodes the scenario in the URL hash so that a shared link reproduces the results.
//
// A library scenario needs only its name (`#quickstart`). Any other scenario includes its
// compressed text (`#my-scenario~DATA`). Either form can end with a presentation step
// (`&present=3`).

import { byId } from "../common/dom.js";

/** Guards against decompression bombs: a short link could expand enough to hang the editor. */
const MAX_SCENARIO_BYTES = 64 << 10;

/** The placeholder address for a scenario that doesn't fit in a link. */
export const OVERSIZED_ADDRESS = "#too-long-for-a-link";

/** Compresses or decompresses `bytes` with `stream`. Throws if the output exceeds the limit. */
async function pipeWithLimit(bytes, stream) {
  let size = 0;
  const limit = new TransformStream({
    transform(chunk, controller) {
      size += chunk.length;
      if (size > MAX_SCENARIO_BYTES) throw new RangeError("the scenario exceeds 64 KiB");
      controller.enqueue(chunk);
    },
  });

  const output = new Blob([bytes]).stream().pipeThrough(stream).pipeThrough(limit);
  return new Uint8Array(await new Response(output).arrayBuffer());
}

/** Encodes `bytes` as unpadded base64url (RFC 4648, section 5). */
function toBase64Url(bytes) {
  const base64 = btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(""));
  return base64.replaceAll("+", "-").replaceAll("/", "_").replaceAll("=", "");
}

function fromBase64Url(text) {
  const characters = atob(text.replaceAll("-", "+").replaceAll("_", "/"));
  return Uint8Array.from(characters, (character) => character.charCodeAt(0));
}

/** Encodes a scenario as a URL hash, including the leading `#`. */
export async function scenarioToHash({ name, text }, library) {
  // `~` is our delimiter, and `encodeURIComponent` doesn't escape it.
  const prefix = `#${encodeURIComponent(name).replaceAll("~", "%7E")}`;
  if (library.get(name)?.text === text) return prefix;

  const bytes = new TextEncoder().encode(text);
  if (bytes.length > MAX_SCENARIO_BYTES) return OVERSIZED_ADDRESS;

  const compressed = await pipeWithLimit(bytes, new CompressionStream("deflate-raw"));
  return `${prefix}~${toBase64Url(compressed)}`;
}

/** Decodes the scenario in a URL hash. Returns null if it's missing or malformed. */
export async function scenarioFromHash(hash, library) {
  const [scenario] = hash.slice(1).split("&");
  const [encodedName, data] = scenario.split("~");

  try {
    const name = decodeURIComponent(encodedName);
    if (data === undefined) return library.get(name) ?? null;

    const bytes = await pipeWithLimit(fromBase64Url(data), new DecompressionStream("deflate-raw"));
    return { name, text: new TextDecoder().decode(bytes) };
  } catch {
    return null;
  }
}

/** Reports a hash that `scenarioFromHash` rejected, unless it's empty or an in-page anchor. */
export function reportBadLink(hash) {
  const [name] = hash.slice(1).split("&");
  if (!name || document.getElementById(name)) return;

  byId("bad-link").textContent =
    "This link is damaged or incomplete, so the scenario below isn't the one that was shared.";
}
