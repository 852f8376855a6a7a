import { DriverPool } from "../driver/driver-pool";
import { ClusterPool } from "../kubernetes/cluster-pool";
import { StackIdentity } from "../kubernetes/stack-identity";
import { Writers } from "../kubernetes/writers";
import { KeyedLock } from "../util/locks";
import { Logger } from "../util/logger";
import { AskedReplacements } from "./asked-replacements";
import { DataProtection } from "./data-protection";
import { DefaultClasses } from "./default-classes";
import { DriverNames } from "./driver-names";
import { Drivers } from "./drivers";
import { NextNames } from "./next-names";
import { ObjectsOfRun } from "./objects-of-run";
import { SecretWriters } from "./one-secret";
import { Owners } from "./owners";
import { ProgramPolicies } from "./program-policies";
import { RevokeWords } from "./revoke-words";
import { Rotations } from "./rotations";
import { RunOwnership } from "./run-ownership";
import { Successions } from "./successions";

/**
 * The services and state that all resources share during one preview or update.
 *
 * Pulumi passes a provider one resource at a time, but safe deletion needs more: after a rename, for example, the old
 * resource is deleted although the new one uses the same bucket.
 */
export class RunContext {
readonly log = new Logger();
readonly clusters = new ClusterPool(this.log);
readonly connections = new DriverPool(this.log);
/** Serializes changes to a finalizer that several resources share. */
readonly objectLocks = new KeyedLock();

// Identity of the stack and its drivers.
readonly identity = new StackIdentity();
readonly drivers = new Drivers();
readonly driverNames = new DriverNames();
readonly ownerSeeds = new Owners();

// Which resource uses which backend or Kubernetes object.
readonly buckets = new RunOwnership(this.drivers);
readonly accounts = new RunOwnership(this.drivers);
readonly objectUsage = new ObjectsOfRun();
readonly objectWriters = new Writers(this.clusters);
readonly secretWriters = new SecretWriters();
readonly defaultClasses = new DefaultClasses(this.clusters);

// Program settings that `delete` and `diff` do not receive.
readonly deletionPolicies = new ProgramPolicies();
readonly dataProtection = new DataProtection();
readonly revokePolicies = new RevokeWords();

// Replacements in progress.
readonly bucketReplacements = new AskedReplacements();
readonly accountReplacements = new Successions();
readonly replacementNames = new NextNames();
readonly rotations = new Rotations();
}
