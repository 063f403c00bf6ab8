// The engine: the program that serves this page, or edgelag as WebAssembly in worker threads.

/**
 * What engines need: the `inputs` that scenarios can name and, in a page without a server, the
 * compiled `module`.
 */
export async function engineParts(inputs) {
  const packed = document.getElementById("engine").textContent;
  if (!packed) return { inputs };

  const bytes = Uint8Array.from(atob(packed), (character) => character.charCodeAt(0));
  const unpacked = new Blob([bytes]).stream().pipeThrough(new DecompressionStream("gzip"));
  const module = await WebAssembly.compile(await new Response(unpacked).arrayBuffer());
  return { inputs, module };
}

/** An engine answers the requests of src/teach/playground/mod.rs, one after the other. */
export function createEngine(parts) {
  return parts.module ? new WorkerEngine(parts) : new ServerEngine(parts);
}

/** The program that serves this page. */
class ServerEngine {
  constructor({ inputs }) {
    this.inputs = inputs;
    this.stop();
  }

  /** The response to a request; null if it was stopped. */
  ask(request) {
    const { signal } = this.controller;
    const answer = this.last.then(() => this.send(request, signal));
    this.last = answer;
    return answer;
  }

  async send(request, signal) {
    try {
      const body = JSON.stringify({ ...request, inputs: this.inputs });
      const headers = { "Content-Type": "application/json" };
      const response = await fetch("answer", { method: "POST", headers, body, signal });
      if (!response.ok) return { failure: (await response.text()).trim() };
      return await response.json();
    } catch (error) {
      if (signal.aborted) return null;
      return { failure: `edgelag is not responding; restart \`edgelag play\` (${error.message})` };
    }
  }

  /** Stops all requests. */
  stop() {
    this.controller?.abort();
    this.controller = new AbortController();
    this.last = Promise.resolve();
  }
}

/** A thread with the compiled engine. */
class WorkerEngine {
  constructor(parts) {
    this.parts = parts;
    /** For each pending request, the function that resolves it. */
    this.waiting = [];
    this.start();
  }

  start() {
    const source = document.getElementById("worker").textContent;
    const url = URL.createObjectURL(new Blob([source], { type: "text/javascript" }));
    this.worker = new Worker(url);
    URL.revokeObjectURL(url);

    this.worker.onmessage = ({ data }) => {
      const answer = JSON.parse(data);
      this.waiting.shift()?.(answer);

      // After a panic, the memory of the engine cannot be trusted.
      if (answer.fatal) this.stop();
    };
    this.worker.postMessage(this.parts);
  }

  /** The response to a request; null if it was stopped. */
  ask(request) {
    this.worker.postMessage(request);
    return new Promise((resolve) => {
      this.waiting.push(resolve);
    });
  }

  /** Stops all requests. */
  stop() {
    this.worker.terminate();
    for (const resolve of this.waiting.splice(0)) resolve(null);
    this.start();
  }
}
