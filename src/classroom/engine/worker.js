// Runs the engine in a thread of its own. Receives the compiled engine and the files of the page first, then requests.

let engine = null;
let inputs = {};

/** Answers a request with text in JSON. */
function answer(request) {
  const { memory, input, answer, output } = engine.exports;
  const bytes = new TextEncoder().encode(JSON.stringify({ ...request, inputs }));
  const place = input(bytes.length);
  new Uint8Array(memory.buffer, place, bytes.length).set(bytes);
  const length = answer();
  return new TextDecoder().decode(new Uint8Array(memory.buffer, output(), length));
}

onmessage = ({ data }) => {
  try {
    if (data.module) {
      engine = new WebAssembly.Instance(data.module, {});
      inputs = data.inputs;
    } else {
      postMessage(answer(data));
    }
  } catch (error) {
    postMessage(JSON.stringify({ failure: `bug in edgelag: ${error.message}`, fatal: true }));
  }
};
