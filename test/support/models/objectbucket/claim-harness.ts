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
import { SmallStack } from "../../faults/small-stack";
import type { Properties } from "../../lifecycle";
import { claimProgram, type ClaimOptions, type ClaimEnvironment } from "./claim-program";
import { ClaimWorkflow } from "./workflow";

/** Creates one stack per claim, and reads the claims' objects from the API server. */
export class ClaimHarness {
  constructor(
    readonly workflow: ClaimWorkflow,
    readonly namespace = workflow.namespace,
  ) {}

  static async start(): Promise<ClaimHarness> {
    return new ClaimHarness(await ClaimWorkflow.start());
  }

  /** A fixture with the same servers and a new namespace. */
  async inNewNamespace(): Promise<ClaimHarness> {
    return new ClaimHarness(this.workflow, await this.workflow.otherNamespace());
  }

  get place(): ClaimEnvironment {
    const { cluster, driver } = this.workflow;
    return { namespace: this.namespace, target: cluster.target, endpoint: driver.fake.endpoint };
  }

  /** An empty stack whose program declares one claim. */
  stack(name: string, options: ClaimOptions = {}): SmallStack {
    return new SmallStack(claimProgram(this.place, name, options));
  }

  /** The same state with an edited program. */
  edited(stack: SmallStack, name: string, options: ClaimOptions): SmallStack {
    return stack.withProgram(claimProgram(this.place, name, options));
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
    const { client } = this.workflow.cluster;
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
    return this.workflow.cluster.client.get(kind, { namespace: this.namespace, name });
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
