import { isRecord } from "../../../../provider/util/values";
import { configMapKind, secretKind, type KubernetesObject } from "../../../../provider/kubernetes/object";
import { objectBucketClaimKind, objectBucketKind } from "../../../../provider/models/objectbucket/kinds";
import { objectBucketNameOf } from "../../../../provider/models/objectbucket/names";
import {
  readClaim,
  readObjectBucket,
  type ClaimRecord,
  type ObjectBucketRecord,
} from "../../../../provider/models/objectbucket/records";
import { cluster as sharedCluster, newNamespace, type Cluster } from "../../kubernetes/shared-cluster";
import type { Properties } from "../../lifecycle";
import { ProgramStack } from "../../program-stack";
import {
  simulatedExecutor,
  type SimulatedExecutor,
  type SimulatedStack,
} from "../../sequences/executors/simulated";
import { quickSettings } from "../../settings";
import { StoringDriver } from "../objectstorage/storing-driver";
import { labelsOfClaim } from "./fixture";
import { installObjectBuckets } from "./workflow";

/** Arguments that override a program's defaults. `undefined` removes a default. */
export interface ClaimOptions {
  readonly driver?: Properties;
  readonly storageClass?: Properties;
  /** With `storageClassName`, the program declares no class. */
  readonly claim?: Properties;
  /** Declares another claim of the class, whose name is `second`. */
  readonly second?: Properties;
}

let stacks = 0;

/** A stack whose program declares a driver, a class with policy Delete, and a claim with a generated bucket name. */
export class ClaimProgram extends ProgramStack {
  /** @param name The name of the stack, and of its class. */
  constructor(
    engine: SimulatedStack,
    readonly name: string,
    private readonly claimName: string,
    private readonly harness: ClaimHarness,
  ) {
    const variables = { KUBECONFIG: harness.cluster.target.kubeconfig ?? "" };
    super(engine, "", { variables }, labelsOfClaim(claimName));
  }

  /** Replaces the program. Options of earlier edits do not remain. */
  edit({ driver, storageClass, claim = {}, second }: ClaimOptions): this {
    const driverArgs = { ...quickSettings(this.harness.driver.fake.endpoint), ...driver };
    const classArgs = {
      name: this.name,
      reclaimPolicy: "Delete",
      parameters: { tier: "gold" },
      ...storageClass,
    };
    const declaresClass = !("storageClassName" in claim);
    const declareClaim = (name: string, args: Properties): string => {
      const all = {
        namespace: this.harness.namespace,
        ...(!("bucketName" in args || "bucketName" in classArgs.parameters) && { generateBucketName: name }),
        labels: { team: "shop" },
        annotations: { note: "of the user" },
        ...args,
      };
      return `new ObjectBucketClaim("${name}", { ${declaresClass ? "storageClass" : "driver"}, ...${JSON.stringify(all)} });`;
    };
    this.program = `
      const { ObjectBucketClaim, StorageClass } = cosi.objectbucket;
      const driver = new cosi.Driver("store", ${JSON.stringify(driverArgs)});
      ${declaresClass ? `const storageClass = new StorageClass("gold", { driver, ...${JSON.stringify(classArgs)} });` : ""}
      ${declareClaim(this.claimName, claim)}
      ${second === undefined ? "" : declareClaim("second", second)}`;
    return this;
  }
}

/** Creates one stack of the simulated engine per claim, and reads the claims' objects from the API server. */
export class ClaimHarness {
  private constructor(
    readonly cluster: Cluster,
    readonly driver: StoringDriver,
    private readonly executor: SimulatedExecutor,
    readonly namespace: string,
  ) {}

  /** The defaults are the shared cluster with the CRDs installed, a new driver and a new namespace. */
  static async start(
    given: Partial<Pick<ClaimHarness, "cluster" | "driver" | "namespace">> = {},
  ): Promise<ClaimHarness> {
    const cluster = given.cluster ?? (await sharedCluster());
    if (given.cluster === undefined) await installObjectBuckets(cluster);
    return new ClaimHarness(
      cluster,
      given.driver ?? (await new StoringDriver().start()),
      await simulatedExecutor(),
      given.namespace ?? (await newNamespace(cluster)),
    );
  }

  async stop(): Promise<void> {
    await this.executor.stop();
    this.driver.fake.stop();
  }

  /** A harness with the same servers and a new namespace. */
  async inNewNamespace(): Promise<ClaimHarness> {
    return new ClaimHarness(this.cluster, this.driver, this.executor, await newNamespace(this.cluster));
  }

  /** An empty stack. It has its own class, because a class belongs to one stack. */
  async stack(claimName: string, options: ClaimOptions = {}): Promise<ClaimProgram> {
    const name = `gold-${process.pid}-${++stacks}`;
    return new ClaimProgram(await this.executor.createStack(name), name, claimName, this).edit(options);
  }

  async claim(name: string): Promise<ClaimRecord | undefined> {
    const found = await this.claimObject(name);
    return found === undefined ? undefined : readClaim(found);
  }

  claimObject(name: string): Promise<KubernetesObject | undefined> {
    return this.#get(objectBucketClaimKind, name);
  }

  async objectBucket(name: string): Promise<ObjectBucketRecord | undefined> {
    const found = await this.objectBucketObject(name);
    return found === undefined ? undefined : readObjectBucket(found);
  }

  objectBucketObject(name: string): Promise<KubernetesObject | undefined> {
    const { namespace } = this;
    const { client } = this.cluster;
    return client.get(objectBucketKind, { name: objectBucketNameOf({ namespace, name }) });
  }

  secret(name: string): Promise<KubernetesObject | undefined> {
    return this.#get(secretKind, name);
  }

  configMap(name: string): Promise<KubernetesObject | undefined> {
    return this.#get(configMapKind, name);
  }

  /** All four objects of a claim, by their kinds. */
  async objects(name: string): Promise<Record<string, KubernetesObject | undefined>> {
    return {
      claim: await this.claimObject(name),
      objectBucket: await this.objectBucketObject(name),
      secret: await this.secret(name),
      configMap: await this.configMap(name),
    };
  }

  /** Which of the claim's four objects still exist. */
  async remainingObjects(name: string): Promise<string[]> {
    const found = Object.entries(await this.objects(name));
    return found.filter(([, object]) => object !== undefined).map(([kind]) => kind);
  }

  #get(kind: typeof secretKind, name: string): Promise<KubernetesObject | undefined> {
    return this.cluster.client.get(kind, { namespace: this.namespace, name });
  }
}

/** The data of a Secret as plain text. */
export function decodedData(secret: KubernetesObject | undefined): Record<string, string> {
  const data = isRecord(secret?.["data"]) ? secret["data"] : {};
  return Object.fromEntries(
    Object.entries(data).map(([key, value]) => [key, Buffer.from(String(value), "base64").toString()]),
  );
}

export function specOf(object: KubernetesObject | undefined): Properties {
  return (object?.["spec"] ?? {}) as Properties;
}
