#!/usr/bin/env node
/** `pulumi-resource-cosi` serves the core resources and the components to other languages. It prints its loopback port for the engine. */
import * as grpc from "@grpc/grpc-js";
import { ResourceProviderService } from "@pulumi/pulumi/proto/provider_grpc_pb";
import { engineArgument, serveEngine } from "../util/host-process";
import { errorText } from "../util/error-text";
import schema from "./schema.json";
import { providerService } from "./service";
import type { RunContext } from "../run/context";
import { processContext } from "../run/process-context";
import { packageVersion } from "../util/package-info";

const unlimited = { "grpc.max_receive_message_length": -1, "grpc.max_send_message_length": -1 };

async function serve(ctx: RunContext): Promise<number> {
  const version = packageVersion();
  const server = new grpc.Server(unlimited);
  server.addService(
    ResourceProviderService,
    providerService(ctx, version, JSON.stringify({ ...schema, version }), async (...args) => {
      // A stack of core resources does not load them.
      const { Constructor } = await import("../../components/plugin/construct.js");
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
