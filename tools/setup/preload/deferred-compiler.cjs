const Module = require("node:module");
const path = require("node:path");

/**
 * Pulumi's SDK loads TypeScript's compiler, a file of 9 MB, in every process, and uses it only to serialize a function
 * or to read a tsconfig.json. This loads it when the SDK first uses it.
 *
 * @param {string} root
 */
exports.deferCompiler = (root) => {
  const importer = path.join(root, "node_modules", "@pulumi", "pulumi", "typescript-shim.js");
  /** @type {(request: string, parent?: NodeJS.Module, ...rest: unknown[]) => object} */
  // @ts-expect-error Node.js documents no hook that can replace the exports of a module.
  const load = Module._load.bind(Module);
  /** @type {typeof load} */
  const loadOrDefer = (request, parent, ...rest) =>
    request === "typescript" && parent?.filename === importer
      ? new Proxy({}, { get: (_target, name) => Reflect.get(load(request, parent), name) })
      : load(request, parent, ...rest);
  Object.assign(Module, { _load: loadOrDefer });
};
