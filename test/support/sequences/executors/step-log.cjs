// Prints what `Steps` answers for each diff and delete. The CLI's provider host preloads this file.
/* global process, console */
const [, script = ""] = process.argv;
if (script.includes("dynamic-provider")) {
  const { prototype } = require("pulumi-cosi/provider/run/steps").Steps;
  for (const method of ["diff", "delete"]) {
    const original = prototype[method];
    prototype[method] = function (entry, ...others) {
      const step = original.call(this, entry, ...others);
      const [, name] = JSON.parse(entry.id);
      console.log(`step: ${name} ${step.reason ?? step.removal}${step.isForced ? " forced" : ""}`);
      return step;
    };
  }
}
