import type { PolicyActions } from "../contracts/contract";
import type { GrantedCredentials } from "../contracts/credentials/reader";
import type { ExpectedStore } from "../contracts/metadata";
import type { DriverReference } from "../driver/reference";
import type { KeyTimes, RotationSchedule, WaitingKey } from "../keys/waiting-key";
import type { DataObjectContent } from "../kubernetes/data-object-format";
import { pathOf } from "../kubernetes/object";
import type { KubernetesTarget } from "../kubernetes/target";
import { belowStack } from "../util/type-token";
import { containsUnknown } from "../util/values";
import type { CurrentClass } from "./current-classes";
import { OldKeys } from "./old-keys";
import { identifyAccess, type DriverAccess } from "./resource-id";
import type { StackState } from "./stack-state";
import { isDeclared, type History, type Steps } from "./steps";

/** The Secret from which Pods read a key. */
export interface WorkloadSecret {
  readonly kubernetes?: KubernetesTarget | null | undefined;
  readonly namespace: string;
  readonly name: string;
  /** It has no `secretName`, so it keeps its name in the state when an alias renames its component. */
  readonly isDefaultName?: boolean | undefined;
  /** Its name and namespace in the state, which running Pods still use if this update moves it. */
  readonly formerName?: string | undefined;
  readonly formerNamespace?: string | undefined;
  /** All Secrets that its component had before, as in the annotation `pulumi-cosi/former-secrets`. */
  readonly __formerSecrets?: string | undefined;
  /** Until it exists with this owner, workloads still use the controller's Secret, as after `--target`. */
  readonly ownerUid?: string | undefined;
  /** See `RestartMode` in keys/situation.ts. */
  readonly restartWorkloads?: boolean | undefined;
  /** With `standardEntries: false`, no entry may have the address of the store or the server. */
  readonly lacksAddress?: boolean | undefined;
  /** An object of a claim owns it, and the state of the access has its name. */
  readonly isOfClaim?: true;
}

/** One state entry of an access, in the terms that both modes share. */
export interface Account<Key extends WaitingKey = WaitingKey> {
  readonly record: AccessRecord;
  /** Names the access in messages. */
  readonly label: string;
  /** The name that is sent to the driver, or in controller mode that of the BucketAccess object. */
  readonly name: string;
  readonly rotation: RotationSchedule | undefined;
  /** Its program sets `existingAccount.waitForPods`. */
  readonly waitsForPods?: boolean;
  readonly times?: KeyTimes;
  /** Absent in controller mode. A renamed or reconfigured Driver does not differ. */
  readonly driver?: {
    readonly reference: DriverReference;
    readonly differsFrom: (other: DriverReference) => boolean;
  };
  /** The ID of its bucket, then those of its additional buckets. */
  readonly buckets: readonly string[];
  /** When an update last created its bucket again, after the store had lost it. */
  readonly bucketRecreatedAt?: string | undefined;
  /** The URN of its component, and the Secrets that its own state names. */
  readonly component: string | undefined;
  readonly secrets: readonly WorkloadSecret[];
  /** Absent until the grant is complete. */
  readonly credentials?:
    | {
        /** The values that authenticate it. */
        readonly login: readonly string[];
        /** Detects them among the values of a Secret. @param except Values that another account has too. */
        readonly areIn: (values: readonly string[], except?: readonly string[]) => boolean;
        /** How its successor would list it. */
        readonly key: Key;
      }
    | undefined;
  readonly waitingKeys: readonly Key[];
  readonly notes?: KeyNotes<Key> | undefined;
  /** Absent for an adopted account. */
  readonly rights?: {
    /** The terms with which its own or a waiting key was granted, if they are known. */
    readonly of: (key: WaitingKey) => KeyTerms | undefined;
    /** True if this account is known to lack a right that the terms give. */
    readonly lackSomeOf: (terms: KeyTerms) => boolean;
  };
}

export type KeyTerms = Pick<GrantedRights, "parameters" | "policyActions">;

