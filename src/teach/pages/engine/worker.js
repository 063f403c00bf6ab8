// Runs the engine off the main thread. The first message carries the WebAssembly module and the
// page's input files. Every later message is a request. The worker posts `null` for each percent of
// progress, and then the response.

let engine = null;
let inputs = {};

/** Runs a request and returns a JSON string. The exports are defined in tools/wasm/src/lib.rs. */
function handleRequest(request) {
  const { exports } = engine;

  // Any call may grow the memory and detach its buffer, so create each view after the call.
  const bytes = new TextEncoder().encode(JSON.stringify({ ...request, inputs }));
  const requestStart = exports.input(bytes.length);
  new Uint8Array(exports.memory.buffer, requestStart, bytes.length).set(bytes);

  const length = exports.answer();
  const responseStart = exports.output();
  return new TextDecoder().decode(new Uint8Array(exports.memory.buffer, responseStart, length));
}

onmessage = ({ data }) => {
  try {
    if (data.module) {
      engine = new WebAssembly.Instance(data.module, {
        page: { percent: () => postMessage(null) },
      });
      inputs = data.inputs;
    } else {
      postMessage(handleRequest(data));
    }
  } catch (error) {
    postMessage(JSON.stringify({ failure: `bug in edgelag: ${error.message}`, fatal: true }));
  }
};
