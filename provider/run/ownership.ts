import { isSameLocation } from "../contracts/metadata";
import { isSameDriver, fingerprint, maybeSameDriver, type DriverFingerprint } from "./driver-fingerprint";
import type { DriverReference } from "../driver/reference";
import type { DeletionPolicy } from "../deletion/decision";
import { containsUnknown, digest } from "../util/values";
import type { Drivers } from "./drivers";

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
  /** Program name. */
  readonly resource: string;
  /** Address of the same-named driver at which it has the id. Absent if the resource's request failed. */
  readonly elsewhere?: string;
}

/** `entry` is the owner's state name, or empty for a resource that acquired the object in this run. */
interface Owner extends Pick<OwnedObject, "store" | "policy"> {
  readonly driver: DriverFingerprint;
  readonly reference: DriverReference;
  readonly entry: string;
  /** The resource that created the object in this run. */
  readonly creator?: string;
  /** Program and state names of the resource that adopts the object. */
  readonly adopters?: readonly string[];
}

/** A resource's request for a name. */
interface NameRequest {
  readonly driver: DriverFingerprint;
  readonly resource: string;
  readonly aliases: ReadonlySet<string>;
  readonly terms: string | undefined;
}

/** A resource of the program whose backend id is known. */
interface Holder {
  readonly resource: string;
  /** The name that was sent to the driver; `undefined` if the program gave the id. */
  readonly createdAs: string | undefined;
  /** Deleting the resource deletes the backend object. */
  readonly deletes: boolean;
}

/** `pending` also covers an unknown outcome. `exists` is a rejection with ALREADY_EXISTS. */
type RequestStatus = "pending" | "rejected" | "exists" | "resolved";

/**
 * Tracks which resources use each backend object. Pulumi deletes an old resource after creating the new one, so
 * `--replace` or a rename without an alias would otherwise delete an object that is still in use.
 *
 * A resource has a program name and a state name (`entry`). They differ after a rename with an alias.
 */
export class OwnershipIndex {
  readonly #owned = new Map<string, readonly Owner[]>();
  /** Requests sent in this run, by name. */
  readonly #requests = new Map<string, readonly (NameRequest & { readonly status: RequestStatus })[]>();
  /** Requests that the program declares, by name. */
  readonly #declared = new Map<string, readonly NameRequest[]>();
  /** State names by program name. */
  readonly #entries = new Map<string, string>();
  readonly #registered = new Set<string>();
  readonly #holders = new Map<string, readonly (Holder & { readonly driver: DriverFingerprint })[]>();
  readonly #senders = new Map<
    string,
    readonly { readonly driver: DriverFingerprint; readonly resource: string }[]
  >();

  constructor(private readonly drivers: Drivers) {}

  /** Records that the program declares a resource with these inputs. */
  register(inputs: object): void {
    this.#registered.add(digest(inputs));
  }

  /**
   * Records that the program wants this object. That protects it even without a successful call, since a
   * response can be lost and a later run can finish the create.
   *
   * @param stateName The state name. It is remembered for the second `check` of a replacement, which has no state.
   */
  declare(object: OwnedObject, resource: string, stateName: string): void {
    const { driver, terms } = this.#identify(object);
    for (const key of nameKeysOf(object)) {
      const known = this.#declared.get(key) ?? [];
      const before = known.find((declaration) => isSameDriver(declaration.driver, driver))?.aliases;
      const aliases = new Set([resource, stateName, ...(before?.has(resource) === true ? before : [])]);
      this.#declared.set(key, [...exceptDriver(driver, known), { driver, resource, aliases, terms }]);
    }
  }

  /** A call to `diff` does not prove this: a refresh also diffs resources that the run will delete. */
  isRegistered(inputs: object): boolean {
    return this.#registered.has(digest(inputs));
  }

  /** Reserves a backend name for a resource. @returns The other resource that has already reserved it. */
  reserveName(object: OwnedObject, resource: string): string | undefined {
    const { driver } = this.#identify(object);
    for (const key of keysOf(object.ids)) {
      const known = this.#senders.get(key) ?? [];
      const other = known.find(
        (sender) => isSameDriver(sender.driver, driver) && sender.resource !== resource,
      );
      if (other !== undefined) return other.resource;
      this.#senders.set(key, [...exceptDriver(driver, known), { driver, resource }]);
    }
    return undefined;
  }

