#!/usr/bin/env node
/**
 * Pulumi's plugin for programs in other languages, `pulumi-resource-cosi`: it serves the core resources on a port of the
 * loopback interface, which it tells the engine in its first line of output.
 */
import * as fs from "node:fs";
import * as grpc from "@grpc/grpc-js";
import { ResourceProviderService } from "@pulumi/pulumi/proto/provider_grpc_pb";
import { engineArgument, serveEngine } from "../util/host-process";
import { errorText } from "../util/error-text";
import { schemaText } from "./schema";
import { providerService } from "./service";
import type { RunContext } from "../run/context";
import { processContext } from "../run/process-context";

/** What the engine and its peers may send at once: state of any size. */
const unlimited = { "grpc.max_receive_message_length": -1, "grpc.max_send_message_length": -1 };

async function serve(ctx: RunContext): Promise<number> {
  const manifest = fs.readFileSync(require.resolve("pulumi-cosi/package.json"), "utf8");
  const { version } = JSON.parse(manifest) as { readonly version: string };
  const server = new grpc.Server(unlimited);
  server.addService(ResourceProviderService, providerService(ctx, version, schemaText(version)));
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
