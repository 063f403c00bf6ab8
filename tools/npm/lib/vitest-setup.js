// Vitest global setup. Starts one server shared by all test files and plugin bindings.
import { startServer } from "./server.js";

export default async function setup(project) {
  let server;
  if (!process.env.EDGELAG_URL) {
    server = await startServer();
    process.env.EDGELAG_URL = server.url;
  }
  project.provide("edgelagUrl", process.env.EDGELAG_URL);

  return async function teardown() {
    if (!server) return;
    delete process.env.EDGELAG_URL;
    await server.stop();
  };
}
