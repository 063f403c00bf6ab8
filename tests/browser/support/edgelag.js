// Runs the binary under test, which is $EDGELAG if set and the debug build otherwise.

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { createInterface } from "node:readline";
import { text } from "node:stream/consumers";
import { pathToFileURL } from "node:url";
import { inflateSync } from "node:zlib";

import { parse } from "csv-parse/sync";

const BINARY = repositoryPath(process.env.EDGELAG ?? "target/debug/edgelag");

/** A backstop for hung commands. */
const COMMAND_TIMEOUT_MS = 20 * 60_000;

/** A scenario that runs in milliseconds and produces stale reads. */
export const SMALL = repositoryFile("tests/browser/support/small.toml");

const scratch = mkdtempSync(join(tmpdir(), "edgelag-test-"));
process.on("exit", () => rmSync(scratch, { recursive: true, force: true }));

export function repositoryPath(path) {
  return resolve(import.meta.dirname, "../../..", path);
}

export function repositoryFile(path) {
  return readFileSync(repositoryPath(path), "utf8");
}

/** @returns {any[]} One object per row, keyed by column name. */
export function csvRows(csv) {
  return parse(csv, { columns: true });
}

/** A temporary working directory for edgelag commands. */
export class TempDir {
  path = mkdtempSync(join(scratch, "folder-"));

  /** Populates the directory from `files`, which maps file names to contents. */
  constructor(files = {}) {
    for (const [name, content] of Object.entries(files)) this.write(name, content);
  }

  read(name) {
    return readFileSync(join(this.path, name), "utf8");
  }

  write(name, content) {
    writeFileSync(join(this.path, name), content);
  }

  url(name) {
    return pathToFileURL(join(this.path, name)).href;
  }

  /** Runs edgelag with `command` (split on spaces) plus `args` (verbatim) and returns stdout. */
  async run(command, { args = [], exitCodes = [0] } = {}) {
    const child = this.#start(command, args);
    const [stdout, stderr, [code]] = await Promise.all([
      text(child.stdout),
      text(child.stderr),
      once(child, "close"),
    ]);
    assert.ok(exitCodes.includes(code), `edgelag ${command} exited with ${code}:\n${stderr}`);
    return stdout;
  }

  /** Starts `edgelag play` and returns its URL. Kills the server when test `t` ends. */
  async serve(t, options = "") {
    const child = this.#start(`play ${options}`, ["--address", "127.0.0.1:0"]);
    t.after(() => child.kill());
    const stderr = text(child.stderr);

    for await (const line of createInterface({ input: child.stdout })) {
      assert.match(line, /^open http/);
      return line.slice("open ".length);
    }
    assert.fail(`edgelag play did not start:\n${await stderr}`);
  }

  #start(command, args) {
    return spawn(BINARY, [...command.trim().split(/ +/), ...args], {
      cwd: this.path,
      // Use a clean environment, since variables such as CI and COLUMNS affect the output.
      env: { PATH: process.env.PATH },
      stdio: ["ignore", "pipe", "pipe"],
      timeout: COMMAND_TIMEOUT_MS,
    });
  }
}

export async function fetchPlayground(server) {
  const response = await fetch(`${server}/playground`);
  return response.text();
}

/** Extracts the lessons embedded in the playground's HTML. */
export async function fetchLessons(server) {
  const html = await fetchPlayground(server);
  const [, packed] = html.match(/data-file="library\.json"[^>]*>([^<]+)/);
  return JSON.parse(inflateSync(Buffer.from(packed, "base64")).toString()).lessons;
}
