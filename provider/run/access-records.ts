import { traitsOf } from "../contracts/traits";
import type { DriverReference } from "../driver/reference";
import type { DataObjectContent } from "../kubernetes/data-object-format";
import { stringAt } from "../kubernetes/fields";
import type { KubernetesTarget } from "../kubernetes/target";
import { belowStack, describeResource } from "../util/type-token";
import { canonical, containsUnknown } from "../util/values";
import type { RotationSchedule, WaitingKey } from "../keys/waiting-key";
import type { CurrentClass } from "./current-classes";
import type { PlannedRotation, RecordedRotation, ReplacedAccount, StoredAccess } from "./rotations";

/** The Secret from which Pods read a key. */
export interface WorkloadSecret {
  readonly kubernetes?: KubernetesTarget | null | undefined;
  readonly namespace: string;
  readonly name: string;
  /** Its name and namespace in the state, which running Pods still use if this update moves it. */
  readonly formerName?: string | undefined;
  readonly formerNamespace?: string | undefined;
  /** Until it exists with this owner, workloads still use the controller's Secret, as after `--target`. */
  readonly ownerUid?: string | undefined;
  /** A change of the Secret restarts the workloads that use it. */
  readonly restartWorkloads?: boolean | undefined;
}

/** One state entry of an access, in the terms that both modes share. */
export interface Account<Key extends WaitingKey = WaitingKey> {
  readonly record: AccessRecord;
  /** Names the access in messages. */
  readonly label: string;
  /** The name that is sent to the driver, or in controller mode that of the BucketAccess object. */
  readonly name: string;
  readonly rotation: RotationSchedule | undefined;
  /** Absent in controller mode. A renamed or reconfigured Driver does not differ. */
  readonly driver?: {
    readonly reference: DriverReference;
    readonly differsFrom: (other: DriverReference) => boolean;
  };
  /** The ID of its bucket, then those of its additional buckets. */
  readonly buckets: readonly string[];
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
}

/** The store's address, as a source reported it with a key. */
export interface KeyAddress {
  readonly endpoint: string | null;
  readonly region: string | null;
}

/** What an update does to a key that stays with its bucket or database. */
export interface KeyPlan {
  readonly isReplaced: boolean;
  /** The address of the stored key, unless it is secret. */
  readonly address: KeyAddress | undefined;
}

/** What this run has learned about one access, across its accounts. */
export interface AccessRecord {
  /** The resource of the program that has this record. */
  declaredAs?: string;
  /** The Secret in the program. An AppBucket's access does not store it, so that moving it never touches the key. */
  secret?: WorkloadSecret;
  /** For the `check` of the Secret, to which a preview passes an unknown key. */
  plan?: KeyPlan;
  /** Where a grant finds the class, because the checked inputs may hold an older copy. */
  currentClass?: CurrentClass | undefined;

  // For the second `check` and the `create` of a replacement, which receive no state. `--replace` sets none of them.
  stored?: StoredAccess;
  storedRotation?: RecordedRotation;
  plannedRotation?: PlannedRotation;
  /** Its next account gets a generated name, and can exist beside the current one. */
  hasGeneratedName?: boolean;
  /** The account that stays valid until its replacement is in use. */
  replaced?: ReplacedAccount;
  /** Controller mode: the generation that a rotation creates. */
  nextGeneration?: { readonly generation: number; readonly name: string; readonly resource: string };
  /** One of its additional buckets is replaced in this run. */
  hasStaleBucketList?: boolean;

  // For `delete`, which receives nothing of the program.
  /** The account that the program uses. With `--continue-on-error`, deletes run even if its grant failed. */
  current?: Account | undefined;
  /** The name of the account that is revoked before its replacement is granted. */
  revokedFirst?: string;
  /** Must pass before anything of that account is deleted. `diff` sets it, because it cannot make calls itself. */
  precondition?: () => Promise<void>;
  /** By name, when its waiting keys left the Secret. The Secret shows that only until it gets the next key. */
  readonly overwrittenAt: Map<string, number>;
  /** The names of the accounts that this run has revoked, as a state entry or as a waiting key. */
  readonly revoked: Map<string, "entry" | "waiting">;
}

/** An access in direct mode, as the program declares it or the state stores it. */
export interface AccessIdentity {
  readonly driver: Pick<DriverReference, "contract" | "seed">;
  readonly logicalName: string;
  readonly parent?: string;
  readonly name?: string;
  readonly rotation?: { readonly firstName: string };
  readonly lineage?: string;
  readonly objects?: { readonly access: { readonly uid: string } };
}

/** An access in controller mode. The name of the controller's first Secret outlasts its rotations and renames. */
export interface ControlledIdentity {
  readonly kubernetes: KubernetesTarget | null;
  readonly namespace: string;
  readonly spec: object;
}

type DeletedSecret = WorkloadSecret & Pick<DataObjectContent, "data">;

/** A name under which a call can find a record. */
type Index =
  | readonly [by: "program", resource: string]
  | readonly [by: "account", resource: string, name: string | undefined]
  | readonly [by: "lineage", seedOrResource: string, firstName: string | undefined]
  | readonly [by: "object", uid: string]
  | readonly [by: "component", urn: string]
  | readonly [by: "controller", stackId: string | null | undefined, namespace: string, secret: string | null];

/**
 * One record for each access. Pulumi passes no program to `delete` and no state to `create`, so a record is indexed by
 * each name that a later call may have. The names differ after an alias, a rotation or a rename of the Driver.
 */
export class AccessRecords {
  readonly #records = new Map<string, AccessRecord>();
  /** The Secrets of app components, by the component's URN below the stack. */
  readonly #declaredSecrets = new Map<string, DataObjectContent>();
  readonly #deletedSecrets = new Map<string, DeletedSecret>();