/** What a later run needs to find the holders of an entry's keys, stored as the secret output `__keyNotes`. */
export interface KeyNotes<Key extends WaitingKey = WaitingKey> {
  /** The Secret of an app component under each name that it has had. A removal deletes the Secret's own entry first. */
  readonly secrets: readonly WorkloadSecret[];
  /** The replaced keys that the deletes of their own entries are expected to revoke. */
  readonly unlisted: readonly UnlistedKey<Key>[];
  /** Only after a failed grant. */
  readonly replacedLogin?: ReplacedLogin;
}

/** The key that a grant replaces, in a form that recognizes it without its secret. */
export interface ReplacedLogin {
  readonly rotation: Pick<RotationSchedule, "trigger">;
  readonly accountId: string;
  /** Of the values that authenticate it. */
  readonly digests: readonly string[];
}

/** A replaced key, with the values of its entry that decide its cause against any later successor. */
export interface UnlistedKey<Key extends WaitingKey = WaitingKey> extends Pick<Account, "name" | "buckets"> {
  readonly key: Key;
  readonly wasWaiting: boolean;
  readonly rotation: Pick<RotationSchedule, "trigger">;
  /** The seed of its Driver, if the entry with these notes is in another store. */
  readonly formerDriver: string | null;
}

/** An account that stays valid until its replacement is in use. */
export interface ReplacedAccount {
  readonly account: Account;
  readonly name: string;
  /** Only in a rotation, which derives the new name from it. */
  readonly firstName?: string | undefined;
  readonly accountId: string | null;
  /** Adopted accounts are never revoked. */
  readonly adopted: boolean;
  /** For comparing what the old and the new key can do. */
  readonly granted?: GrantedCredentials | null;
  /** One of its additional buckets is replaced. */
  readonly losesBucket?: boolean;
  /** Nothing but `rotation.everyDays` replaces it. */
  readonly isScheduled?: boolean;
  /** The new account must be granted in the same store. */
  readonly store?: ExpectedStore | undefined;
}

/** The store's address, as a source reported it with a key. */
export interface KeyAddress {
  readonly endpoint: string | null;
  readonly region: string | null;
}

/** Where a login of the bundled PostgreSQL driver connects to, by the names of its variables. */
export type LoginAddress = Readonly<Record<"PGHOST" | "PGPORT" | "PGDATABASE", string>>;

/** What an update does to a key that stays with its bucket or database. */
export interface KeyPlan {
  /** `kept`: the access is updated in place, with the same key and buckets. Absent if it is unchanged, or in doubt. */
  readonly change: "replaced" | "otherBuckets" | "kept" | undefined;
  /**
   * The address of the stored key unless it changes, or else of the key that this run has written.
   * A store's address is absent if it is secret.
   */
  readonly address: KeyAddress | LoginAddress | undefined;
}

/** The buckets of a key, and its rights on them. */
export interface GrantedRights {
  readonly bucketId: string;
  readonly additionalBuckets?: readonly { readonly bucketId: string; readonly accessMode?: string }[];
  readonly parameters?: Record<string, string>;
  readonly policyActions?: PolicyActions | null;
}

/** The grant that the program declares for an access object. Without `parameters`, its class cannot be read yet. */
export type DeclaredGrant = Partial<GrantedRights> & {
  readonly bucketAccessClassName: string;
  readonly existingAccount?: { readonly accountId: string };
};

/** The S3 key in the program's `existingAccount`. */
export interface AdoptedKey {
  /** Its ID and its secret. */
  readonly parts: readonly string[];
  /**
   * @param consequence A sentence for the error.
   * @param overwritten The values that its parts would overwrite.
   * @throws RejectedError if the store rejects the key.
   */
  readonly requireAccepted: (
    consequence: string,
    overwritten: readonly (string | undefined)[],
  ) => Promise<void>;
}

/** What this run has learned about one access, across its accounts. Only its methods change it. */
export type AccessRecord = Readonly<Access>;

