// A database's Secret from release 0.4.0 never gets the TLS defaults, because its Pods may find the CA in another way.
import { caKey } from "../../contracts/credentials/postgres";
import type { PriorData } from "../../kubernetes/prior-data";
import type { KeyPlan } from "../../run/access-records";
import { select } from "../../util/select";
import { isUnknown } from "../../util/values";
import type { ChecksumInputs } from "./app-secret-checksum";

/**
 * An output that older state lacks resolves to the program's input. The program therefore passes `__checksum` and
 * `__caFolder` as they are without the defaults.
 */
export interface DatabaseSecretInputs {
  /** Not stored. */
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
  /** The output of an AppDatabaseAccess. */
  __roleName?: string;
  /** Present if the Secret has the defaults. */
  __tlsOptions?: string;
}

export const databaseSecretKeys = ["__caFolder", "__roleName", "__tlsOptions"] as const;

type Secret = DatabaseSecretInputs & ChecksumInputs & PriorData & { readonly data: Record<string, string> };

/** Selects the content with or without the defaults. */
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
  // Like the checksum, the volume and the role stay known in the preview of a change to the login.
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
