// Preloaded in the tests' Pulumi environments. Pulumi sets a V8 flag in a program, but not in a provider, and V8 rejects
// code that was cached under other flags. So programs get a compile cache of their own.
const { enableCompileCache } = require("node:module");
const path = require("node:path");

const cache = process.env["PULUMI_COSI_TEST_COMPILE_CACHE"];
const isProgram = /[\\/]cmd[\\/]run/.test(process.argv[1] ?? "");
if (cache) enableCompileCache(isProgram ? path.join(cache, "programs") : cache);
