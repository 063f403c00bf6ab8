#!/usr/bin/env node
// Makes the packages for npm: one for each given program, and `edgelag`, which has them as optional dependencies. npm
// installs only the one for its platform, and runs no script. Publish the platforms first.
//
// usage: pack.js FOLDER [PLATFORM=]PROGRAM...      PLATFORM is as Node.js names it, such as darwin-arm64; default: this one
import { execFileSync } from "node:child_process";
import fs from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { fileURLToPath } from "node:url";

const source = fileURLToPath(new URL("..", import.meta.url));
// The source is private, because without this script it would be published without a program.
const { private: _, ...manifest } = JSON.parse(fs.readFileSync(path.join(source, "package.json")));
const [folder, ...given] = process.argv.slice(2);

function fail(message) {
  console.error(message);
  process.exit(2);
}

function parse(argument) {
  const [, os = process.platform, cpu = process.arch, file] = /^(?:(\w+)-(\w+)=)?(.*)$/s.exec(
    argument,
  );
  if (!fs.statSync(file, { throwIfNoEntry: false })?.isFile())
    fail(`error: there is no file ${file}`);
  return { name: `@edgelag/${os}-${cpu}`, os, cpu, file };
}

/** Packs `files`, which maps paths in the package to their sources. */
function pack(manifest, files) {
  const stage = fs.mkdtempSync(path.join(tmpdir(), "edgelag-"));
  try {
    const licenses = ["LICENSE-MIT", "LICENSE-APACHE"].map((name) => [
      name,
      path.join(source, "../..", name),
    ]);
    for (const [to, from] of [...Object.entries(files), ...licenses]) {
      fs.cpSync(from, path.join(stage, to), { recursive: true, dereference: true });
    }
    // Programs that were built elsewhere often arrive without this permission.
    for (const name of fs.readdirSync(path.join(stage, "bin")))
      fs.chmodSync(path.join(stage, "bin", name), 0o755);
    fs.writeFileSync(path.join(stage, "package.json"), `${JSON.stringify(manifest, null, 2)}\n`);
    const options = { cwd: stage, stdio: ["ignore", "inherit", "inherit"] };
    execFileSync(
      "npm",
      ["pack", "--loglevel=warn", "--pack-destination", path.resolve(folder)],
      options,
    );
  } finally {
    fs.rmSync(stage, { recursive: true });
  }
}

if (given.length === 0) fail("usage: pack.js FOLDER [PLATFORM=]PROGRAM...");
const programs = given.map(parse);
const { version, license } = manifest;
fs.mkdirSync(folder, { recursive: true });
for (const { name, os, cpu, file } of programs) {
  const description = `The program of edgelag for ${os} on ${cpu}`;
  const where = {
    os: [os],
    cpu: [cpu],
    preferUnplugged: true,
    publishConfig: { access: "public" },
  };
  pack(
    { name, version, description, license, ...where },
    { [`bin/edgelag${os === "win32" ? ".exe" : ""}`]: file },
  );
}
const optionalDependencies = Object.fromEntries(programs.map(({ name }) => [name, version]));
const files = Object.fromEntries(
  ["bin", "lib", "README.md"].map((name) => [name, path.join(source, name)]),
);
pack({ ...manifest, optionalDependencies }, files);
