// Unpacks the files that embedded.rs has put into the page.

/** The bytes of all embedded files, by name. */
export async function unpackAll() {
  const files = new Map();
  for (const element of document.querySelectorAll("script[data-file]")) {
    const packed = Uint8Array.from(atob(element.textContent), (byte) => byte.charCodeAt(0));
    const stream = new Blob([packed]).stream().pipeThrough(new DecompressionStream("deflate"));
    files.set(
      element.getAttribute("data-file"),
      new Uint8Array(await new Response(stream).arrayBuffer()),
    );
  }
  return files;
}
