import assert from "node:assert/strict";
import { createRequire } from "node:module";
import { isDeepStrictEqual } from "node:util";
import type * as grpc from "@grpc/grpc-js";
import * as messages from "@pulumi/pulumi/proto/provider_pb";
import type { RegisterResourceRequest } from "@pulumi/pulumi/proto/resource_pb";
import type * as construct from "../../../components/plugin/construct";
import { fromStruct, toStruct } from "../../../provider/plugin/properties";
import type * as service from "../../../provider/plugin/service";
import type * as context from "../../../provider/run/context";
import type * as errors from "../../../provider/util/errors";
import { Lifecycle, wire, type Properties } from "../../support/lifecycle";
import { built } from "../../support/sequences/memory/built";

const load = createRequire(__filename);

/** A resource in the state. Its secrets have the wrappers of the provider protocol. */
export interface Stored {
  readonly id: string;
  readonly inputs: Properties;
  readonly outputs: Properties;
}

export type Change = "same" | "update" | "replace";

/** The calls of a preview. */
export interface Provider {
  /** @throws on a check failure. */
  check(olds: Properties, news: Properties): Promise<Properties>;
  diff(old: Stored, news: Properties): Promise<Change>;
}

/** The built package's dynamic providers and plugin, for one preview. They cannot reach a driver or a cluster. */
export class Providers {
  readonly #ctx = new (built("provider/run/context") as typeof context).RunContext();
  readonly #plugin = (built("provider/plugin/service") as typeof service).providerService(
    this.#ctx,
    "",
    "",
    (...args) => {
      const { Constructor } = built("components/plugin/construct") as typeof construct;
      return Promise.resolve(new Constructor(...args));
    },
  );

  /** @param resources The result of `pulumi stack export`. */
  constructor(resources: readonly unknown[]) {
    const { CosiError } = built("provider/util/errors") as typeof errors;
    this.#ctx.clusters.connect = () =>
      Promise.reject(new CosiError("KubernetesUnavailable", "This preview has no cluster."));
    this.#ctx.connections.open.get = () => assert.fail("A preview must not call a driver.");
    this.#ctx.log.redirect(() => undefined);
    this.#ctx.state.resources = () => Promise.resolve([...resources]);
  }

  of(urn: string, request: RegisterResourceRequest, inputs: Properties): Provider {
    if (typeof inputs["__provider"] === "string") return this.#dynamic(inputs["__provider"]);
    if (!request.getCustom()) return component;
    return request.getType().startsWith("kubernetes:") ? kubernetes : this.#ofPlugin(urn);
  }

  /** Creates a component of the plugin, which registers itself and its children with the monitor. */
  construct(request: messages.ConstructRequest): Promise<messages.ConstructResponse> {
    return call(this.#plugin.construct, request);
  }

  #dynamic(source: string): Provider {
    const [, file = ""] = /require\("(.+)"\)/.exec(source) ?? [];
    const { createProvider } = load(file) as { createProvider: (ctx: context.RunContext) => unknown };
    const lifecycle = new Lifecycle(createProvider(this.#ctx));
    return {
      async check(olds, news) {
        const { inputs, failures } = await lifecycle.check(olds, news);
        if (failures.length > 0) throw new Error(failures.join("; "));
        return { ...inputs, __provider: source };
      },
      async diff({ id, outputs }, news) {
        const { changes, replaces = [] } = await lifecycle.diff(outputs, news, id);
        if (replaces.length > 0) return "replace";
        return changes === false && outputs["__provider"] === source ? "same" : "update";
      },
    };
  }

  #ofPlugin(urn: string): Provider {
    return {
      check: async (olds, news) => {
        const request = new messages.CheckRequest().setUrn(urn).setOlds(toStruct(olds));
        const reply = await call(this.#plugin.check, request.setNews(toStruct(news)));
        const failures = reply.getFailuresList().map((failure) => failure.getReason());
        if (failures.length > 0) throw new Error(failures.join("; "));
        return fromStruct(reply.getInputs());
      },
      diff: async ({ id, inputs, outputs }, news) => {
        const request = new messages.DiffRequest().setUrn(urn).setId(id).setNews(toStruct(news));
        request.setOldInputs(toStruct(inputs)).setOlds(toStruct(outputs));
        const reply = await call(this.#plugin.diff, request);
        if (reply.getReplacesList().length > 0) return "replace";
        return reply.getChanges() === messages.DiffResponse.DiffChanges.DIFF_NONE ? "same" : "update";
      },
    };
  }
}

/** The engine compares the inputs of a component. */
const component = comparingInputs(wire);

/** A fake of the Kubernetes plugin, which does not store empty `volumes` or `volumeMounts`. */
const kubernetes = comparingInputs((inputs) =>
  JSON.parse(JSON.stringify(wire(inputs)), (key, value: unknown) =>
    /^volume(s|Mounts)$/.test(key) && isDeepStrictEqual(value, []) ? undefined : value,
  ),
);

function comparingInputs(normalize: (inputs: Properties) => unknown): Provider {
  return {
    check: (_olds, news) => Promise.resolve(news),
    diff: ({ inputs }, news) =>
      Promise.resolve(isDeepStrictEqual(normalize(inputs), normalize(news)) ? "same" : "update"),
  };
}

function call<Request, Reply>(
  handler: grpc.handleUnaryCall<Request, Reply>,
  request: Request,
): Promise<Reply> {
  return new Promise((resolve, reject) => {
    handler({ request } as unknown as grpc.ServerUnaryCall<Request, Reply>, (error, reply) => {
      if (error === null) resolve(reply as Reply);
      else reject(new Error(error.details));
    });
  });
}
