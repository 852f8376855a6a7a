import { providedToolsVariable } from "../../tools/toolchain/inside-tests";

// The npm scripts set the list. If mocha is started directly, tests may use any tool that is already installed.
process.env[providedToolsVariable] ??= "*";
