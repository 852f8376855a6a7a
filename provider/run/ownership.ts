import { isSameLocation } from "../contracts/metadata";
import { isSameDriver, fingerprint, maybeSameDriver, type DriverFingerprint } from "./driver-fingerprint";
import type { DriverReference } from "../driver/reference";
import type { DeletionPolicy } from "../deletion/decision";
import { containsUnknown, digest } from "../util/values";
import type { Drivers } from "./drivers";
import { describeResource, type ResourceId } from "./resource-id";
import type { Steps } from "./steps";

/** Identifies a bucket or account in the backend. */
export interface OwnedObject {
  readonly driver: DriverReference;
  /** Each id is a path: `[bucket]` or `[bucket, account]`. The id that the driver returned comes last. */
  readonly ids: readonly (readonly string[])[];
  /**
   * The requested name, as a path, if repeating the request may create another object. It identifies the object
   * only until an id is known.
   */
  readonly name?: readonly string[];
  /**
   * The serialized request parameters, if known. A driver does not return the object for other parameters
   * (GRPC-020, GRPC-024).
   */
  readonly terms?: string;
  /** The object was adopted, not created. @default false */
  readonly isGiven?: boolean;
  /** The store that the driver reported for it. With the id, it identifies the object whatever the Driver's settings. */
  readonly store?: string | undefined;
  /** The policy of a resource that owns the object. */
  readonly policy?: DeletionPolicy | undefined;
  /** Drivers that are known to serve another store. */
  readonly distinctFrom?: readonly DriverReference[];
  /** The Driver of the resource's replacement. It may serve the same store, whatever its name and address. */
  readonly movedTo?: DriverReference | undefined;
}

/** A resource that may be using the object, which blocks its deletion. */
export interface PossibleUser {
  /** Names it in a message. */
  readonly resource: string;
  /** Address of the same-named driver at which it has the id. Absent if the resource's request failed. */
  readonly elsewhere?: string;
}

interface Owner extends Pick<OwnedObject, "store" | "policy"> {
  readonly driver: DriverFingerprint;
  readonly reference: DriverReference;
  /** The stored ID of a resource that keeps the object. Absent if it acquired the object in this run. */
  readonly entry?: ResourceId | undefined;
  /** The resource that created the object in this run. */
  readonly creator?: ResourceId;
  /** The program and stored IDs of the resource that adopts the object. */
  readonly adopters?: readonly ResourceId[];
}

/** A resource's request for a name. */
interface NameRequest {
  readonly driver: DriverFingerprint;
  readonly resource: ResourceId | undefined;
  /** Its program and stored IDs. */
  readonly aliases: readonly ResourceId[];
  readonly terms: string | undefined;
}

/** A resource of the program whose backend id is known. */
interface Holder {
  readonly resource: ResourceId;
  /** The name that was sent to the driver; `undefined` if the program gave the id. */
  readonly createdAs: string | undefined;
  /** Deleting the resource deletes the backend object. */
  readonly deletes: boolean;
}

/** `pending` also covers an unknown outcome. `exists` is a rejection with ALREADY_EXISTS. */
type RequestStatus = "pending" | "rejected" | "exists" | "resolved";

type AtDriver<Value> = readonly (Value & { readonly driver: DriverFingerprint })[];

/** The resources that use one name or id, at any driver. */
interface Users {
  owners: readonly Owner[];
  /** Requests that this run has sent. */
  requests: AtDriver<NameRequest & { readonly status: RequestStatus }>;
  /** Requests that the program declares. */
  declared: AtDriver<NameRequest>;
  senders: AtDriver<{ readonly resource: ResourceId }>;
  holders: AtDriver<Holder>;
}

/**
 * Tracks which resources use each backend object. Pulumi deletes an old resource after creating the new one, so
 * `--replace` or a rename without an alias would otherwise delete an object that is still in use.
 *
 * `resource` is an ID in the program, and `entry` one in the state. They differ after a rename with an alias.
 */
export class OwnershipIndex {
  readonly #users = new Map<string, Users>();
  #hasAdopted = false;

  constructor(
    private readonly drivers: Drivers,
    private readonly steps: Steps,
  ) {}

  /**
   * Records that the program wants this object. That protects it even without a successful call, since a
   * response can be lost and a later run can finish the create.
   *
   * @param entry It is remembered for the second `check` of a replacement, which has no state.
   */
  declare(object: OwnedObject, resource: ResourceId, entry: ResourceId): void {
    for (const users of this.#ofName(object)) {
      const request = this.#request(users, object, resource);
      users.declared = withOnly(users.declared, { ...request, aliases: [...request.aliases, entry] });
    }
  }

  /** Reserves a backend name for a resource. @returns The other resource that has already reserved it. */
  reserveName(object: OwnedObject, resource: ResourceId): ResourceId | undefined {
    const { driver } = this.#identify(object);
    for (const users of this.#at(object.ids)) {
      const other = atDriver(users.senders, driver)?.resource ?? resource;
      if (other !== resource) return other;
      users.senders = withOnly(users.senders, { driver, resource });
    }
    return undefined;
  }