  /** Records that a resource has a backend id. @returns The other resources that have this id at the same driver. */
  otherHolders(reference: DriverReference, id: string, holder: Holder): Holder[] {
    const driver = fingerprint(this.drivers, reference);
    const others = (this.#holders.get(id) ?? []).filter(({ resource }) => resource !== holder.resource);
    this.#holders.set(id, [...others, { ...holder, driver }]);
    // `check` rejects two resources with one name, so an equal name is the same resource under an alias.
    return others.filter(
      (other) => isSameDriver(other.driver, driver) && other.createdAs !== holder.createdAs,
    );
  }

  /** Call before sending a create or grant. */
  recordRequest(object: OwnedObject, resource: string): void {
    this.#setStatus(object, resource, "pending");
  }

  /** Records a definite failure. @param exists The driver returned ALREADY_EXISTS. */
  recordRejection(object: OwnedObject, resource: string, exists: boolean): void {
    this.#setStatus(object, resource, exists ? "exists" : "rejected");
  }

  /** Records that the driver returned the object to a resource. */
  recordCreated(object: OwnedObject, creator: string): void {
    this.#own(object, { entry: "", creator });
  }

  /**
   * Records that an existing resource keeps the object.
   *
   * @param entry Its state name, so that {@link recordStateName} can undo this on a replacement.
   */
  keep(object: OwnedObject, entry?: string): void {
    this.#own(object, {
      entry: entry === undefined ? "" : qualify(fingerprint(this.drivers, object.driver), entry),
    });
  }

  /** @param adopters Program and state names of the adopting resource. */
  adopt(object: OwnedObject, adopters: readonly string[]): void {
    this.#own(object, { entry: "", adopters });
  }

  /**
   * Records a resource's state name. `undefined` means that it is being created or replaced, even against the
   * result of `diff`, so its old entry no longer keeps any object.
   */
  recordStateName(driver: DriverReference, resource: string, entry: string | undefined): void {
    const identity = fingerprint(this.drivers, driver);
    const key = qualify(identity, resource);
    if (entry !== undefined) {
      this.#entries.set(key, qualify(identity, entry));
      return;
    }
    const before = this.#entries.get(key);
    if (before === undefined) return;
    for (const [id, owners] of this.#owned) {
      if (owners.some((owner) => owner.entry === before))
        this.#owned.set(
          id,
          owners.filter((owner) => owner.entry !== before),
        );
    }
  }

  /** True if the driver returned the object to this resource in this run. */
  wasCreatedBy({ ids }: OwnedObject, resource: string): boolean {
    return keysOf(ids).some((key) => this.#owned.get(key)?.some(({ creator }) => creator === resource));
  }

  /** True if another resource uses or will use the object, so it must not be deleted or revoked. */
  isInUse(object: OwnedObject, entry: string): boolean {
    return this.usageOf(object, entry) === "kept";
  }

  /**
   * Returns "kept" if a resource created, requested, keeps or declares the object. A matching name does not
   * count if the driver returned another id for it, or if it is sent with other parameters.
   *
   * @param entry State name of the resource being deleted. Its own replacement does not count as a user.
   */
  usageOf(object: OwnedObject, entry: string): "kept" | PossibleUser | undefined {
    const deleted = this.#identify(object);
    const names = keysOf(object.name === undefined ? [] : [object.name]);
    const ids = keysOf(object.ids);
    const atSameDriver = ({ driver }: { readonly driver: DriverFingerprint }): boolean =>
      isSameDriver(driver, deleted.driver);
    const requests = [...ids, ...names].map((key) => this.#requests.get(key)?.find(atSameDriver));
    const declarations = [...ids, ...names].map((key) => this.#declared.get(key)?.find(atSameDriver));
    for (const [position, request] of requests.entries()) {
      const declaration = declarations[position];
      if (request?.status === "pending" && hasSameTerms(request, deleted)) return "kept";
      if (
        request === undefined &&
        declaration?.aliases.has(entry) === false &&
        hasSameTerms(declaration, deleted)
      )
        return "kept";
    }
    const isInStore = (owner: Owner): boolean =>
      atSameDriver(owner) || isSameLocation(owner.store, object.store);
    const has = (owner: Owner): boolean =>
      isInStore(owner) && !(object.isGiven === true && owner.adopters?.includes(entry) === true);
    if (ids.some((key) => this.#owned.get(key)?.some(has) === true)) return "kept";
    if (ids.length === 0) {
      if (names.some((key) => this.#owned.get(key)?.some(has) === true)) return "kept";
      if (requests.some((request) => request?.status === "resolved")) return "kept";
    }
    const isInProgram = [...this.#entries.values()].includes(qualify(deleted.driver, entry));
    for (const request of requests) {
      if (request === undefined || request.status === "resolved") continue;
      // This request can never return the object. If the entry is giving up the name, delete it to free the name.
      const cannotMatch = request.status === "exists" || !hasSameTerms(request, deleted);
      const releasesName = isInProgram && !request.aliases.has(entry);
      if (!(cannotMatch && releasesName)) return { resource: request.resource };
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
    const user = doubted.find(({ creator, entry }) => (creator ?? entry) !== "") ?? doubted[0];
    if (user === undefined) return undefined;
    const resource = user.creator ?? (user.entry === "" ? "another resource" : user.entry);
    return { resource, elsewhere: user.driver.address };
  }

  #elsewhere(object: OwnedObject): readonly Owner[] {
    const own = this.#identify(object).driver;
    return this.#ownersOf(object).filter(
      ({ driver }) => driver.kind === own.kind && !isSameDriver(driver, own),
    );
  }

  #ownersOf({ ids }: OwnedObject): readonly Owner[] {
    return this.#owned.get(keysOf(ids).at(-1) ?? "") ?? [];
  }

  /** Records that the object was deleted. */
  forget(object: OwnedObject): void {
    const { driver } = this.#identify(object);
    for (const key of keysOf(object.ids)) {
      const owners = this.#owned.get(key);
      if (owners !== undefined) this.#owned.set(key, exceptDriver(driver, owners));
    }
  }

  #own(object: OwnedObject, owner: Pick<Owner, "entry" | "creator" | "adopters">): void {
    const { driver } = this.#identify(object);
    const { driver: reference, store, policy } = object;
    for (const key of keysOf(object.ids)) {
      this.#owned.set(key, [...(this.#owned.get(key) ?? []), { driver, reference, store, policy, ...owner }]);
      this.#resolve(key, driver);
    }
    const { ids, name, terms } = object;
    const status = ids.length === 0 ? "pending" : "resolved";
    for (const key of keysOf(name === undefined ? [] : [name])) {
      const known = this.#requests.get(key) ?? [];
      const request = { driver, resource: owner.creator ?? owner.entry, aliases: new Set<string>(), terms };
      this.#requests.set(key, [...exceptDriver(driver, known), { ...request, status }]);
    }
  }

  /** Marks the request for a name as resolved. */
  #resolve(key: string, driver: DriverFingerprint): void {
    const known = this.#requests.get(key);
    const request = known?.find((one) => isSameDriver(one.driver, driver));
    if (known === undefined || request === undefined) return;
    this.#requests.set(key, [...exceptDriver(driver, known), { ...request, status: "resolved" }]);
  }

  #setStatus(object: OwnedObject, resource: string, status: RequestStatus): void {
    const { driver, terms } = this.#identify(object);
    for (const key of nameKeysOf(object)) {
      const declaration = this.#declared.get(key)?.find((one) => isSameDriver(one.driver, driver));
      const aliases = new Set([
        resource,
        ...(declaration?.aliases.has(resource) === true ? declaration.aliases : []),
      ]);
      const known = exceptDriver(driver, this.#requests.get(key) ?? []);
      this.#requests.set(key, [...known, { driver, resource, aliases, terms, status }]);
    }
  }

  #identify({ driver, terms }: OwnedObject): Pick<NameRequest, "driver" | "terms"> {
    return { driver: fingerprint(this.drivers, driver), terms };
  }
}

function exceptDriver<T extends { readonly driver: DriverFingerprint }>(
  driver: DriverFingerprint,
  known: readonly T[],
): readonly T[] {
  return known.filter((one) => !isSameDriver(one.driver, driver));
}

function hasSameTerms({ terms }: Pick<NameRequest, "terms">, deleted: Pick<NameRequest, "terms">): boolean {
  return terms === undefined || deleted.terms === undefined || terms === deleted.terms;
}

/** A bucket and a deployment may have the same resource name. */
function qualify({ kind }: DriverFingerprint, name: string): string {
  return `${kind} ${name}`;
}

/** Skips paths that are unknown in a preview. */
function keysOf(paths: readonly (readonly string[])[]): string[] {
  return paths.filter((path) => !containsUnknown(path)).map((path) => digest(path));
}

/** A bucket's name is always among its ids. */
function nameKeysOf({ ids, name }: OwnedObject): string[] {
  return keysOf(name === undefined ? ids : [name]);
}
