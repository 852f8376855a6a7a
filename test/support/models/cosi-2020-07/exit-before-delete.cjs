/** An interceptor that kills its process just before a DeleteBucket is sent. */
const process = require("node:process");
const { InterceptingCall } = require("@grpc/grpc-js");

module.exports = (options, nextCall) => {
  if (options.method_definition.path.endsWith("/DeleteBucket")) process.kill(process.pid, "SIGKILL");
  return new InterceptingCall(nextCall(options));
};
