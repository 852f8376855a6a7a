const fs = require("node:fs");
const Module = require("node:module");
const path = require("node:path");

/**
 * Shares between processes which file each `require` in dist/ and node_modules/ resolves to. Each build and each
 * install starts a new cache. Failures are not cached, and neither is anything outside those two folders.
 *
 * @param {string} root
 */
exports.cacheResolvedPaths = (root) => {
  const version = ["dist", "node_modules/.package-lock.json"]
    .map((file) => fs.statSync(path.join(root, file), { throwIfNoEntry: false })?.mtimeMs)
    .join("-");
  const folder = path.join(root, ".setup", "resolved", version);
  /** Each package or scope has its own file, so that a process reads only what it needs. @param {string} file */
  const packageOf = (file) =>
    file.startsWith(`${root}/`)
      ? /^\/(?:node_modules\/(?=[^/]+\/)|(?=dist\/))([^/]+)/.exec(file.slice(root.length))?.[1]
      : undefined;
  /** @type {Map<string, Map<string, string>>} */
  const tables = new Map();

  /** @type {(request: string, parent?: NodeJS.Module, isMain?: boolean, options?: object) => string} */
  // @ts-expect-error Node.js documents no hook that can skip the resolution of `require`.
  const resolve = Module._resolveFilename.bind(Module);

  /** @type {typeof resolve} */
  const resolveOnce = (request, parent, isMain, options) => {
    const name = options === undefined ? packageOf(parent?.filename ?? "") : undefined;
    if (name === undefined || parent === undefined) return resolve(request, parent, isMain, options);
    const table = tables.get(name) ?? readTable(path.join(folder, name));
    tables.set(name, table);
    const key = `${path.dirname(parent.filename).slice(root.length)}\t${request}`;
    const known = table.get(key);
    if (known !== undefined) return root + known;
    const file = resolve(request, parent, isMain, options);
    if (packageOf(file) !== undefined) {
      table.set(key, file.slice(root.length));
      append(path.join(folder, name), `${key}\t${file.slice(root.length)}\n`);
    }
    return file;
  };
  Object.assign(Module, { _resolveFilename: resolveOnce });
};

/** @param {string} file */
function readTable(file) {
  /** @type {Map<string, string>} */
  const table = new Map();
  try {
    // Another process may be writing the last line.
    for (const line of fs.readFileSync(file, "utf8").split("\n").slice(0, -1)) {
      const end = line.lastIndexOf("\t");
      table.set(line.slice(0, end), line.slice(end + 1));
    }
  } catch {
    // No process has loaded this package yet.
  }
  return table;
}

/** Writes at once, because tests kill many processes. @param {string} file @param {string} line */
function append(file, line) {
  try {
    fs.mkdirSync(path.dirname(file), { recursive: true });
    fs.appendFileSync(file, line);
  } catch {
    // The process runs as another user.
  }
}
