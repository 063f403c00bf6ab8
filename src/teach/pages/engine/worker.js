// Runs the engine in a thread of its own. The first message has the compiled engine and the files
// of the page; all others are requests.

let engine = null;
let inputs = {};

/** Answers a request with text in JSON. tools/wasm/src/lib.rs has the functions of the engine. */
function answer(request) {
  const { exports } = engine;

  // A call can grow the memory, which replaces its buffer. So each view is made after its call.
  const bytes = new TextEncoder().encode(JSON.stringify({ ...request, inputs }));
  const requestStart = exports.input(bytes.length);
  new Uint8Array(exports.memory.buffer, requestStart, bytes.length).set(bytes);

  const length = exports.answer();
  const answerStart = exports.output();
  return new TextDecoder().decode(new Uint8Array(exports.memory.buffer, answerStart, length));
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
