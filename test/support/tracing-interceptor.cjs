/** A sample tracing interceptor that records each call's path and status. */
const { InterceptingCall } = require("@grpc/grpc-js");

/** Entries such as `/cosi.v1alpha1.Identity/DriverGetInfo 0`. */
const seen = [];

module.exports = (options, nextCall) =>
  new InterceptingCall(nextCall(options), {
    start(metadata, _listener, next) {
      next(metadata, {
        onReceiveStatus(status, forward) {
          seen.push(`${options.method_definition.path} ${status.code}`);
          forward(status);
        },
      });
    },
  });
module.exports.seen = seen;
