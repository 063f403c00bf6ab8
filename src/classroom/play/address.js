// The scenario in the address of the page, so that a link shows the same results.
//
// `#quickstart` is a scenario of the page, and `#my-scenario~DATA` another one, compressed. `&present=3` may follow.

// The command's limit. A short link could otherwise unpack to gigabytes.
const SCENARIO_BYTES = 4 << 20;

async function through(bytes, stream) {
  let size = 0;
  const limit = new TransformStream({
    transform(chunk, controller) {
      size += chunk.length;
      if (size > SCENARIO_BYTES) throw new RangeError("the scenario exceeds 4 MiB");
      controller.enqueue(chunk);
    },
  });
  const output = new Blob([bytes]).stream().pipeThrough(stream).pipeThrough(limit);
  return new Uint8Array(await new Response(output).arrayBuffer());
}

/** The part of the address after `#`. */
async function addressOf({ name, text }, library) {
  if (library.get(name)?.text === text) return `#${encodeURIComponent(name)}`;
  const packed = await through(
    new TextEncoder().encode(text),
    new CompressionStream("deflate-raw"),
  );
  const base64 = btoa(Array.from(packed, (byte) => String.fromCharCode(byte)).join(""));
  const data = base64.replaceAll("+", "-").replaceAll("/", "_").replace(/=+$/, "");
  return `#${encodeURIComponent(name)}~${data}`;
}

/** The scenario of an address; null if it has none, or is damaged. */
async function scenarioAt(address, library) {
  try {
    const [scenario] = address.slice(1).split("&");
    const [name, data] = scenario.split("~");
    if (data === undefined) return library.get(decodeURIComponent(name)) ?? null;
    const bytes = Uint8Array.from(atob(data.replaceAll("-", "+").replaceAll("_", "/")), (c) =>
      c.charCodeAt(0),
    );
    const text = new TextDecoder().decode(
      await through(bytes, new DecompressionStream("deflate-raw")),
    );
    return { name: decodeURIComponent(name), text };
  } catch {
    return null;
  }
}
