// Gives pages one interface to the simulator, whether it runs on the server or as WebAssembly in a
// web worker.

/**
 * Prepares the argument for `createEngine`: the `inputs` that scenarios can reference, plus the
 * compiled WebAssembly `module` if the page is standalone.
 */
export async function engineParts(inputs) {
  const base64 = document.getElementById("engine").textContent;
  if (!base64) return { inputs };

  const bytes = Uint8Array.from(atob(base64), (character) => character.charCodeAt(0));
  const stream = new Blob([bytes]).stream().pipeThrough(new DecompressionStream("gzip"));
  const module = await WebAssembly.compile(await new Response(stream).arrayBuffer());
  return { inputs, module };
}

/**
 * Creates an engine that handles requests serially. See src/teach/playground/mod.rs for the
 * protocol.
 */
export function createEngine(parts) {
  return parts.module ? new WorkerEngine(parts) : new ServerEngine(parts);
}

/** Sends requests over HTTP to the edgelag process that served this page. */
class ServerEngine {
  constructor({ inputs }) {
    this.inputs = inputs;
    this.stop();
  }

  /**
   * Queues a request. Resolves to the response, or null if `stop` cancels it. A run or a search calls
   * `onPercent()` once for each percent of its progress.
   */
  ask(request, onPercent = null) {
    const { signal } = this.controller;
    const response = this.last.then(() => this.send(request, signal, onPercent));
    this.last = response;
    return response;
  }

  async send(request, signal, onPercent) {
    try {
      const body = JSON.stringify({ ...request, inputs: this.inputs });
      const headers = { "Content-Type": "application/json" };
      const response = await fetch("answer", { method: "POST", headers, body, signal });
      if (!response.ok) return { failure: (await response.text()).trim() };
      return await readEngineOutput(response.body, onPercent);
    } catch (error) {
      if (signal.aborted) return null;
      return { failure: `edgelag is not responding; restart \`edgelag play\` (${error.message})` };
    }
  }

  /** Cancels all pending requests. */
  stop() {
    this.controller?.abort();
    this.controller = new AbortController();
    this.last = Promise.resolve();
  }
}

/** Parses a response as it arrives. Each leading space stands for one percent of progress. */
async function readEngineOutput(body, onPercent) {
  const reader = body.pipeThrough(new TextDecoderStream()).getReader();
  let json = "";
  for (let chunk = await reader.read(); !chunk.done; chunk = await reader.read()) {
    const text = json ? chunk.value : chunk.value.trimStart();
    for (let spaces = chunk.value.length - text.length; spaces > 0; spaces -= 1) onPercent?.();
    json += text;
  }
  return JSON.parse(json);
}

/** Runs the WebAssembly engine in a web worker. */
class WorkerEngine {
  constructor(parts) {
    this.parts = parts;
    /** The `resolve` and `onPercent` callbacks of the pending requests, oldest first. */
    this.pending = [];
    this.start();
  }

  start() {
    const source = document.getElementById("worker").textContent;
    const url = URL.createObjectURL(new Blob([source], { type: "text/javascript" }));
    this.worker = new Worker(url);
    URL.revokeObjectURL(url);

    this.worker.onmessage = ({ data }) => {
      if (data === null) {
        this.pending[0]?.onPercent?.();
        return;
      }

      const response = JSON.parse(data);
      this.pending.shift()?.resolve(response);

      // A panic can leave the engine's memory corrupt, so restart the worker.
      if (response.fatal) this.stop();
    };
    this.worker.postMessage(this.parts);
  }

  /** Queues a request, like `ServerEngine.ask`. */
  ask(request, onPercent = null) {
    this.worker.postMessage(request);
    return new Promise((resolve) => {
      this.pending.push({ resolve, onPercent });
    });
  }

  /** Cancels all pending requests by restarting the worker. */
  stop() {
    this.worker.terminate();
    for (const { resolve } of this.pending.splice(0)) resolve(null);
    this.start();
  }
}
