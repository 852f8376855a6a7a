/*
 * Every Node process of a test run loads this file first, through NODE_OPTIONS. The gate starts thousands of programs,
 * provider hosts and drivers, and each spends most of its CPU time on loading modules. They still run the same code.
 */
const Module = require("node:module");
const path = require("node:path");

const root = path.join(__dirname, "..", "..", "..");
const script = process.argv[1] ?? "";

// Pulumi sets a V8 flag in a program, but not in a provider, and V8 rejects code that was cached under other flags.
const compileCache = path.join(root, ".setup", "compile-cache");
Module.enableCompileCache(script.includes("/cmd/run") ? path.join(compileCache, "programs") : compileCache);

require("./resolved-paths.cjs").cacheResolvedPaths(root);
require("./deferred-compiler.cjs").deferCompiler(root);

if (process.env["PULUMI_COSI_TEST_PRECOMPILED"] === "true" && /\/cmd\/run(\/index\.js)?$/.test(script))
  require("./precompiled-program.cjs").replaceTsNode();
