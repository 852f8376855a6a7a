import type * as pulumi from "@pulumi/pulumi";

/** Database settings that change in place. They need `deployment-driver-postgres`, and override its parameters. */
export interface DatabaseSettings {
  /**
   * Extensions to install, such as `pgcrypto`. One that PostgreSQL does not mark as trusted, such as `vector`, must also
   * be in the Driver's `allowedExtensions`. Removing a name never drops the extension.
   *
   * @default `parameters.extensions`, or none
   */
  extensions?: pulumi.Input<pulumi.Input<string>[]>;
  /**
   * Limits the connections to the database, from 1 to 10000. Leave two for the driver, unless it is a superuser.
   *
   * @default `parameters.connectionLimit`, or no limit
   */
  connectionLimit?: pulumi.Input<number>;
  /**
   * Lets `deletionPolicy: "Delete"` drop a database that has tables. Apply it in an update before the deletion.
   *
   * @default true if `parameters.onDelete` is `drop`, otherwise false
   */
  dropOnDelete?: pulumi.Input<boolean>;
  /**
   * Gives every `admin` login the rights of the database's owner, such as `ALTER DATABASE … SET`. Such a login can also
   * drop the database despite `protectData`, open it to other roles, and lock everyone out. Only the stack that created
   * the database can change this.
   *
   * @default true if `parameters.ownsDatabase` is `true`, otherwise false
   */
  ownsDatabase?: pulumi.Input<boolean>;
}

export const databaseSettingNames = [
  "extensions",
  "connectionLimit",
  "dropOnDelete",
  "ownsDatabase",
] as const;

/** The parameters that carry the settings. Any other one is fixed when the database is created. */
export const mutableParameters: readonly string[] = [
  "extensions",
  "connectionLimit",
  "onDelete",
  "ownsDatabase",
];

export const maxConnectionLimit = 10_000;

export function isExtensionName(name: string): boolean {
  return /^[A-Za-z0-9_-]{1,63}$/.test(name);
}

export function isSystemDatabase(name: string): boolean {
  return /^(postgres$|template[01]$|pg_)/.test(name);
}

type Declared = pulumi.Unwrap<DatabaseSettings> & { readonly parameters?: Readonly<Record<string, string>> };

/** The parameters that the driver receives: those of the program, overridden by its settings. */
export function effectiveParameters(declared: Declared): Record<string, string> {
  const { extensions, connectionLimit, dropOnDelete, ownsDatabase } = declared;
  const parameters = { ...declared.parameters };
  if (extensions?.length === 0) delete parameters["extensions"];
  else if (extensions !== undefined) parameters["extensions"] = extensions.join();
  if (connectionLimit !== undefined) parameters["connectionLimit"] = String(connectionLimit);
  if (dropOnDelete !== undefined) parameters["onDelete"] = dropOnDelete ? "drop" : "refuse-tables";
  if (ownsDatabase !== undefined) parameters["ownsDatabase"] = String(ownsDatabase);
  return parameters;
}

/** True if a program asks for the database to be deleted with its tables. */
export function dropsOnDelete(declared: Declared): boolean {
  return effectiveParameters(declared)["onDelete"] === "drop";
}

/** Ends each message that names `existingDatabase`. */
export const fromStackConfiguration =
  "Read existingDatabase from the stack's configuration, so that only the intended stack gets that database.";

/** For a database that the bundled driver did not create. */
export const foreignDatabaseAdvice =
  "use it through existingDatabase of an AppDatabase, read from the stack's configuration so that no other stack gets " +
  "it (docs/existing-database.md)";
