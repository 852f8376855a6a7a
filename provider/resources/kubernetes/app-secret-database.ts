// Decides whether a database's Secret gets the TLS defaults, the entries that point clients to the server's CA. Release
// 0.4.0 did not write them, and the Pods of such a Secret may find the CA in another way. So that Secret stays without
// them, unless the user adds `caBundle` and `secretMountPath`.
import { caKey } from "../../contracts/credentials/postgres";
import type { PriorData } from "../../kubernetes/prior-data";
import type { KeyPlan } from "../../run/access-records";
import type { RunContext } from "../../run/context";
import { select } from "../../util/select";
import { isRecord, isUnknown, sameValue } from "../../util/values";
import type { ExistingRole } from "../deployment/existing-database";
import { currentReference, keepIdentity, referenceOutput } from "../driver/driver-reference";
import type { ChecksumInputs } from "./app-secret-checksum";

/**
 * The program passes both variants, because only `check` sees the state. `data` has the TLS defaults, but the program
 * passes `__checksum` and `__caFolder` without them: if the state of an unchanged older Secret lacks one of these
 * outputs, Pulumi's SDK returns the program's input in its place.
 */
export interface DatabaseSecretInputs {
  /** The values of the other variant, from which `check` chooses. They are not stored. */
  tlsDefaults?: {
    /** `data` without the defaults. */
    readonly dataWithout: Record<string, string>;
    readonly checksum: string;
    readonly caFolder: string;
    /** A digest of the component's arguments that decide `caFolder` and `__roleName`. */
    readonly options: string;
    /** The component has both `caBundle` and `secretMountPath`. */
    readonly mountsOwnCa: boolean;
  };
  /** Where Pods must mount the CA, or `""`. */
  __caFolder?: string;
  /** The name of the PostgreSQL role, which an AppDatabaseAccess has as an output. */
  __roleName?: string;
  /** The stored `tlsDefaults.options`. Its presence marks a Secret that has the TLS defaults. */
  __tlsOptions?: string;
  /** For a login of `existingDatabase`, whose roles the Secret asks about before it restores its backup. */
  __existingRole?: ExistingRole & { readonly formerRoles?: readonly string[] };
}

export const databaseSecretKeys = ["__caFolder", "__roleName", "__tlsOptions"] as const;

/** Keeps the Driver's identity, which the preview of its update does not know. */
export function planExistingRole(
  ctx: RunContext,
  { __existingRole: old }: DatabaseSecretInputs,
  { __existingRole: next }: DatabaseSecretInputs,
): Pick<DatabaseSecretInputs, "__existingRole"> {
  if (next === undefined || !isRecord(next.driver)) return {};
  return { __existingRole: { ...next, driver: keepIdentity(ctx, old?.driver, next.driver) } };
}

/** The roles that only the state remembers cause no diff. */
export function hasOtherRole(
  { __existingRole: old }: DatabaseSecretInputs,
  { __existingRole: next }: DatabaseSecretInputs,
): boolean {
  const declared = (role: ExistingRole) => select(role, ["driver", "database", "role"]);
  return next !== undefined && !sameValue(old && declared(old), declared(next));
}

/** The roles to store with a write. The backup of an adopted Secret may name one that the program no longer has. */
export function rolesAfterWrite(
  ctx: RunContext,
  olds: (DatabaseSecretInputs & { readonly adopted?: boolean }) | undefined,
  { __existingRole: next }: DatabaseSecretInputs,
): Pick<DatabaseSecretInputs, "__existingRole"> {
  const old = olds?.adopted === true ? olds.__existingRole : undefined;
  if (old === undefined) return {};
  if (next === undefined) return { __existingRole: { ...old, driver: currentReference(ctx, old.driver) } };
  const formerRoles = [...(old.formerRoles ?? []), old.role].filter((role) => role !== next.role);
  return { __existingRole: { ...next, ...(formerRoles.length > 0 && { formerRoles }) } };
}

/** Marks the Driver's secret settings. */
export function existingRoleOutput({
  __existingRole: role,
}: DatabaseSecretInputs): Pick<DatabaseSecretInputs, "__existingRole"> {
  return role === undefined ? {} : { __existingRole: { ...role, driver: referenceOutput(role.driver) } };
}

type Secret = DatabaseSecretInputs & ChecksumInputs & PriorData & { readonly data: Record<string, string> };

/** Returns the inputs with or without the TLS defaults. A Secret that is not a database's is returned unchanged. */
export function planDatabaseSecret<Inputs extends Secret>(
  olds: Partial<Secret>,
  news: Inputs,
  key: KeyPlan | undefined,
): Inputs {
  const { tlsDefaults: tls } = news;
  if (tls === undefined) return news;
  const inputs = { ...news };
  delete inputs.tlsDefaults;
  if (olds.data !== undefined && olds.__tlsOptions === undefined) {
    const addsCa = !isUnknown(tls.mountsOwnCa) && tls.mountsOwnCa && olds.data[caKey] === undefined;
    if (!addsCa) return { ...inputs, data: tls.dataWithout };
  }
  delete inputs.priorData;
  // A preview that changes the login does not know the CA's folder or the role, and an unknown volume would make a Helm
  // chart render nothing. If the arguments that decide them are unchanged, the stored values are used.
  const keepsOptions =
    isUnknown(tls.caFolder) && key?.change !== undefined && tls.options === olds.__tlsOptions;
  return {
    ...inputs,
    __checksum: tls.checksum,
    __caFolder: tls.caFolder,
    __tlsOptions: tls.options,
    ...(keepsOptions ? select(olds, databaseSecretKeys) : {}),
  };
}