  /** Starts the `check` of an access. @param stored Its inputs in the state. */
  declare(access: AccessIdentity, stored: AccessIdentity | undefined): AccessRecord {
    const resource = resourceOf(access);
    const found = stored === undefined ? this.#get(["program", resource]) : this.of(stored);
    // Another resource may have taken over the account's name.
    const record = found !== undefined && (found.declaredAs ?? resource) === resource ? found : newRecord();
    record.declaredAs = resource;
    this.#set(["program", resource], record);
    // The engine can replace an access against the result of `diff`.
    if (stored === undefined) record.current = undefined;
    else this.index(stored, record);
    return record;
  }

  /** Lets the calls for an account find the record. */
  index(access: AccessIdentity, record: AccessRecord): void {
    for (const index of indexesOf(access)) this.#set(index, record);
  }

  /** The record of checked inputs or of a state entry. */
  of(access: AccessIdentity): AccessRecord {
    const indexes = indexesOf(access);
    return indexes.map((index) => this.#get(index)).find(Boolean) ?? this.#at(indexes[1]);
  }

  /** Like {@link of}, for a planned replacement. The engine may delete it first, and then checks it without a state. */
  ofReplaced(access: AccessIdentity): AccessRecord {
    const record = this.of(access);
    const program = ["program", resourceOf(access)] as const;
    if (record.declaredAs === undefined && this.#get(program) === undefined) this.#set(program, record);
    if (access.objects !== undefined) this.#set(["object", access.objects.access.uid], record);
    return record;
  }

  /** `--replace` can give a component an unrelated account. Its Secret stays, so that account is the successor. */
  ofDeleted(account: Account): AccessRecord {
    const { record, component = "" } = account;
    const declared = this.#get(["component", belowStack(component)]);
    if (record.declaredAs !== undefined || declared?.current === undefined) return record;
    return this.deletedSecretOf(account) === undefined ? declared : record;
  }

  /** The record of a replaced access, by the UID of its Kubernetes object. */
  ofObject(uid: string): AccessRecord | undefined {
    return this.#get(["object", uid]);
  }

  ofControlled({ kubernetes, namespace, spec }: ControlledIdentity): AccessRecord {
    return this.#at(["controller", kubernetes?.stackId, namespace, stringAt(spec, "credentialsSecretName")]);
  }

  /** The record of an app component's access, by the component's URN below the stack. */
  ofComponent(component: string): AccessRecord {
    return this.#at(["component", component]);
  }

  /** Records the Secret that an app component declares for its access. */
  declareSecret(record: AccessRecord, component: string, secret: WorkloadSecret | undefined): void {
    if (secret === undefined) return;
    if (!containsUnknown(secret)) record.secret = secret;
    this.#set(["component", belowStack(component)], record);
  }

  /** Records the checked Secret, which keeps its default name when the component is renamed. */
  confirmSecret(
    component: string,
    secret: WorkloadSecret & DataObjectContent,
    stored: Partial<WorkloadSecret>,
  ): void {
    this.#declaredSecrets.set(component, secret);
    const record = this.ofComponent(component);
    const { kubernetes, namespace, name } = secret;
    record.secret = { ...record.secret, kubernetes, namespace, name };
    if (stored.name !== undefined)
      record.secret = { ...record.secret, formerName: stored.name, formerNamespace: stored.namespace };
  }

  /** The content that the program declares for a component's Secret. */
  declaredSecret(component = ""): DataObjectContent | undefined {
    return this.#declaredSecrets.get(component);
  }

  /** Records a Secret that leaves the state, for the delete of its access, which follows. `undefined` undoes that. */
  deleteSecret(component: string, secret: DeletedSecret | undefined): void {
    if (secret === undefined) this.#deletedSecrets.delete(component);
    else this.#deletedSecrets.set(component, secret);
  }

  /** After an alias, a Secret and its access can store different URNs. The key then identifies the Secret. */
  deletedSecretOf({ component, credentials }: Account): WorkloadSecret | undefined {
    if (component === undefined) return undefined;
    return (
      this.#deletedSecrets.get(belowStack(component)) ??
      [...this.#deletedSecrets.values()].find(({ data }) => credentials?.areIn(Object.values(data)))
    );
  }

  #get(index: Index): AccessRecord | undefined {
    return this.#records.get(canonical(index));
  }

  /** In a preview, unknown names would be equal. */
  #set(index: Index, record: AccessRecord): void {
    if (!containsUnknown(index)) this.#records.set(canonical(index), record);
  }

  #at(index: Index): AccessRecord {
    const record = this.#get(index) ?? newRecord();
    this.#set(index, record);
    return record;
  }
}

function newRecord(): AccessRecord {
  return { overwrittenAt: new Map(), revoked: new Map() };
}

/** An access to a bucket and one to a database can have the same logical name. */
function resourceOf({ driver, logicalName, parent }: AccessIdentity): string {
  return `${traitsOf(driver.contract)?.terms.object ?? "bucket"} ${describeResource(logicalName, parent)}`;
}

/** The name of the first account identifies an access across its rotations and replacements. */
export function firstAccountOf({ name, rotation, lineage }: Partial<AccessIdentity>): string | undefined {
  return lineage ?? rotation?.firstName ?? name;
}

/** Most specific first. An alias changes the resource's name, and a rename of the Driver changes the seed. */
function indexesOf(access: AccessIdentity): [Index, Index, Index] {
  const [resource, first] = [resourceOf(access), firstAccountOf(access)];
  return [
    ["account", resource, access.name],
    ["lineage", access.driver.seed, first],
    ["lineage", resource, first],
  ];
}
