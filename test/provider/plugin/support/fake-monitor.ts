import assert from "node:assert/strict";
import * as grpc from "@grpc/grpc-js";
import { ResourceMonitorService } from "@pulumi/pulumi/proto/resource_grpc_pb";
import {
  RegisterResourceResponse,
  ResourceInvokeResponse,
  SupportsFeatureResponse,
  type RegisterResourceRequest,
} from "@pulumi/pulumi/proto/resource_pb";
import { Empty } from "google-protobuf/google/protobuf/empty_pb";
import { Struct } from "google-protobuf/google/protobuf/struct_pb";
import { decodeState } from "../../../../provider/pulumi/state-properties";
import type { Properties } from "../../../support/lifecycle";

export const stackUrn = "urn:pulumi:test::shop::pulumi:pulumi:Stack::shop-test";

export interface Registration {
  readonly urn: string;
  readonly request: RegisterResourceRequest;
  readonly inputs: Properties;
}

/** A fake resource monitor for a first preview. It records registrations and returns the inputs as outputs. */
export class FakeMonitor {
  readonly registered: Registration[] = [];
  address = "";
  readonly #server = new grpc.Server();

  async start(): Promise<this> {
    this.#server.addService(ResourceMonitorService, {
      supportsFeature: (_call: unknown, done: grpc.sendUnaryData<SupportsFeatureResponse>) => {
        done(null, new SupportsFeatureResponse().setHassupport(true));
      },
      registerResource: (
        { request }: { request: RegisterResourceRequest },
        done: grpc.sendUnaryData<RegisterResourceResponse>,
      ) => {
        const parent = request.getParent() === stackUrn ? [] : request.getParent().split("::").slice(2, 3);
        const urn = `urn:pulumi:test::shop::${[...parent, request.getType()].join("$")}::${request.getName()}`;
        this.registered.push({
          urn,
          request,
          inputs: decodeState(request.getObject()?.toJavaScript() ?? {}),
        });
        done(null, new RegisterResourceResponse().setUrn(urn).setObject(request.getObject()));
      },
      invoke: (_call: unknown, done: grpc.sendUnaryData<ResourceInvokeResponse>) => {
        done(null, new ResourceInvokeResponse().setReturn(new Struct()));
      },
      registerResourceOutputs: (_call: unknown, done: grpc.sendUnaryData<Empty>) => {
        done(null, new Empty());
      },
    });
    const port = await new Promise<number>((resolve, reject) => {
      this.#server.bindAsync("127.0.0.1:0", grpc.ServerCredentials.createInsecure(), (error, bound) => {
        if (error === null) resolve(bound);
        else reject(error);
      });
    });
    this.address = `127.0.0.1:${port}`;
    return this;
  }

  /** The registration with this name whose type ends in `:<type>`. */
  of(type: string, name: string): Registration {
    const found = this.registered.find(({ urn }) => urn.endsWith(`:${type}::${name}`));
    return found ?? assert.fail(`no ${type} ${name} in ${this.registered.map(({ urn }) => urn).join("\n")}`);
  }

  stop(): void {
    this.#server.forceShutdown();
  }
}
