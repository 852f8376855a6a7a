import type * as pulumi from "@pulumi/pulumi";
import { CosiError } from "../../provider/util/errors";
import { select } from "../../provider/util/select";
import * as app from "../app";
import * as deployment from "../deployment";
import { Installations } from "../kubernetes/installation";
import { bothSet, ProblemError } from "../kubernetes/validation";
import * as objectbucket from "../objectbucket";
import * as objectstorage from "../objectstorage";
import * as installations from "./installations";
import { Installation } from "./installations";

type Args = Record<string, unknown>;

interface ComponentClass {
  readonly __pulumiType: string;
  new (name: string, args: Args, opts: pulumi.ComponentResourceOptions): pulumi.ComponentResource;
}

const classes = new Map(
  [app, objectstorage, objectbucket, deployment, installations]
    .flatMap((module): unknown[] => Object.values(module))
    .filter((one): one is ComponentClass => typeof one === "function" && "__pulumiType" in one)
    .map((one) => [one.__pulumiType, one]),
);

/** A component of this run. */
export interface Constructed {
  readonly type: string;
  readonly component: pulumi.ComponentResource;
  /** The module whose installation it uses. An AppBucket with a driver has none. */
  readonly module: string | undefined;
  readonly installation: Constructed | undefined;
}

/** What a program asks for. */
export interface Declaration {
  readonly type: string;
  readonly name: string;
  readonly args: Args;
  readonly opts: pulumi.ComponentResourceOptions;
  /** The components among the arguments. */
  readonly references: readonly Constructed[];
}

/**
 * Creates the components of one program. They arrive in no fixed order, so each must name the Installation of its
 * cluster, where TypeScript relies on an earlier call to `install`.
 */
export class Catalog {
  /** For each module, whether the stack's cluster has an Installation, and the first component that showed it. */
  readonly #stackCluster = new Map<string, { readonly isInstalled: boolean; readonly name: string }>();

  constructor() {
    Installations.isOrdered = false;
  }

  create({ type, name, args, opts, references }: Declaration): Constructed {
    const Component = classes.get(type);
    if (Component === undefined) throw new Error(`there is no class for ${type}`);
    const [ownCluster] = Object.keys(select(args, ["kubeconfig", "context"]));
    // An additional bucket, which is inside a list, may belong to another cluster.
    const related = references.find(
      ({ component }) => !(component instanceof Installation) && Object.values(args).includes(component),
    );
    const module = moduleOf(type, args) ?? related?.module;
    if (Component.prototype instanceof Installation) {
      if (opts.ignoreChanges?.length)
        throw new CosiError("UnsupportedOption", "the ignoreChanges option is not supported. Remove it.");
      if (ownCluster === undefined) this.#useStackCluster(module, name, true);
      return { type, component: new Component(name, args, opts), module, installation: undefined };
    }
    const given = references.find(({ component }) => component instanceof Installation);
    if (ownCluster !== undefined && given !== undefined) throw bothSet(ownCluster, "installation");
    if (ownCluster !== undefined && module !== undefined) {
      throw new ProblemError(
        `${ownCluster} can only be used with driver. Set it on a ${installationType(module)}, and pass that to the bucket as installation.`,
      );
    }
    if (module !== undefined && given !== undefined && given.module !== module)
      throw new ProblemError(`installation is a ${given.type}, but must be a ${installationType(module)}.`);
    const installation = given ?? (ownCluster === undefined ? related?.installation : undefined);
    if (installation === undefined) this.#useStackCluster(module, name, false);
    // An AppBucketAccess inherits the cluster itself, and compares it with its provider.
    const source = type === app.AppBucketAccess.__pulumiType ? given : installation;
    const cluster = source?.component instanceof Installation ? source.component.cluster : {};
    const component = new Component(name, { ...args, installation: undefined, ...cluster }, opts);
    return { type, component, module, installation };
  }

  #useStackCluster(module: string | undefined, name: string, isInstalled: boolean): void {
    if (module === undefined) return;
    const first = this.#stackCluster.getOrInsert(module, { isInstalled, name });
    if (first.isInstalled === isInstalled) return;
    const [installation, component] = isInstalled ? [name, first.name] : [first.name, name];
    throw new ProblemError(
      `the ${installationType(module)} ${installation} sets up the stack's cluster, but ${component} does not use it. ` +
        `Pass it to ${component} as installation.`,
    );
  }
}

function moduleOf(type: string, args: Args): string | undefined {
  const [, module] = type.split(":");
  if (module !== "index") return module;
  if (args["bucketClassName"] !== undefined) return "objectstorage";
  return args["storageClassName"] === undefined ? undefined : "objectbucket";
}

function installationType(module: string): string {
  return `cosi:${module}:Installation`;
}
