import { accountNameOf } from "../../drivers/s3/contracts/cosi-2020-07/account-name";
import { plainUserName } from "../../drivers/s3/core/user-names";
import { ownerOf } from "../../provider/contracts/metadata";
import { resourceTypes, typeName } from "../../provider/models/descriptors";
import { resourcesIn, withoutSecretWrappers } from "../exported-state";
import { waitingKeys } from "../review/old-keys";
import { readState } from "../review/preview";
import { grantsAtCreate, nameOfUrn, typeOfUrn } from "../review/resources";
import { containsHidden, hiddenOrValue, isHidden, knownProperties, readable } from "../review/values";
import { originOf } from "../../provider/contracts/origin";
import type { StoredDriver } from "./stack-driver";

/** A resource that refers to a bucket or an account. */
export interface StateResource {
  readonly urn: string;
  /** The store must have recorded one of these. Undefined for an adopted resource, or if the state hides them. */
  readonly owners: readonly string[] | undefined;
  /** When the account was replaced, if it has a waiting key. */
  readonly replacedAt?: string | undefined;
}

/** The buckets, accounts and owners of the given states. */
export class States {
  /** By bucket name. */
  readonly buckets = new Index();
  /** By user name, in the form of {@link plainUserName}. */
  readonly users = new Index();
  /** By the account name of the grant, which is known even if the grant was interrupted. */
  readonly grants = new Index();
  /** By bucket name: the `cosi-2020-02` buckets, whose user names are secret. */
  readonly bucketAccounts = new Index();
  /** The `project/stack` of each owner. */
  readonly owners = new Map<string, string>();
  readonly drivers: StoredDriver[] = [];
  readonly warnings: string[] = [];
  /** An encrypted value identifies a resource or configures a store. */
  needsSecrets = false;
  /** The command has exported the state itself, so it can also read the stack's configuration. */
  isFromPulumi = false;

  /**
   * Adds the output of `pulumi stack export`, or a checkpoint file of a state backend.
   *
   * @throws InputError
   */
  add(text: string, source: string): void {
    const resources = Object.values(resourcesIn(text, source)).flat().map(withoutSecretWrappers);
    const hidden = resources.filter((resource) => !this.#addResource(resource));
    this.needsSecrets ||=
      hidden.length > 0 || this.drivers.some(({ properties }) => containsHidden(properties["s3"]));
    if (resources.length === 0) {
      this.warnings.push(
        `${source} has no resources. Buckets that a destroyed stack retained are listed as other-stack.`,
      );
    } else if (hidden.length > 0) {
      this.warnings.push(
        `${source} has ${hidden.length} resource(s) with a secret driver, id or waiting key, so some statuses may be wrong. ` +
          "Pipe in pulumi stack export --show-secrets with --state -.",
      );
    }
  }

  /** @returns false if a value that identifies the resource is encrypted. */
  #addResource(resource: Readonly<Record<string, unknown>>): boolean {
    const urn = String(resource["urn"]);
    const type = typeOfUrn(urn);
    const descriptor = resourceTypes.get(type);
    if (descriptor === undefined || typeName(type).startsWith("Deployment")) return true;
    const state = readState(resource, type);
    const properties = knownProperties(state);
    const at = (path: string) => hiddenOrValue(properties, path);
    const texts = (...paths: string[]) => paths.flatMap((path) => readable(at(path)) ?? []);

    // The Driver and the stack id outlive the buckets that were removed from the program.
    const { project = "", stack = "" } = originOf(urn);
    const [stackId] = texts("objects.kubernetes.stackId", "kubernetes.stackId", "stackId");
    const [seed] = texts("driver.ownerSeed", "driver.seed", "seed");
    const source = stackId ?? seed;
    const owner = source === undefined ? undefined : ownerOf({ seed: source });
    if (owner !== undefined) this.owners.set(owner, `${project}/${stack}`);
    if (typeName(type) === "Driver" && at("s3") !== undefined)
      this.drivers.push({ path: `${project}/${stack}/${nameOfUrn(urn)}`, properties });
    if (descriptor.manages === undefined) return true;

    const isAdopted =
      descriptor.controlled !== undefined ||
      at("adopted") === true ||
      at("existingAccount") !== undefined ||
      (at("existingBucketId") !== undefined && at("takeOwnershipFrom") === undefined);
    // A resource that was moved from another stack keeps that owner in the store.
    const former: unknown[] = [at("__formerOwners")].flat();
    const owners = owner === undefined ? undefined : [owner, ...former.flatMap((one) => readable(one) ?? [])];
    const entry = { urn, owners: isAdopted ? undefined : owners };
    // The resource id of a bucket or an access is the name that was sent to the driver.
    const sent = descriptor.controlled === undefined ? (readable(state.id) ?? texts("name")[0]) : undefined;
    if (descriptor.manages === "data") {
      const name = texts("bucketId", "bucketName")[0] ?? sent;
      this.buckets.add(name, entry);
      if (grantsAtCreate(state)) this.bucketAccounts.add(name, { urn, owners });
      return name !== undefined ? !isHidden(at("driver")) : !isHidden(at("bucketName"));
    }
    const [accountId] = texts("accountId");
    const [bucketId] = texts("bucketId");
    const addAccount = (id: string | undefined, name: string | undefined, owned: StateResource) => {
      this.users.add(id && plainUserName(id), owned);
      this.grants.add(name, owned);
      if (name !== undefined && bucketId !== undefined) this.grants.add(accountNameOf(bucketId, name), owned);
    };
    addAccount(accountId, sent, entry);
    for (const old of waitingKeys(state))
      addAccount(old.accountId, sent && old.name, { ...entry, replacedAt: old.since });
    if (isHidden(at("driver")) || isHidden(at("retiredAccounts"))) return false;
    return sent !== undefined || !isHidden(at("accountId"));
  }
}

class Index {
  readonly #byName = new Map<string, StateResource[]>();

  add(name: string | undefined, resource: StateResource): void {
    if (name !== undefined) this.#byName.set(name, [...this.get(name), resource]);
  }

  get(name: string | undefined): readonly StateResource[] {
    return (name === undefined ? undefined : this.#byName.get(name)) ?? [];
  }
}
