#!/usr/bin/env node
// Makes the packages for npm: one for each given program, and `edgelag`, which has them as optional
// dependencies. npm installs only the one for its platform, and runs no script. Publish the
// platforms first.
//
// usage: pack.js FOLDER [PLATFORM=]PROGRAM...
//
// PLATFORM is as Node.js names it, such as darwin-arm64. By default it is this one.
import { execFileSync } from "node:child_process";
import fs from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { fileURLToPath } from "node:url";

const source = fileURLToPath(new URL("..", import.meta.url));
// The source is private, because without this script it would be published without a program.
const { private: _, ...manifest } = JSON.parse(
  fs.readFileSync(path.join(source, "package.json"), "utf8"),
);
const [folder, ...given] = process.argv.slice(2);

function fail(message) {
  console.error(message);
  process.exit(2);
}

/** The package for an argument `[PLATFORM=]PROGRAM`. */
function parseProgram(argument) {
  const match = /^(?:(?<os>\w+)-(?<cpu>\w+)=)?(?<file>.*)$/s.exec(argument);
  const { os = process.platform, cpu = process.arch, file } = match.groups;

  const isFile = fs.statSync(file, { throwIfNoEntry: false })?.isFile();
  if (!isFile) fail(`error: there is no file ${file}`);
  return { name: `@edgelag/${os}-${cpu}`, os, cpu, file };
}

/** Packs the licenses and `files`, which maps paths in the package to their sources. */
function pack(manifest, files) {
  const sources = { ...files };
  for (const name of ["LICENSE-MIT", "LICENSE-APACHE"]) {
    sources[name] = path.join(source, "../..", name);
  }

  const stage = fs.mkdtempSync(path.join(tmpdir(), "edgelag-"));
  try {
    for (const [to, from] of Object.entries(sources)) {
      fs.cpSync(from, path.join(stage, to), { recursive: true, dereference: true });
    }
    // Programs that were built elsewhere often arrive without this permission.
    for (const name of fs.readdirSync(path.join(stage, "bin"))) {
      fs.chmodSync(path.join(stage, "bin", name), 0o755);
    }
    fs.writeFileSync(path.join(stage, "package.json"), `${JSON.stringify(manifest, null, 2)}\n`);

    const args = ["pack", "--loglevel=warn", "--pack-destination", path.resolve(folder)];
    execFileSync("npm", args, { cwd: stage, stdio: ["ignore", "inherit", "inherit"] });
  } finally {
    fs.rmSync(stage, { recursive: true });
  }
}

/** Packs the program of one platform. */
function packProgram({ name, os, cpu, file }) {
  const programManifest = {
    name,
    version: manifest.version,
    description: `The program of edgelag for ${os} on ${cpu}`,
    license: manifest.license,
    os: [os],
    cpu: [cpu],
    preferUnplugged: true,
    publishConfig: { access: "public" },
  };
  const target = os === "win32" ? "bin/edgelag.exe" : "bin/edgelag";
  pack(programManifest, { [target]: file });
}

/** Packs `edgelag` itself. */
function packLibrary(programs) {
  const optionalDependencies = {};
  for (const { name } of programs) optionalDependencies[name] = manifest.version;

  const files = {};
  for (const name of ["bin", "lib", "README.md"]) files[name] = path.join(source, name);

  pack({ ...manifest, optionalDependencies }, files);
}

if (given.length === 0) fail("usage: pack.js FOLDER [PLATFORM=]PROGRAM...");
const programs = given.map(parseProgram);

fs.mkdirSync(folder, { recursive: true });
for (const program of programs) packProgram(program);
packLibrary(programs);
