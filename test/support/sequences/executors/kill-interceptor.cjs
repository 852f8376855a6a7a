// Withholds the driver's replies from a given change onward, and creates a file to say that the run can be killed.
/* global process */
const fs = require("node:fs");
const { InterceptingCall } = require("@grpc/grpc-js");

/** Completed changes by file, because the simulated engine keeps this module loaded between runs. */
const changes = new Map();

module.exports = (options, nextCall) => {
  const { SEQUENCES_KILL_FILE: file, SEQUENCES_KILL_AFTER: limit } = process.env;
  return new InterceptingCall(nextCall(options), {
    start(metadata, _listener, next) {
      next(metadata, {
        onReceiveStatus(status, forward) {
          const isChange = !/\/((Driver)?Get|DriverGenerate|List|Inspect)/.test(
            options.method_definition.path,
          );
          changes.set(file, (changes.get(file) ?? 0) + (isChange ? 1 : 0));
          if (changes.get(file) < Number(limit)) forward(status);
          else fs.writeFileSync(file, "");
        },
      });
    },
  });
};
