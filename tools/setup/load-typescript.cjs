/*
 * Lets `require` load TypeScript without a type check. The tests start hundreds of processes that load the same files,
 * so the output is cached by content, and esbuild is started only for a file that is not in the cache.
 *
 * The exports of such a module are read-only. To replace a function in a test, pass it in or mock a method.
 */
const { hash } = require("node:crypto");
const fs = require("node:fs");
const { SourceMap } = require("node:module");
const path = require("node:path");

const root = path.join(__dirname, "..", "..");
const cache = path.join(root, ".setup", "transpiled");
const tsconfig = path.join(root, "tsconfig.json");
const settings = hash(
  "sha256",
  [__filename, tsconfig, require.resolve("esbuild/package.json")].map((file) => fs.readFileSync(file)).join(),
);

/** The cache entry of each loaded file. */
const entries = new Map();

/**
 * Other processes see either no file or the whole one.
 *
 * @param {string} file @param {string} text
 */
function writeAtomically(file, text) {
  fs.writeFileSync(`${file}.${process.pid}`, text);
  fs.renameSync(`${file}.${process.pid}`, file);
}

/** @param {string} fileName @param {string} source @param {string} entry */
function transpile(fileName, source, entry) {
  const { code, map } = require("esbuild").transformSync(source, {
    sourcefile: fileName,
    loader: "ts",
    format: "cjs",
    target: "node26",
    tsconfigRaw: fs.readFileSync(tsconfig, "utf8"),
    sourcemap: "external",
    sourcesContent: false,
  });
  fs.mkdirSync(cache, { recursive: true });
  // The code comes last, because its presence marks a complete entry.
  writeAtomically(`${entry}.map`, map);
  writeAtomically(`${entry}.js`, code);
}

/** @param {NodeJS.Module} module @param {string} file */
require.extensions[".ts"] = (module, file) => {
  const source = fs.readFileSync(file, "utf8");
  const entry = path.join(cache, hash("sha256", `${settings}\0${file}\0${source}`));
  if (!fs.existsSync(`${entry}.js`)) transpile(file, source, entry);
  entries.set(file, entry);
  // @ts-expect-error Node documents no other way for an extension to run its code.
  module._compile(fs.readFileSync(`${entry}.js`, "utf8"), file);
};

/** @type {Map<string, SourceMap>} */
const sourceMaps = new Map();

/** Describes a stack frame with its position in the TypeScript source. @param {NodeJS.CallSite} site */
function frameOf(site) {
  const entry = entries.get(site.getFileName());
  if (entry === undefined) return site;
  const map = sourceMaps.get(entry) ?? new SourceMap(JSON.parse(fs.readFileSync(`${entry}.map`, "utf8")));
  sourceMaps.set(entry, map);
  const [line, column] = [site.getLineNumber() ?? 1, site.getColumnNumber() ?? 1];
  const origin = map.findOrigin(line, column);
  if (!("lineNumber" in origin)) return site;
  // oxlint-disable-next-line typescript/no-base-to-string -- V8 describes a call site.
  return String(site).replace(`.ts:${line}:${column}`, `.ts:${origin.lineNumber}:${origin.columnNumber}`);
}

// The Pulumi SDK formats a stack for each promise. With source-map-support, that doubles the time of a component's test.
const formatStack = Error.prepareStackTrace.bind(Error);
Error.prepareStackTrace = (error, sites) =>
  formatStack(error, /** @type {NodeJS.CallSite[]} */ (sites.map(frameOf)));
