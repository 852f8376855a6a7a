// Registers ts-node with a transpiler that caches its output, since every test process loads the same files.
/* global process, __dirname, __filename */
const { hash } = require("node:crypto");
const fs = require("node:fs");
const path = require("node:path");
const ts = require("typescript");

const cache = path.join(__dirname, "..", "..", ".setup", "transpiled");

exports.create = ({ service }) => ({
  transpile(source, { fileName }) {
    const compilerOptions = service.config.options;
    const entry = path.join(
      cache,
      hash("sha256", JSON.stringify([ts.version, compilerOptions, fileName, source])),
    );
    if (fs.existsSync(entry)) return JSON.parse(fs.readFileSync(entry, "utf8"));
    const result = ts.transpileModule(source, { fileName, compilerOptions, reportDiagnostics: true });
    if (result.diagnostics.length === 0) {
      fs.writeFileSync(`${entry}.${process.pid}`, JSON.stringify(result));
      fs.renameSync(`${entry}.${process.pid}`, entry);
    }
    return result;
  },
});

fs.mkdirSync(cache, { recursive: true });
require("ts-node").register({ transpileOnly: true, transpiler: __filename });
