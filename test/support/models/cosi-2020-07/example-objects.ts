import { readBucket, readStatus } from "../../../../provider/models/cosi-2020-07/records";
import { objectKinds202007, type Cluster } from "../../kubernetes/cluster";
import { ExampleObjects } from "../../examples/objects";
import { kinds } from "./crds";

/** The Bucket fields that the example tests read. */
export interface BucketView {
  readonly phase: string;
  readonly bindings: readonly string[];
  readonly finalizers: readonly string[];
  readonly isDeleted: boolean;
}

/** Reads the proposal's objects from a cluster. */
export class ExampleObjects202007 extends ExampleObjects {
  constructor(cluster: Cluster) {
    super(cluster, objectKinds202007);
  }

  /** @returns `undefined` if there is none. */
  async bucket(name: string): Promise<BucketView | undefined> {
    const object = await this.cluster.client.get(kinds.bucket, { name });
    if (object === undefined) return undefined;
    return {
      phase: readStatus(object).phase,
      bindings: readBucket(object).bindings,
      finalizers: object.metadata.finalizers ?? [],
      isDeleted: object.metadata.deletionTimestamp !== undefined,
    };
  }
}
