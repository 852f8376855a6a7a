import { DriverPool } from "../driver/driver-pool";
import { ClusterPool } from "../kubernetes/cluster-pool";
import { StackIdentity } from "../kubernetes/stack-identity";
import type { KubernetesTarget, SecretTarget } from "../kubernetes/target";
import { ObjectWriters } from "../kubernetes/writers";
import type { CosiError } from "../util/errors";
import { KeyedLock } from "../util/locks";
import { Logger } from "../util/logger";
import { ControllerObjects } from "./controller-objects";
import { AccessRecords } from "./access-records";
import { ResourceRecords } from "./resource-records";
import { DefaultClasses } from "./default-classes";
import { DriverNames, Drivers, OwnerSeeds } from "./drivers";
import { ObjectUsage } from "./object-usage";
import { SecretWriters } from "./secret-writers";
import { SettingWriters } from "./setting-writers";
import { RevokePolicies } from "./revoke-policies";
import { BucketRecords } from "./store-records";
import { OwnershipIndex } from "./ownership";
import { FormerBuckets } from "./former-buckets";
import { StackState } from "./stack-state";
import { Origins } from "./origins";

/**
 * The services and state that all resources share during one preview or update.
 *
 * Pulumi passes a provider one resource at a time, but safe deletion needs more: after a rename, for example, the old
 * resource is deleted although the new one uses the same bucket.
 */
export class RunContext {
  readonly log = new Logger();
  readonly clusters = new ClusterPool(this.log);
  readonly connections = new DriverPool(this.log, this.clusters);
  /** Serializes changes to a finalizer that several resources share. */
  readonly objectLocks = new KeyedLock();

  // Identity of the stack and its drivers.
  readonly identity = new StackIdentity();
  readonly drivers = new Drivers();
  readonly driverNames = new DriverNames();
  readonly ownerSeeds = new OwnerSeeds();
  readonly origins = new Origins();
  readonly state = new StackState();
  /** From the state of unchanged Driver resources, by seed. */
  readonly recordedCapabilities = new Map<string, readonly string[] | undefined>();
  /** The kind of store that each Driver has recorded, by seed. */
  readonly recordedProducts = new Map<string, string | undefined>();
  /** The seeds of the Drivers that have reported the extension, in this run or an earlier one. */
  readonly extensionDrivers = new Set<string>();
  /** From the drivers themselves, by connection. */
  readonly reportedCapabilities = new Map<object, Promise<readonly string[]>>();
  /** Why a store could not be asked, by connection. */
  readonly unreachableStores = new Map<object, CosiError>();

  // Which resource uses which backend or Kubernetes object.
  readonly buckets = new OwnershipIndex(this.drivers);
  readonly accounts = new OwnershipIndex(this.drivers);
  readonly bucketRecords = new BucketRecords();
  readonly objectUsage = new ObjectUsage();
  readonly objectWriters = new ObjectWriters(this.clusters);
  readonly secretWriters = new SecretWriters();
  readonly settingWriters = new SettingWriters(this.drivers);
  readonly defaultClasses = new DefaultClasses(this.clusters);
  /** URNs of the existing components whose cluster is not that of their provider. */
  readonly conflictingComponents = new Set<string>();

  // Program settings that `delete` and `diff` do not receive.
  readonly records = new ResourceRecords();
  readonly accesses = new AccessRecords();
  readonly revokePolicies = new RevokePolicies();
  /** By the name and parent of a bucket or an access. */
  readonly secretTargets = new Map<string, SecretTarget | undefined>();
  /** By the URN of the Secret's component, below the stack. */
  readonly deletedSecretClusters = new Map<string, KubernetesTarget>();
  /** The controller check by `<apiVersion>/<namespace>`. `null` means `allowController`. */
  readonly controllerChecks = new Map<string, string | null>();

  // Replacements in progress.
  readonly formerBuckets = new FormerBuckets(this.records, this.log);
  readonly controllerObjects = new ControllerObjects();
}
