import assert from "node:assert/strict";
import * as grpc from "@grpc/grpc-js";
import { LogRequest } from "@pulumi/pulumi/proto/engine_pb";
import { SupportsFeatureRequest } from "@pulumi/pulumi/proto/resource_pb";
import * as settings from "@pulumi/pulumi/runtime/settings";
import { engineClient, monitorClient } from "../../../provider/pulumi/sdk-workarounds";
import { RecordingEngine } from "./support/recording-engine";

// Pulumi 3.283 adds the token of the run with such an interceptor.
describe("the plugin's clients of a fake engine", () => {
  const { interceptors } = Reflect.get(settings, "grpcClientOptions") as { interceptors: grpc.Interceptor[] };

  it("send each call through the interceptors of the SDK", async () => {
    const engine = await new RecordingEngine().start();
    const paths: string[] = [];
    interceptors.push((options, next) => {
      paths.push(options.method_definition.path);
      return new grpc.InterceptingCall(next(options));
    });
    try {
      const request = new LogRequest().setMessage("hello");
      await new Promise((done) => engineClient(engine.address).log(request, done));
      await new Promise((done) =>
        monitorClient(engine.address).supportsFeature(new SupportsFeatureRequest(), done),
      );
    } finally {
      interceptors.pop();
      engine.kill();
    }
    assert.deepEqual(paths, ["/pulumirpc.Engine/Log", "/pulumirpc.ResourceMonitor/SupportsFeature"]);
    assert.equal(engine.logs[0]?.message, "hello");
    assert.equal(settings.hasEngine(), false);
  });
});
