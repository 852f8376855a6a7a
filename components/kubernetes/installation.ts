import * as pulumi from "@pulumi/pulumi";
import { argumentsProblem } from "../../provider/pulumi/inputs/arguments";
import type { DescribedArguments } from "../../provider/pulumi/inputs/described";
import { CustomResourceDefinitions } from "../../provider/resources/kubernetes/custom-resource-definitions-resource";
import type { DeepInput } from "../../provider/kubernetes/deep-input";
import type { KubernetesTarget } from "../../provider/kubernetes/target";
import { clusterProvider, protectKubeconfig, stackProvider } from "./providers";

/**
 * The cluster that a component writes to. A kubernetes provider, the component's own (option `provider` or `providers`)
 * or a parent's, does not decide it: dynamic resources cannot see what a provider connects to, so `kubeconfig` or
 * `context` is required beside it. A provider of the component's own then writes the custom resources; it must be for the
 * same cluster, which nothing checks. A parent's is not used. If the component has neither `kubeconfig` nor `context`, the
 * stack's `kubernetes:cluster` and `kubernetes:renderYamlToDirectory` are refused, as only @pulumi/kubernetes obeys them.
 */
export interface ClusterArgs {
  /**
   * Text of a kubeconfig, which is kept as a secret, or the path of one. It is used to write status, finalizers, Secrets and
   * definitions, and also the custom resources, unless the component has a kubernetes provider of its own.
   *
   * @default the stack's `kubernetes:kubeconfig`, else what the environment says when the command runs
   */
  kubeconfig?: pulumi.Input<string>;
  /**
   * Context of the kubeconfig.
   *
   * @default the stack's `kubernetes:context`, else the current context
   */
  context?: pulumi.Input<string>;
}

/** Options of every API model for its definitions. */
export interface DefinitionsArgs extends ClusterArgs {
  /**
   * Pulumi name of the resources that this cluster's components share. Set it for each cluster of a program that has
   * several, so that removing or reordering clusters does not affect the others. In an existing stack, use the current
   * name of the cluster's `CustomResourceDefinitions` resource, as `pulumi stack` lists it.
   *
   * @default the module's name for the first cluster, then `<module>-<context>` or `<module>-<position>`
   */
  resourceName?: string;
  /**
   * When the stack is destroyed, delete the custom resource definitions that it created, unless an object of their kinds is
   * left. Otherwise they stay, whoever created them.
   *
   * @default false
   */
  removeCrds?: pulumi.Input<boolean>;
  /**
   * The id that this stack had in a state that was lost: the value of the annotation `pulumi-cosi/stack-id` of its objects.
   * Objects that carry it, and this stack's name, are taken into the present state as they are, each by the component that
   * wrote it. Never give the id of a stack that still has its state: both would own the same data. The preview refuses
   * anything that is not a UUID.
   *
   * @default the one in the state, or a random one if there is none
   */
  stackId?: pulumi.Input<string>;
  /**
   * Confirms a move to a rebuilt cluster: the UID of its `kube-system` namespace. `pulumi up --refresh` then recreates the
   * stack's objects there, with the same buckets and keys. Any other cluster is still rejected. The option can be removed
   * after that update.
   *
   * @default the cluster that the state records
   */
  clusterUid?: pulumi.Input<string>;
}

/** The shared part of a program's components of one API model, on one cluster. */
export interface Installation {
  /** Name of the API model. */
  readonly model: string;
  readonly definitions: CustomResourceDefinitions;
  /** For dynamic resources; it names the cluster that the definitions were recorded in. */
  readonly target: DeepInput<KubernetesTarget>;
  /** For custom resources; `undefined` for Pulumi's default provider. */
  readonly provider: pulumi.ProviderResource | undefined;
  /** `<organization>/<project>/<stack>`. */
  readonly owner: string;
  readonly conflictingDeployment: string | undefined;
}

/** What a set-up needs besides the cluster. */
export interface SetUp {
  /** Name of the API model. */
  readonly model: string;
  /** Name of a Deployment that must not run, since it would act on the same objects. @default none */
  readonly conflictingDeployment?: string | undefined;
}

interface Entry {
  readonly name: string;
  readonly kubeconfig: unknown;
  readonly context: unknown;
  readonly installation: Installation;
}

/**
 * Refuses options that a module's `install` cannot take.
 *
 * @throws RunError that names each of them.
 */
export function requireOptions(module: string, described: DescribedArguments, args: unknown): void {
  const problem = argumentsProblem(described["install"], args);
  if (problem !== undefined) throw new pulumi.RunError(`${module}.install: ${problem}`);
}

