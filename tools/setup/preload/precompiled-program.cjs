const { hash } = require("node:crypto");
const fs = require("node:fs");
const path = require("node:path");

const cache = path.join(__dirname, "..", "..", "..", ".setup", "programs");

/** @type {typeof import("./precompiled-program.d.cts").precompile} */
exports.precompile = (source) => {
  const file = path.join(cache, `${hash("sha256", source)}.js`);
  if (fs.existsSync(file)) return fs.readFileSync(file, "utf8");
  // esbuild would move the imports above the other statements, which ts-node does not.
  const ts = require("typescript");
  const options = { target: ts.ScriptTarget.ES2020, module: ts.ModuleKind.NodeNext };
  const code = ts.transpile(source, options);
  fs.mkdirSync(cache, { recursive: true });
  fs.writeFileSync(`${file}.${process.pid}`, code);
  fs.renameSync(`${file}.${process.pid}`, file);
  return code;
};

/** @type {typeof import("./precompiled-program.d.cts").replaceTsNode} */
exports.replaceTsNode = () => {
  if (fs.existsSync("tsconfig.json")) return;
  // The language host that the toolchain builds from source ignores `typescript: false`.
  process.env["PULUMI_NODEJS_TYPESCRIPT"] = "false";
  // The SDK formats a stack for each promise, and is about to install source-map-support, which makes that slow.
  const prepareStackTrace = Error.prepareStackTrace.bind(Error);
  process.nextTick(() => Object.assign(Error, { prepareStackTrace }));
  require.extensions[".ts"] = (module, file) => {
    // @ts-expect-error Node documents no other way for an extension to run its code.
    module._compile(exports.precompile(fs.readFileSync(file, "utf8")), file);
  };
};
