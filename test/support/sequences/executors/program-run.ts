import { createRequire } from "node:module";
import { setImmediate as nextTurn } from "node:timers/promises";
import * as pulumi from "@pulumi/pulumi";
import { Callback } from "@pulumi/pulumi/proto/callback_pb";
import {
  ReadResourceResponse,
  RegisterResourceResponse,
  type ReadResourceRequest,
  type RegisterResourceRequest,
} from "@pulumi/pulumi/proto/resource_pb";
import { Struct } from "google-protobuf/google/protobuf/struct_pb";
import { wire, type Properties } from "../../lifecycle";
import type { Declaration, Invocation } from "./executor";

const load = createRequire(__filename);
const declare = load("./declare.cjs") as (declarations: readonly Declaration[]) => void;
// The SDK omits these functions from its type declarations.
const { withLocalStorage, getStore } = load("@pulumi/pulumi/runtime/state") as {
  withLocalStorage: <T>(action: () => T) => T;
  getStore: () => object;
};
const { waitForRPCs } = load("@pulumi/pulumi/runtime/settings") as { waitForRPCs: () => Promise<void> };

// The SDK captures a stack trace for every promise and resource, which takes most of a program's time. Its wrapper also
// delays each promise by two turns, and so does this one, so that resources are registered in the same order.
Object.assign(load("@pulumi/pulumi/runtime/debuggable") as object, {
  debuggablePromise: (promise: Promise<unknown>) => promise.then().then(),
});
Object.assign(load("@pulumi/pulumi/runtime/stackTrace") as object, { getStackTrace: () => [] });

/** A resource as the program declares it. */
export interface Goal {
  readonly urn: string;
  readonly type: string;
  readonly parent: string;
  readonly aliases: readonly string[];
  readonly isCustom: boolean;
  readonly inputs: Properties;
  /** URNs, including those of the parent and of `replaceWith`. */
  readonly dependencies: readonly string[];
  readonly propertyDependencies: Readonly<Record<string, readonly string[]>>;
  readonly replaceWith: readonly string[];
  readonly deleteBeforeReplace: boolean | undefined;
  readonly retainOnDelete?: boolean;
  readonly ignoreChanges?: readonly string[];
  readonly replacementTrigger?: unknown;
}

export interface Registration {
  readonly goal: Goal;
  /** Set if the program only reads the resource. */
  readonly readId?: string;
  /** Resolves the resource's outputs in the program. Without `outputs`, its create was skipped and they are unknown. */
  readonly respond: (id: string, outputs?: Properties) => void;
}

/** Runs a program with the real SDK in this process, and queues its resource registrations. */
export class ProgramRun {
  readonly #registrations: Registration[] = [];
  /** The former URNs of the resources that an alias has renamed in this run. */
  readonly renamed = new Map<string, string>();
  readonly #transforms: pulumi.ResourceTransform[] = [];
  #end: { readonly error?: unknown } | undefined;