class Access {
  /** The Secret in the program. It is no input of an AppBucket's access, so that moving it never touches the key. */
  secret: WorkloadSecret | undefined;
  /** The URN, below the stack, that the Secret's component has in the program. */
  component: string | undefined;
  /** Where a grant finds the class, because the checked inputs may hold an older copy. */
  currentClass: CurrentClass | undefined;
  /** For the write of a shared Secret, which can overwrite another key although the access is unchanged. */
  adoptedKey: AdoptedKey | undefined;
  /** Its next account gets a generated name, and can exist beside the current one. */
  hasGeneratedName = false;
  /** For the `check` of the Secret, to which a preview passes an unknown key. */
  plan: KeyPlan | undefined;
  /** One of its additional buckets is replaced in this run, or the access has returned to a former store. */
  hasStaleBucketList = false;
  /** Its bucket is replaced but stays in the store, so none of its state entries is deleted along with the bucket. */
  outlastsBucket = false;
  /** The account that stays valid until its replacement is in use. */
  replaced: ReplacedAccount | undefined;
  /** The account of a claim's access that this run revokes before it grants the next one. */
  deletedFirst: Account | undefined;
  /** The account that the program uses. With `--continue-on-error`, deletes run even if its grant failed. */
  current: Account | undefined;
  /** Must pass before anything of a replaced account is deleted. `diff` cannot make calls itself. */
  precondition: (() => Promise<unknown>) | undefined;
  /** What its old key could do just before a replacement revoked it, if a bucket without a record made that matter. */
  verifiedRights: GrantedRights | undefined;
  /** Absent if the updates that replaced its earlier accounts have finished. */
  earlierUpdate: "unfinished" | "unknown" | undefined;
  /** No successful update has seen the access since its last replacement. */
  followsReplacement = false;
  /** This run has granted its key, so no running Pod has that key before a Secret is written. */
  hasNewKey = false;
  /** The key that this run has got with an ObjectBucketClaim. Such a component has no access, and so no `current`. */
  claimKey: Account["credentials"];
  /** The unlisted keys of an unfinished update that have turned out to be held, and that this one lists. */
  lateKeys: readonly WaitingKey[] = [];
  readonly #keys = new Map<string, KeyRecord>();

  /** {@link secret}, unless it is a claim's. Only the Secret of an app component can be adopted, or move without its key. */
  get appSecret(): WorkloadSecret | undefined {
    return this.secret?.isOfClaim ? undefined : this.secret;
  }

  /** Records the results of `check`. */
  declare(
    facts: Partial<Pick<Access, "secret" | "component" | "currentClass" | "adoptedKey" | "hasGeneratedName">>,
  ): void {
    Object.assign(this, facts);
  }

  /** Records the results of `diff`. */
  expect(
    facts: Partial<
      Pick<
        Access,
        | "plan"
        | "hasStaleBucketList"
        | "outlastsBucket"
        | "replaced"
        | "deletedFirst"
        | "precondition"
        | "verifiedRights"
        | "earlierUpdate"
        | "followsReplacement"
        | "hasNewKey"
        | "claimKey"
        | "lateKeys"
      >
    >,
  ): void {
    Object.assign(this, facts);
  }

  /** Records the account that the program uses, or with `undefined` that the engine replaces it. */
  use(account: Account | undefined): void {
    this.current = account;
  }

  recordKey(name: string, facts: KeyRecord): void {
    this.#keys.set(name, { ...this.key(name), ...facts });
  }

  key(name: string): KeyRecord {
    return this.#keys.get(name) ?? {};
  }

  hasRevokedKey(): boolean {
    return [...this.#keys.values()].some(({ revokedAs }) => revokedAs !== undefined);
  }
}

/** What this run has learned about one key of an access. */
interface KeyRecord {
  /** This run has revoked it, as a state entry or as a waiting key. */
  readonly revokedAs?: "entry" | "waiting";
  /** A scheduled rotation has granted nothing, so the new state entry has this key too. */
  readonly isKept?: true;
  /** This run has printed its one notice about the key. */
  readonly isAnnounced?: boolean;
  /** What an error can say about the key. `valid`: the store has confirmed that it has the account. */
  readonly validity?: "valid" | "adopted" | "revokeStarted" | "revoked";
}

/** The Secret of an app component. */
interface ComponentSecret {
  /** The content in the program. */
  readonly declared?: DataObjectContent;
  /** The Secret that has left the state, for the delete of its access, which follows. */
  readonly deleted?: (WorkloadSecret & Pick<DataObjectContent, "data">) | undefined;
  /** The Secret whose delete has restored earlier values, and has checked its Pods itself. */
  readonly restored?: WorkloadSecret;
  /** The cluster of the deleted Secret. */
  readonly cluster?: KubernetesTarget;
}

/** One record for each access. It belongs to the {@link History} of the access, which follows aliases and rotations. */
export class AccessRecords {
  readonly oldKeys = new OldKeys();
  /** Also by the URN of an app component and by the UID of an object, for the calls of other resources. */
  readonly #records = new Map<History | string, AccessRecord>();
  /** By the component's URN below the stack. */
  readonly #secrets = new Map<string, ComponentSecret>();

