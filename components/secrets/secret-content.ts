import { createHash } from "node:crypto";
import * as pulumi from "@pulumi/pulumi";
import type { DeepInput } from "../../provider/pulumi/resource";
import {
  extraSecretData,
  hasSecretOptions,
  renderSecretData,
  secretConnection,
  secretOptionNames,
  validateSecretOptions,
  type BucketSecretOptions,
  type ExpectedCredentials,
  type SecretConnection,
  type SecretKeyOptions,
  type SecretOptions,
} from "../../provider/resources/bucket-access/secret-data";
import { select } from "../../provider/util/select";
import { canonical } from "../../provider/util/values";
import type { NamedComponent } from "../kubernetes/custom-resource";
import { validateInput } from "../kubernetes/validation";
import type { Credentials } from "../../provider/contracts/credentials/credentials";

/** Customizes the Secret of an access. */
export interface SecretKeysArgs extends SecretKeyOptions {
  /**
   * Annotations of the Secret.
   *
   * @default none
   */
  secretAnnotations?: pulumi.Input<Record<string, pulumi.Input<string>>>;
}

/** Customizes the Secret of a bucket access. */
export interface SecretContentArgs extends SecretKeysArgs, BucketSecretOptions {}

/** The Secret that an API model writes by default. */
interface BaseSecret extends SecretContent {
  /** Omitted for a deployment. A function is called only if an option needs the connection. */
  readonly connection?: DeepInput<SecretConnection> | (() => DeepInput<SecretConnection>);
}

export interface SecretContent {
  readonly data: pulumi.Output<Record<string, string>>;
  /** Changes with the data, so that it can trigger a rollout. */
  readonly checksum: pulumi.Output<string | null>;
}

export type SecretCustomizer = (base: BaseSecret) => SecretContent;

/** True if any argument customizes the Secret. */
export function customizesSecret(args: SecretContentArgs): boolean {
  return args.secretAnnotations !== undefined || hasSecretOptions(args);
}

/**
 * Validates the Secret options of a component and returns the function that applies them.
 *
 * @param model See {@link validateSecretOptions}.
 */
export function secretCustomizer(
  scope: NamedComponent,
  args: BucketSecretOptions,
  model: {
    readonly reservedKeys?: readonly string[];
    readonly driverDefined?: boolean;
    readonly expected?: DeepInput<ExpectedCredentials>;
  } = {},
): SecretCustomizer {
  if (!hasSecretOptions(args)) return (base) => base;
  const given = select(args, secretOptionNames) as DeepInput<SecretOptions>;
  const options = validateInput<SecretOptions, SecretOptions>(scope, given, (resolved) => {
    validateSecretOptions(resolved, model.reservedKeys, model.driverDefined);
    return resolved;
  });
  // Separate, so that an unknown protocol does not delay the other checks.
  const fitting = validateInput<[SecretOptions, ExpectedCredentials | undefined], SecretOptions>(
    scope,
    [options, model.expected],
    ([resolved, expected]) => {
      if (expected !== undefined)
        validateSecretOptions(resolved, model.reservedKeys, model.driverDefined, expected);
      return resolved;
    },
  );
  return (base) => {
    const connection = typeof base.connection === "function" ? base.connection() : base.connection;
    const data = validateInput<
      [SecretOptions, Record<string, string>, SecretConnection | undefined],
      Record<string, string>
    >(scope, [fitting, base.data, connection], (resolved) => renderSecretData(...resolved));
    return { data, checksum: checksumOf(data) };
  };
}

/** Adds the driver's other values under their own keys, unless the Secret already has those. */
export function withDriverKeys(
  data: pulumi.Output<Record<string, string>>,
  credentials: pulumi.Output<Credentials>,
): pulumi.Output<Record<string, string>> {
  return pulumi.all([data, credentials]).apply(([own, granted]) => ({ ...extraSecretData(granted), ...own }));
}

/** A hash of a Secret's data that is not itself secret. */
export function checksumOf(data: pulumi.Output<Record<string, string>>): pulumi.Output<string> {
  return pulumi.unsecret(
    data.apply((values) => createHash("sha256").update(canonical(values)).digest("hex").slice(0, 32)),
  );
}

export function s3Connection(
  bucketName: pulumi.Input<string>,
  credentials: pulumi.Output<Credentials>,
): pulumi.Output<SecretConnection> {
  return pulumi.all([bucketName, credentials]).apply(([name, values]) => secretConnection(name, values));
}