/** What the components of one module share, by cluster: each is set up once in a program. */
export class Installations {
  /** By program: several may run in one process. */
  readonly #programs = new WeakMap<object, Entry[]>();
  readonly #module: string;

  /** @param module Name of the module, as a program writes it: the resources are called so. */
  constructor(module: string) {
    this.#module = module;
  }

  /**
   * Sets up what the components of this program share on a cluster.
   *
   * @throws RunError if it was set up before.
   */
  install(args: DefinitionsArgs, setUp: SetUp): Installation {
    if (this.#find(args) !== undefined) {
      throw new pulumi.RunError(
        `${this.#module}.install was called after the same cluster had been set up; call it once, before the first component`,
      );
    }
    return this.#setUp(args, setUp);
  }

  /** The shared part for a component; the first one that asks sets it up with the default options. */
  of(args: ClusterArgs, defaults: SetUp): Installation {
    return this.#find(args)?.installation ?? this.#setUp(args, defaults);
  }

  #find({ kubeconfig, context }: ClusterArgs): Entry | undefined {
    return this.#entries().find((entry) => entry.kubeconfig === kubeconfig && entry.context === context);
  }

  #entries(): Entry[] {
    const program = pulumi.runtime.getStackResource() ?? pulumi.runtime.getMonitor();
    if (program === undefined) throw new pulumi.RunError("components can only be made in a Pulumi program");
    const known = this.#programs.get(program) ?? [];
    this.#programs.set(program, known);
    return known;
  }

  #setUp(args: DefinitionsArgs, { model, conflictingDeployment }: SetUp): Installation {
    const { kubeconfig, context } = args;
    const name = this.#resourceName(args);
    const owner = `${pulumi.getOrganization()}/${pulumi.getProject()}/${pulumi.getStack()}`;
    const connection = {
      kubeconfig: protectKubeconfig(kubeconfig),
      context,
    };
    const definitions = new CustomResourceDefinitions(name, {
      kubernetes: connection,
      model,
      owner,
      removeCrds: args.removeCrds,
      givenStackId: args.stackId,
      clusterUid: args.clusterUid,
      conflictingDeployment,
    });
    const isOfStack = kubeconfig === undefined && context === undefined;
    if (isOfStack) refuseStackConfig(this.#module);
    const provider = isOfStack
      ? stackProvider(name, definitions)
      : clusterProvider(name, connection, definitions);
    const target = { ...connection, clusterUid: definitions.clusterUid, stackId: definitions.stackId };
    const installation = { model, definitions, target, provider, owner, conflictingDeployment };
    this.#entries().push({ name, kubeconfig, context, installation });
    return installation;
  }

  /** The default names are in released states and must not change. */
  #resourceName({ resourceName, context }: DefinitionsArgs): string {
    const taken = this.#entries().map(({ name }) => name);
    const position = taken.length + 1;
    const byDefault =
      position === 1 ? this.#module : `${this.#module}-${typeof context === "string" ? context : position}`;
    const name: unknown =
      resourceName ?? (taken.includes(byDefault) ? `${byDefault}-${position}` : byDefault);
    if (typeof name !== "string" || name === "") {
      throw new pulumi.RunError(
        `${this.#module}.install: resourceName must be a non-empty string, not an output.`,
      );
    }
    if (taken.includes(name)) {
      throw new pulumi.RunError(
        `${this.#module}.install: the name ${JSON.stringify(name)} is used for two clusters. Give each its own resourceName.`,
      );
    }
    return name;
  }
}

/** Settings of the stack that the default provider of @pulumi/kubernetes obeys, and nothing else can. */
const defaultProvidersOwn = {
  cluster: "choose the cluster by kubernetes:context",
  renderYamlToDirectory: "give the components that are rendered a kubernetes provider of their own",
};

/**
 * Refuses a config with which custom resources would go elsewhere than their status, Secrets and definitions.
 *
 * @throws RunError
 */
function refuseStackConfig(module: string): void {
  const config = new pulumi.Config("kubernetes");
  for (const [key, next] of Object.entries(defaultProvidersOwn)) {
    if ((config.get(key) ?? "") === "") continue;
    throw new pulumi.RunError(
      `${module}: only @pulumi/kubernetes obeys kubernetes:${key} of the stack's config, so it would write its objects ` +
        `elsewhere than the rest. Next: take it out of the config; ${next}`,
    );
  }
}
