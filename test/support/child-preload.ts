import { join } from "node:path";

// Child processes get the preload that .mocharc.json gives this process.
const option = `--require ${JSON.stringify(join(__dirname, "../../tools/setup/preload/index.cjs"))}`;
const { NODE_OPTIONS = "" } = process.env;
if (!NODE_OPTIONS.includes(option)) process.env["NODE_OPTIONS"] = `${NODE_OPTIONS} ${option}`.trim();