  constructor(
    private readonly steps: Steps,
    private readonly state: StackState,
  ) {}

  /** The record of checked inputs or of a state entry in direct mode. */
  of(access: DriverAccess): AccessRecord {
    return this.at(this.steps.of(identifyAccess(access)));
  }

  /** @param key A history, or the URN of an app component below the stack. */
  at(key: History | string): AccessRecord {
    return this.#records.getOrInsertComputed(key, () => new Access());
  }

  /** The records of all accesses that this run has seen. */
  all(): AccessRecord[] {
    return [...new Set(this.#records.values())];
  }

  /** Records that the access of an object is replaced or recreated, so the object's Secret is too. */
  replaceObject(uid: string | undefined, record: AccessRecord): void {
    if (uid) this.#records.set(uid, record);
  }

  ofReplacedObject(uid = ""): AccessRecord | undefined {
    return uid === "" ? undefined : this.#records.get(uid);
  }

  /** The record of a deleted entry's successor, even if the calls do not connect the two. Otherwise its own. */
  ofDeleted(account: Account, history: History): AccessRecord {
    const { record, name, driver, component = "" } = account;
    if (isDeclared(history)) return record;
    // A failed update that renamed the access and changed its Driver has left two entries with nothing in common. So
    // only the notes of the new one connect them.
    const isThis = (old: UnlistedKey) => old.name === name && old.formerDriver === driver?.reference.seed;
    const moved = [...this.#records.values()].find(
      ({ current, earlierUpdate }) => earlierUpdate !== undefined && current?.notes?.unlisted.some(isThis),
    );
    if (moved !== undefined) return moved;
    // `--replace` can give a component an unrelated account. Its Secret stays, so that account is the successor.
    const declared = this.#ofComponent(belowStack(component));
    if (declared?.current === undefined) return record;
    // The revert of a failed rename also deletes a Secret entry, but the program declares the same Secret again.
    const deleted = this.deletedSecretOf(account);
    const keepsSecret = deleted === undefined || pathOf(deleted) === pathOf(declared.secret ?? { name: "" });
    return keepsSecret ? declared : record;
  }

  /** The record of the app component that has this URN in the program, or else has it as an alias. */
  #ofComponent(urn: string): AccessRecord | undefined {
    const renamed = () => [...this.state.declared].find(([, { aliases }]) => aliases.includes(urn))?.[0];
    return this.#records.get(urn) ?? this.#records.get(renamed() ?? urn);
  }

  /** Records the Secret that an app component declares for its access. */
  declareSecret(record: AccessRecord, component: string, secret: WorkloadSecret | undefined): void {
    if (secret === undefined) return;
    const urn = belowStack(component);
    // The second `check` of a replacement follows `keepSecretName`.
    const known = secret.isDefaultName === true && record.component === urn ? record.secret : undefined;
    if (!containsUnknown(secret))
      record.declare({ secret: { ...secret, name: known?.name ?? secret.name }, component: urn });
    this.#records.set(urn, record);
  }

  /** Records the Secret that the component of a claim writes for its access. */
  declareClaimSecret(record: AccessRecord, secret: WorkloadSecret, ownerUid: string): void {
    if (containsUnknown([secret, ownerUid])) return;
    record.declare({ secret: { ...secret, isOfClaim: true } });
    this.#records.set(`${ownerUid}/${secret.name}`, record);
  }

  /** The record of the access whose key a claim's Secret gets, if this run has checked that access. */
  ofClaimSecret({ owner, name }: DataObjectContent): AccessRecord | undefined {
    return this.#records.get(`${owner?.uid ?? ""}/${name}`);
  }

  /** Records the checked Secret, which keeps its default name when the component is renamed. */
  confirmSecret(
    component: string,
    declared: WorkloadSecret & DataObjectContent,
    stored: Partial<WorkloadSecret>,
  ): void {
    this.recordSecret(component, { declared });
    const record = this.at(component);
    const { kubernetes, namespace, name } = declared;
    const former = stored.name !== undefined && {
      formerName: stored.name,
      formerNamespace: stored.namespace,
    };
    record.declare({ secret: { ...record.secret, kubernetes, namespace, name, ...former } });
  }

  recordSecret(component: string, facts: ComponentSecret): void {
    this.#secrets.set(component, { ...this.secretOf(component), ...facts });
  }

  secretOf(component = ""): ComponentSecret {
    return this.#secrets.get(belowStack(component)) ?? {};
  }

  /**
   * The Secrets of an access that has left the program. If an earlier run has deleted one, or nothing connects it to
   * this entry, only the entry's notes name it.
   */
  removedSecretsOf(account: Account): readonly WorkloadSecret[] {
    const deleted = this.deletedSecretOf(account);
    if (deleted !== undefined) return [deleted];
    return account.record.secret === undefined ? this.formerSecretsOf(account) : [];
  }

  /** True if an earlier run has removed the Secret of an app component, so that only the access's notes describe it. */
  hasLostSecretEntry(account: Account): boolean {
    const { record, notes, component } = account;
    const known = record.secret ?? this.deletedSecretOf(account) ?? this.secretOf(component).restored;
    return known === undefined && (notes?.secrets.length ?? 0) > 0;
  }

  /**
   * A change of `secretName` keeps the key, so Pods may have read it under any earlier name.
   *
   * @param annotation The earlier Secrets that the current Secret lists. The notes change only when the access is updated.
   */
  formerSecretsOf(
    account: Account,
    except: readonly WorkloadSecret[] = [],
    annotation = "",
  ): WorkloadSecret[] {
    const { restored } = this.secretOf(account.component);
    // A removal has already deleted or released the Secret, so there the list comes from the Secret's state entry.
    const removed = this.deletedSecretOf(account) ?? restored;
    const recorded = [
      ...`${annotation},${removed?.__formerSecrets ?? ""}`.matchAll(/([^,/]+)\/([^,/]+)/g),
    ].map(([, namespace = "", name = ""]) => ({ kubernetes: removed?.kubernetes, namespace, name }));
    // The delete that restored a Secret has checked the Pods since the Secret's last adoption. It knows nothing of an
    // earlier adoption, so a recorded Secret counts even if it is the restored one.
    const noted = (account.notes?.secrets ?? []).filter(
      (one) => pathOf(one) !== (restored && pathOf(restored)),
    );
    const paths = except.map(pathOf);
    const all = new Map([...noted, ...recorded].map((one) => [pathOf(one), one]));
    return [...all.values()].filter((one) => !paths.includes(pathOf(one)));
  }

  /** The account that the program uses, and whose key is in the data of its Secret. */
  accountIn({ namespace, name, data }: DataObjectContent): Account | undefined {
    const isThis = (one?: WorkloadSecret) => one?.name === name && one.namespace === namespace;
    return [...this.#records.values()].find(
      ({ current, secret }) =>
        (isThis(secret) || current?.secrets.some(isThis)) && current?.credentials?.areIn(Object.values(data)),
    )?.current;
  }

  /** After an alias, a Secret and its access can store different URNs. The key then identifies the Secret. */
  deletedSecretOf({ component, credentials }: Account): WorkloadSecret | undefined {
    if (component === undefined) return undefined;
    const hasKey = ({ deleted }: ComponentSecret) =>
      deleted && credentials?.areIn(Object.values(deleted.data));
    return this.secretOf(component).deleted ?? [...this.#secrets.values()].find(hasKey)?.deleted;
  }
}
