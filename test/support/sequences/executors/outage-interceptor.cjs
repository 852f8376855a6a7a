// Fails every call to the driver from a given change onward. That change either is rejected, or loses its reply.
/* global process */
const { InterceptingCall, Metadata, status } = require("@grpc/grpc-js");

/** Changes by outage, because the simulated engine keeps this module loaded between runs. */
let counted = { outage: undefined, changes: 0 };

module.exports = (options, nextCall) => {
  const outage = process.env.SEQUENCES_OUTAGE;
  const { at, losesReply } = JSON.parse(outage);
  if (counted.outage !== outage) counted = { outage, changes: 0 };
  const isChange = !/\/((Driver)?Get|DriverGenerate|List|Inspect)/.test(options.method_definition.path);
  if (isChange) counted.changes += 1;
  if (counted.changes < at) return new InterceptingCall(nextCall(options));
  const failure = {
    code: losesReply ? status.UNKNOWN : status.PERMISSION_DENIED,
    details: "the injected fault stopped the call",
    metadata: new Metadata(),
  };
  if (losesReply && isChange && counted.changes === at) {
    return new InterceptingCall(nextCall(options), {
      start: (metadata, _listener, next) =>
        next(metadata, { onReceiveStatus: (_, forward) => forward(failure) }),
    });
  }
  // This call never starts, so nothing would clear the timer of a deadline.
  return new InterceptingCall(nextCall({ ...options, deadline: Infinity }), {
    start: (_metadata, listener) => process.nextTick(() => listener.onReceiveStatus(failure)),
    sendMessage: () => undefined,
    halfClose: () => undefined,
  });
};
