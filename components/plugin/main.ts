#!/usr/bin/env node
/** `pulumi-resource-cosi` serves the core resources and the components to other languages. It prints its loopback port for the engine. */
import "../../provider/pulumi/supported-node";
import * as grpc from "@grpc/grpc-js";
import { ResourceProviderService } from "@pulumi/pulumi/proto/provider_grpc_pb";
import { engineArgument, serveEngine } from "../../provider/util/host-process";
import { errorText } from "../../provider/util/error-text";
import schema from "../../provider/plugin/schema.json";
import { providerService } from "../../provider/plugin/service";
import type { RunContext } from "../../provider/run/context";
import { processContext } from "../../provider/run/process-context";
import { packageVersion } from "../../provider/util/package-info";

const unlimited = { "grpc.max_receive_message_length": -1, "grpc.max_send_message_length": -1 };

async function serve(ctx: RunContext): Promise<number> {
  const version = packageVersion();
  const server = new grpc.Server(unlimited);
  server.addService(
    ResourceProviderService,
    providerService(ctx, version, JSON.stringify({ ...schema, version }), async (...args) => {
      // A stack of core resources does not load them.
      const { Constructor } = await import("./construct.js");
      return new Constructor(...args);
    }),
  );
  return new Promise((resolve, reject) => {
    server.bindAsync("127.0.0.1:0", grpc.ServerCredentials.createInsecure(), (error, port) => {
      if (error === null) resolve(port);
      else reject(error);
    });
  });
}

const address = engineArgument();
if (address !== undefined) serveEngine(address);
serve(processContext).then(
  (port) => {
    process.stdout.write(`${port}\n`);
  },
  (error: unknown) => {
    process.stderr.write(`pulumi-resource-cosi could not be started: ${errorText(error)}\n`);
    process.exit(1);
  },
);