  constructor(
    private readonly stack: string,
    invocation: Pick<Invocation, "program" | "leaveData" | "resumeData" | "startEmpty">,
    isPreview: boolean,
  ) {
    withLocalStorage(() => this.#run(invocation, isPreview)).then(
      () => (this.#end = {}),
      (error: unknown) => (this.#end = { error }),
    );
  }

  /** An error in an `apply` surfaces as an unhandled rejection, which fails a real program too. */
  fail(error: unknown): void {
    if (this.#end === undefined || !("error" in this.#end)) this.#end = { error };
  }

  get hasFinished(): boolean {
    return this.#end !== undefined;
  }

  /** The next registration, or `undefined` if the program has finished or is waiting for outputs. */
  async next(): Promise<Registration | undefined> {
    await nextTurn();
    if (this.#end !== undefined && "error" in this.#end) throw this.#end.error;
    return this.#registrations.shift();
  }

  async #run(
    {
      program,
      leaveData,
      resumeData,
      startEmpty,
    }: Pick<Invocation, "program" | "leaveData" | "resumeData" | "startEmpty">,
    isPreview: boolean,
  ): Promise<void> {
    const unused = () => {
      throw new Error("The simulated engine supports no function calls.");
    };
    const mocks = { newResource: unused, call: unused };
    await pulumi.runtime.setMocks(mocks, "program", this.stack, isPreview, "organization");
    if (leaveData !== undefined) pulumi.runtime.setConfig("cosi:leaveData", JSON.stringify(leaveData));
    if (resumeData !== undefined) pulumi.runtime.setConfig("cosi:resumeData", JSON.stringify(resumeData));
    if (startEmpty !== undefined) pulumi.runtime.setConfig("cosi:startEmpty", startEmpty);

    const registerTransform = (transform: pulumi.ResourceTransform) =>
      new Callback().setToken(String(this.#transforms.push(transform) - 1));
    Object.assign(getStore(), {
      supportsTransforms: true,
      callbacks: { registerTransform, awaitStackRegistrations: () => undefined, shutdown: () => undefined },
    });
    Object.assign(pulumi.runtime.getMonitor() as object, {
      registerResource: this.#register,
      readResource: this.#read,
      registerResourceOutputs: (_request: unknown, done: (error: null, reply: object) => void) => {
        done(null, {});
      },
    });
    await pulumi.runtime.runInPulumiStack(() => {
      declare(program);
      return Promise.resolve();
    });
    await waitForRPCs();
  }

  readonly #register = (
    request: RegisterResourceRequest,
    done: (error: null, response: RegisterResourceResponse) => void,
  ): void => {
    const goal = this.#transformed(request, goalOf(this.stack, request, this.#aliasesOf(request)));
    const respond = (id: string, outputs?: Properties): void => {
      const response = new RegisterResourceResponse().setUrn(goal.urn).setId(id).setObject(structOf(outputs));
      done(null, response.setUnknown(outputs === undefined));
    };
    this.#registrations.push({ goal, respond });
  };

  /** Of all that a resource's transforms return, only `deleteBeforeReplace` is simulated. */
  #transformed(request: RegisterResourceRequest, goal: Goal): Goal {
    let { deleteBeforeReplace } = goal;
    for (const callback of request.getTransformsList()) {
      const opts = { deleteBeforeReplace: deleteBeforeReplace ?? false } as pulumi.CustomResourceOptions;
      const args = { custom: goal.isCustom, type: goal.type, name: request.getName(), props: {}, opts };
      const result = this.#transforms[Number(callback.getToken())]?.(args);
      if (result instanceof Promise)
        throw new Error("The simulated engine supports no asynchronous transform.");
      if (result) ({ deleteBeforeReplace } = result.opts as pulumi.CustomResourceOptions);
    }
    return { ...goal, deleteBeforeReplace };
  }

  /** The resource's own aliases, and the one that it inherits if this run has renamed its parent. */
  #aliasesOf(request: RegisterResourceRequest): string[] {
    const [parent, type, name] = [request.getParent(), request.getType(), request.getName()];
    const own = request.getAliasesList().map((alias) => {
      const spec = alias.getSpec();
      if (spec === undefined) return alias.getUrn();
      const formerParent = spec.getNoparent() ? "" : spec.getParenturn() || parent;
      return urnOf(this.stack, formerParent, spec.getType() || type, spec.getName() || name);
    });
    const nameOf = (urn: string) => urn.split("::").at(-1) ?? "";
    const inherited = [this.renamed.get(parent) ?? []].flat().map((former) => {
      const suffix = name.startsWith(nameOf(parent)) ? name.slice(nameOf(parent).length) : undefined;
      return urnOf(this.stack, former, type, suffix === undefined ? name : nameOf(former) + suffix);
    });
    return [...own, ...inherited];
  }

  readonly #read = (
    request: ReadResourceRequest,
    done: (error: null, response: ReadResourceResponse) => void,
  ): void => {
    const urn = urnOf(this.stack, request.getParent(), request.getType(), request.getName());
    const links = { aliases: [], dependencies: [], propertyDependencies: {}, replaceWith: [] };
    const inputs = wire(request.getProperties()?.toJavaScript());
    this.#registrations.push({
      goal: {
        urn,
        type: request.getType(),
        parent: request.getParent(),
        inputs,
        isCustom: true,
        deleteBeforeReplace: undefined,
        ...links,
      },
      readId: request.getId(),
      respond: (_id, outputs) => {
        done(null, new ReadResourceResponse().setUrn(urn).setProperties(structOf(outputs)));
      },
    });
  };
}

function structOf(properties: Properties = {}): Struct {
  return Struct.fromJavaScript(properties as Parameters<typeof Struct.fromJavaScript>[0]);
}

function urnOf(stack: string, parent: string, type: string, name: string): string {
  const parentType = parent.split("::")[2] ?? pulumi.runtime.rootPulumiStackTypeName;
  const prefix = parentType === pulumi.runtime.rootPulumiStackTypeName ? "" : `${parentType}$`;
  return `urn:pulumi:${stack}::program::${prefix}${type}::${name}`;
}

function goalOf(stack: string, request: RegisterResourceRequest, aliases: readonly string[]): Goal {
  const propertyDependencies: Record<string, string[]> = {};
  request.getPropertydependenciesMap().forEach((entry, key) => {
    propertyDependencies[key] = entry.getUrnsList();
  });
  const replaceWith = request.getReplaceWithList();
  return {
    urn: urnOf(stack, request.getParent(), request.getType(), request.getName()),
    type: request.getType(),
    parent: request.getParent(),
    aliases,
    isCustom: request.getCustom(),
    inputs: wire(request.getObject()?.toJavaScript()),
    dependencies: [request.getParent(), ...request.getDependenciesList(), ...replaceWith],
    propertyDependencies,
    replaceWith,
    retainOnDelete: request.getRetainondelete() === true,
    ignoreChanges: request.getIgnorechangesList(),
    replacementTrigger: wire({ value: request.getReplacementTrigger()?.toJavaScript() })["value"],
    deleteBeforeReplace: request.getDeletebeforereplacedefined()
      ? request.getDeletebeforereplace()
      : undefined,
  };
}
