import { isDeepStrictEqual, promisify } from "node:util";
import * as grpc from "@grpc/grpc-js";
import { runtime } from "@pulumi/pulumi";
import { ConstructRequest } from "@pulumi/pulumi/proto/provider_pb";
import { ResourceMonitorService } from "@pulumi/pulumi/proto/resource_grpc_pb";
import {
  RegisterResourceResponse,
  SupportsFeatureResponse,
  type RegisterResourceRequest,
  type SupportsFeatureRequest,
} from "@pulumi/pulumi/proto/resource_pb";
import { Empty } from "google-protobuf/google/protobuf/empty_pb";
import { toStruct } from "../../../provider/plugin/properties";
import { errorText } from "../../../provider/util/error-text";
import { isRecord, secretOutput } from "../../../provider/util/values";
import { wire, type Properties } from "../../support/lifecycle";
import type { State } from "../support/sandbox";
import type { Change, Providers, Stored } from "./providers";

/** The stack of every fixture. */
export const names = { organization: "organization", project: "program", stack: "test" };

/** Without `aliasSpecs`, the SDK resolves aliases to URNs itself. Transforms are accepted, but never called. */
const features = [
  "secrets",
  "resourceReferences",
  "outputValues",
  "deletedWith",
  "replaceWith",
  "transforms",
];

interface Entry extends Partial<Stored> {
  readonly urn: string;
  readonly type: string;
  readonly delete?: boolean;
  readonly initErrors?: readonly string[];
  readonly replacementTrigger?: unknown;
}

/** A fake of the resource monitor of Pulumi's engine, for one preview of an existing stack. */
export class PreviewMonitor {
  address = "";
  readonly #server = new grpc.Server();
  readonly #steps: string[] = [];
  /** The entries that the program has not registered, by URN. */
  readonly #remaining: Map<string, Entry>;

  constructor(
    state: State,
    private readonly providers: Providers,
  ) {
    const entries = JSON.parse(JSON.stringify(state.deployment.resources), withSecretWrappers) as Entry[];
    // The CLI lists no step for a default provider, or for a resource that has already been replaced.
    const listed = entries.filter((entry) => !entry.delete && !entry.type.startsWith("pulumi:providers:"));
    this.#remaining = new Map(listed.map((entry) => [entry.urn, entry]));
  }

  /** The planned changes, as `Sandbox.preview` lists them. A resource that cannot be planned has an `error` step. */
  get steps(): string[] {
    return [...this.#steps, ...[...this.#remaining.keys()].map((urn) => `delete ${urn}`)].sort();
  }

  async start(): Promise<void> {
    this.#server.addService(ResourceMonitorService, {
      supportsFeature: unary((request: SupportsFeatureRequest) =>
        new SupportsFeatureResponse().setHassupport(features.includes(request.getId())),
      ),
      registerResource: unary((request: RegisterResourceRequest) => this.#register(request)),
      registerResourceOutputs: unary(() => new Empty()),
    });
    const bind = promisify(this.#server.bindAsync.bind(this.#server));
    this.address = `127.0.0.1:${await bind("127.0.0.1:0", grpc.ServerCredentials.createInsecure())}`;
  }

  stop(): void {
    this.#server.forceShutdown();
  }

  async #register(request: RegisterResourceRequest): Promise<RegisterResourceResponse> {
    const urn = urnOf(request);
    const response = new RegisterResourceResponse().setUrn(urn);
    try {
      if (request.getRemote())
        return response.setObject((await this.providers.construct(this.#construction(request))).getState());
      const { id, outputs } = await this.#plan(urn, request);
      return response.setId(id).setObject(toStruct(outputs));
    } catch (error) {
      this.#steps.push(`error ${urn}: ${errorText(error)}`);
      return response;
    }
  }

  /** A preview returns the stored outputs of an unchanged resource, and the inputs of any other. */
  async #plan(urn: string, request: RegisterResourceRequest): Promise<Omit<Stored, "inputs">> {
    const given: Properties = request.getObject()?.toJavaScript() ?? {};
    const provider = this.providers.of(urn, request, given);
    const [entry] = [urn, ...request.getAliasurnsList()].flatMap((each) => this.#remaining.get(each) ?? []);
    let step: Change | "create" = "create";
    if (entry !== undefined) {
      this.#remaining.delete(entry.urn);
      const old = { id: "", inputs: {}, outputs: {}, ...entry };
      const inputs = await provider.check(old.inputs, given);
      step = isTriggered(entry, request) ? "replace" : await provider.diff(old, inputs);
      if (step === "same" && entry.initErrors === undefined) return old;
      if (step !== "replace") {
        this.#steps.push(`update ${urn}`);
        return { id: old.id, outputs: inputs };
      }
    }
    this.#steps.push(`${step} ${urn}`);
    return { id: "", outputs: await provider.check({}, given) };
  }

  #construction(request: RegisterResourceRequest): ConstructRequest {
    return new ConstructRequest()
      .setOrganization(names.organization)
      .setProject(names.project)
      .setStack(names.stack)
      .setDryrun(true)
      .setMonitorendpoint(this.address)
      .setParent(request.getParent())
      .setType(request.getType())
      .setName(request.getName())
      .setInputs(request.getObject());
  }
}

function urnOf(request: RegisterResourceRequest): string {
  const parents = request.getParent().split("::").slice(2, 3);
  const types = [...parents.filter((type) => type !== runtime.rootPulumiStackTypeName), request.getType()];
  return `urn:pulumi:${names.stack}::${names.project}::${types.join("$")}::${request.getName()}`;
}

/** Adding or removing a trigger replaces nothing. */
function isTriggered({ replacementTrigger }: Entry, request: RegisterResourceRequest): boolean {
  const { old, now } = wire({
    old: replacementTrigger ?? null,
    now: request.getReplacementTrigger()?.toJavaScript() ?? null,
  });
  return old !== null && now !== null && !isDeepStrictEqual(old, now);
}

/** A reviver for an export with `--show-secrets`. */
export function withSecretWrappers(_key: string, value: unknown): unknown {
  return isRecord(value) && runtime.specialSigKey in value && typeof value["plaintext"] === "string"
    ? secretOutput(JSON.parse(value["plaintext"], withSecretWrappers))
    : value;
}

function unary<Request, Reply>(
  reply: (request: Request) => Promise<Reply> | Reply,
): grpc.handleUnaryCall<Request, Reply> {
  return ({ request }, done) => {
    void Promise.resolve(reply(request)).then((value) => {
      done(null, value);
    });
  };
}
