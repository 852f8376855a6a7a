// Appends each step of advice that a process renders to a file. The CLI's program and provider host preload this file.
/* global process */
const { subscribe } = require("node:diagnostics_channel");
const { appendFileSync } = require("node:fs");

subscribe("pulumi-cosi:step", (step) => {
  appendFileSync(process.env.SEQUENCES_ADVICE_FILE, `${JSON.stringify(step)}\n`);
});
