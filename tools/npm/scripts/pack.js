#!/usr/bin/env node
// Builds the npm packages: one per platform binary, plus `edgelag`, which lists them as optional
// dependencies. npm then installs only the matching binary, with no install script. Publish the
// platform packages first.
//
// usage: pack.js FOLDER [PLATFORM=]PROGRAM...
//
// PLATFORM uses Node.js naming, such as darwin-arm64, and defaults to the host platform.
import { execFileSync } from "node:child_process";
import fs from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { fileURLToPath } from "node:url";

const source = fileURLToPath(new URL("..", import.meta.url));
const repository = path.join(source, "../..");
// package.json is marked private so that nobody publishes it directly, without a binary.
const { private: _, ...manifest } = JSON.parse(
  fs.readFileSync(path.join(source, "package.json"), "utf8"),
);
const [outDir, ...binaryArgs] = process.argv.slice(2);

function fail(message) {
  console.error(message);
  process.exit(2);
}

/** Parses a `[PLATFORM=]PROGRAM` argument into a platform package description. */
function parseBinaryArg(argument) {
  const match = /^(?:(?<os>\w+)-(?<cpu>\w+)=)?(?<file>.*)$/s.exec(argument);
  const { os = process.platform, cpu = process.arch, file } = match.groups;

  const isFile = fs.statSync(file, { throwIfNoEntry: false })?.isFile();
  if (!isFile) fail(`error: there is no file ${file}`);
  return { name: `@edgelag/${os}-${cpu}`, os, cpu, file };
}

/** Builds a tarball from the licenses and `files`, a map from package path to source path. */
function pack(manifest, files) {
  const sources = { ...files };
  for (const name of fs.readdirSync(repository)) {
    if (name.startsWith("LICENSE-")) sources[name] = path.join(repository, name);
  }

  const stage = fs.mkdtempSync(path.join(tmpdir(), "edgelag-"));
  try {
    for (const [to, from] of Object.entries(sources)) {
      fs.cpSync(from, path.join(stage, to), { recursive: true, dereference: true });
    }
    // Binaries copied from another machine often lose their executable bit.
    for (const name of fs.readdirSync(path.join(stage, "bin"))) {
      fs.chmodSync(path.join(stage, "bin", name), 0o755);
    }
    fs.writeFileSync(path.join(stage, "package.json"), `${JSON.stringify(manifest, null, 2)}\n`);

    const args = ["pack", "--loglevel=warn", "--pack-destination", path.resolve(outDir)];
    execFileSync("npm", args, { cwd: stage, stdio: ["ignore", "inherit", "inherit"] });
  } finally {
    fs.rmSync(stage, { recursive: true });
  }
}

/** Builds the package for one platform's binary. */
function packBinary({ name, os, cpu, file }) {
  const binaryManifest = {
    name,
    version: manifest.version,
    description: `The edgelag binary for ${os} on ${cpu}`,
    license: manifest.license,
    os: [os],
    cpu: [cpu],
    preferUnplugged: true,
    publishConfig: { access: "public" },
  };
  const target = os === "win32" ? "bin/edgelag.exe" : "bin/edgelag";
  pack(binaryManifest, { [target]: file });
}

/** Builds the main `edgelag` package. */
function packLibrary(binaries) {
  const optionalDependencies = {};
  for (const { name } of binaries) optionalDependencies[name] = manifest.version;

  const files = {};
  for (const name of ["bin", "lib", "README.md"]) files[name] = path.join(source, name);

  pack({ ...manifest, optionalDependencies }, files);
}

if (binaryArgs.length === 0) fail("usage: pack.js FOLDER [PLATFORM=]PROGRAM...");
const binaries = binaryArgs.map(parseBinaryArg);

fs.mkdirSync(outDir, { recursive: true });
for (const binary of binaries) packBinary(binary);
packLibrary(binaries);
