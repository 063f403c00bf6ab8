// Loads the compressed files that embedded.rs inlines in the page.

/** Decompresses every embedded file and returns a map from filename to bytes. */
export async function unpackAll() {
  const files = new Map();
  for (const element of document.querySelectorAll("script[data-file]")) {
    const compressed = Uint8Array.from(atob(element.textContent), (byte) => byte.charCodeAt(0));
    const stream = new Blob([compressed]).stream().pipeThrough(new DecompressionStream("deflate"));
    files.set(
      element.getAttribute("data-file"),
      new Uint8Array(await new Response(stream).arrayBuffer()),
    );
  }
  return files;
}