  /** Records that a resource has a backend id. @returns The other resources that have this id at the same driver. */
  otherHolders(reference: DriverReference, id: string, holder: Holder): Holder[] {
    const driver = fingerprint(this.drivers, reference);
    return this.#at([[id]]).flatMap((users) => {
      const others = users.holders.filter(({ resource }) => resource !== holder.resource);
      users.holders = [...others, { ...holder, driver }];
      // `check` rejects two resources with one name, so an equal name is the same resource under an alias.
      return others.filter(
        (other) => isSameDriver(other.driver, driver) && other.createdAs !== holder.createdAs,
      );
    });
  }

  /** Call before sending a create or grant. */
  recordRequest(object: OwnedObject, resource: ResourceId): void {
    this.#setStatus(object, resource, "pending");
  }

  /** Records a definite failure. @param exists The driver returned ALREADY_EXISTS. */
  recordRejection(object: OwnedObject, resource: ResourceId, exists: boolean): void {
    this.#setStatus(object, resource, exists ? "exists" : "rejected");
  }

  /** Records that the driver returned the object to a resource. */
  recordCreated(object: OwnedObject, creator: ResourceId): void {
    this.#own(object, { creator });
  }

  /** Records that an existing resource keeps the object. @param entry Lets {@link release} undo this. */
  keep(object: OwnedObject, entry?: ResourceId): void {
    this.#hasAdopted ||= object.isGiven === true;
    this.#own(object, { entry });
  }

  /** True if a resource of the program keeps an object whose id it was given. */
  get hasAdopted(): boolean {
    return this.#hasAdopted;
  }

  adopt(object: OwnedObject, adopters: readonly ResourceId[]): void {
    this.#own(object, { adopters });
  }

  /** Records that a state entry is replaced, even against the result of `diff`, and no longer keeps any object. */
  release(entry: ResourceId): void {
    for (const users of this.#users.values())
      users.owners = users.owners.filter((owner) => owner.entry !== entry);
  }

  /** True if the driver returned the object to this resource in this run. */
  wasCreatedBy({ ids }: OwnedObject, resource: ResourceId): boolean {
    return this.#at(ids).some(({ owners }) => owners.some(({ creator }) => creator === resource));
  }

  /** True if a resource of the program has or adopts the object with this ID at the same driver. */
  isKept(reference: DriverReference, id: string): boolean {
    const driver = fingerprint(this.drivers, reference);
    return this.#at([[id]]).some(({ owners }) => owners.some((owner) => isSameDriver(owner.driver, driver)));
  }

  /** True if another resource uses or will use the object, so it must not be deleted or revoked. */
  isInUse(object: OwnedObject, entry: ResourceId): boolean {
    return this.usageOf(object, entry) === "kept";
  }

  /**
   * Returns "kept" if a resource created, requested, keeps or declares the object. A matching name does not
   * count if the driver returned another id for it, or if it is sent with other parameters.
   *
   * @param entry The resource being deleted. Its own replacement does not count as a user.
   */
  usageOf(object: OwnedObject, entry: ResourceId): "kept" | PossibleUser | undefined {
    const deleted = this.#identify(object);
    const names = this.#at(object.name === undefined ? [] : [object.name]);
    const ids = this.#at(object.ids);
    const requests = [...ids, ...names].map((users) => atDriver(users.requests, deleted.driver));
    for (const [position, users] of [...ids, ...names].entries()) {
      const [request, declaration] = [requests[position], atDriver(users.declared, deleted.driver)];
      if (request?.status === "pending" && hasSameTerms(request, deleted)) return "kept";
      if (
        request === undefined &&
        declaration?.aliases.includes(entry) === false &&
        hasSameTerms(declaration, deleted)
      )
        return "kept";
    }
    const isInStore = (owner: Owner): boolean =>
      isSameDriver(owner.driver, deleted.driver) || isSameLocation(owner.store, object.store);
    const has = (owner: Owner): boolean =>
      isInStore(owner) && !(object.isGiven === true && owner.adopters?.includes(entry) === true);
    if ((ids.length > 0 ? ids : names).some(({ owners }) => owners.some(has))) return "kept";
    if (ids.length === 0 && requests.some((request) => request?.status === "resolved")) return "kept";
    for (const request of requests) {
      if (request === undefined || request.status === "resolved") continue;
      // This request can never return the object. If the entry is giving up the name, delete it to free the name.
      const cannotMatch = request.status === "exists" || !hasSameTerms(request, deleted);
      const isInProgram = this.steps.all().some((one) => one.stored !== undefined && one.entry?.id === entry);
      const releasesName = isInProgram && !request.aliases.includes(entry);
      if (!(cannotMatch && releasesName)) return { resource: describeUser(request.resource) };
    }
    return this.#possibleUserElsewhere(object);
  }

  /** The other Drivers at which a resource of the program has the object's id. */
  otherDrivers(object: OwnedObject): DriverReference[] {
    return [...new Map(this.#elsewhere(object).map(({ reference }) => [reference.seed, reference])).values()];
  }

  /** The policy of the resource of the program that owns the object. Adopting resources own nothing. */
  ownerPolicy(object: OwnedObject): DeletionPolicy | undefined {
    const { driver } = this.#identify(object);
    return this.#ownersOf(object).findLast(
      (owner) =>
        owner.policy !== undefined &&
        (isSameDriver(owner.driver, driver) || isSameLocation(owner.store, object.store)),
    )?.policy;
  }

  /** DATA-016: the doubt also covers resources that an earlier run created, or a retry would delete the object. */
  #possibleUserElsewhere(object: OwnedObject): PossibleUser | undefined {
    const deleted = this.#identify(object).driver;
    const others = this.#elsewhere(object);
    const distinct = (object.distinctFrom ?? []).map((driver) => fingerprint(this.drivers, driver));
    // A bucket's other addresses have been probed. An account is revoked if the recorded stores differ.
    if (object.store !== undefined && object.distinctFrom === undefined)
      distinct.push(...others.filter(({ store }) => store !== undefined).map(({ driver }) => driver));
    const doubted = others.filter(
      ({ driver, reference }) =>
        (maybeSameDriver(driver, deleted) || reference.seed === object.movedTo?.seed) &&
        !distinct.some((one) => isSameDriver(one, driver)),
    );
    const user = doubted.find(({ creator, entry }) => (creator ?? entry) !== undefined) ?? doubted[0];
    return user && { resource: describeUser(user.creator ?? user.entry), elsewhere: user.driver.address };
  }

  #elsewhere(object: OwnedObject): readonly Owner[] {
    const own = this.#identify(object).driver;
    return this.#ownersOf(object).filter(
      ({ driver }) => driver.kind === own.kind && !isSameDriver(driver, own),
    );
  }

  #ownersOf({ ids }: OwnedObject): readonly Owner[] {
    return this.#at(ids).at(-1)?.owners ?? [];
  }

  /** Records that the object was deleted. */
  forget(object: OwnedObject): void {
    const { driver } = this.#identify(object);
    for (const users of this.#at(object.ids))
      users.owners = users.owners.filter((owner) => !isSameDriver(owner.driver, driver));
  }

  #own(object: OwnedObject, owner: Pick<Owner, "entry" | "creator" | "adopters">): void {
    const { driver, terms } = this.#identify(object);
    const { driver: reference, store, policy, ids, name } = object;
    for (const users of this.#at(ids)) {
      users.owners = [...users.owners, { driver, reference, store, policy, ...owner }];
      const request = atDriver(users.requests, driver);
      if (request !== undefined)
        users.requests = withOnly(users.requests, { ...request, status: "resolved" });
    }
    const request = { driver, resource: owner.creator ?? owner.entry, aliases: [], terms };
    for (const users of this.#at(name === undefined ? [] : [name]))
      users.requests = withOnly(users.requests, {
        ...request,
        status: ids.length === 0 ? "pending" : "resolved",
      });
  }

  #setStatus(object: OwnedObject, resource: ResourceId, status: RequestStatus): void {
    for (const users of this.#ofName(object))
      users.requests = withOnly(users.requests, { ...this.#request(users, object, resource), status });
  }

  /** A resource's request, with the IDs under which it has declared the name. */
  #request({ declared }: Users, object: OwnedObject, resource: ResourceId): NameRequest {
    const { driver, terms } = this.#identify(object);
    const aliases = atDriver(declared, driver)?.aliases ?? [];
    return { driver, terms, resource, aliases: aliases.includes(resource) ? aliases : [resource] };
  }

  #identify({ driver, terms }: OwnedObject): Pick<NameRequest, "driver" | "terms"> {
    return { driver: fingerprint(this.drivers, driver), terms };
  }

  /** A bucket's name is always among its ids. */
  #ofName({ ids, name }: OwnedObject): Users[] {
    return this.#at(name === undefined ? ids : [name]);
  }

  /** Skips paths that are unknown in a preview. */
  #at(paths: OwnedObject["ids"]): Users[] {
    const keys = paths.filter((path) => !containsUnknown(path)).map((path) => digest(path));
    return keys.map((key) => {
      return this.#users.getOrInsertComputed(key, () => ({
        owners: [],
        requests: [],
        declared: [],
        senders: [],
        holders: [],
      }));
    });
  }
}

function atDriver<Value>(known: AtDriver<Value>, driver: DriverFingerprint): Value | undefined {
  return known.find((one) => isSameDriver(one.driver, driver));
}

/** Replaces the values of the same driver. */
function withOnly<Value>(known: AtDriver<Value>, value: AtDriver<NoInfer<Value>>[number]): AtDriver<Value> {
  return [...known.filter((one) => !isSameDriver(one.driver, value.driver)), value];
}

function hasSameTerms({ terms }: Pick<NameRequest, "terms">, deleted: Pick<NameRequest, "terms">): boolean {
  return terms === undefined || deleted.terms === undefined || terms === deleted.terms;
}

function describeUser(resource: ResourceId | undefined): string {
  return resource === undefined ? "another resource" : describeResource(resource);
}
