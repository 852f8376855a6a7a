import { allSecrets, needsNoKeys, requireAnyValue, type IssuedCredentials } from "../account";
import type { CheckedInputs } from "../inputs";
import { secretKeyProblem } from "../credentials/secret-data";
import { credentialsOf, type AccessOutputs } from "../state";
import type { GrantedAccess } from "../../../contracts/contract";
import { contractOf } from "../../../contracts/registry";
import {
  credentialWarnings,
  pickCredentials,
  secretEntries,
  UnusableCredentialsError,
  withExtraValues,
  type GrantedCredentials,
} from "../../../contracts/credentials/reader";
import { describeExpiry, isShortLived } from "../../../contracts/credentials/expiry";
import { rememberCredentials } from "../../../contracts/credentials/masking";
import type { RunContext } from "../../../run/context";
import { withCode } from "../../../util/errors";

const noCredentials = "the driver returned no credentials, so workloads must use the platform's identity";

/** Selects the requested credentials from a response. @throws UnusableCredentialsError */
export function usableSecrets(
  ctx: RunContext,
  inputs: CheckedInputs,
  { credentials, issued, problem }: Omit<GrantedAccess, "accountId">,
): GrantedCredentials {
  if (problem !== undefined) throw new UnusableCredentialsError(problem);
  if (contractOf(inputs.driver.contract).credentialsAreFree) return allEntries(ctx, inputs, credentials);
  // GRPC-048: IAM authentication needs no credentials.
  if (inputs.authenticationType === "IAM" && credentials.size === 0) {
    ctx.log.warn("access", inputs.name, noCredentials);
    return { protocol: inputs.protocol ?? inputs.bucketInfo?.protocol ?? "S3", secrets: {} };
  }
  const keysOptional = needsNoKeys(inputs, issued);
  const granted =
    keysOptional && inputs.protocol === undefined
      ? allSecrets(credentials, inputs.bucketInfo?.protocol ?? "S3")
      : pickCredentials(credentials, inputs.protocol, inputs.objects?.secretProtocols ?? undefined);
  // `pickCredentials` requires no particular value for GCS, and none for a contract whose keys are optional.
  // Credentials without any value would still be useless, so at least one must be present.
  const needsAny = keysOptional || (granted.protocol === "GCS" && inputs.objects !== undefined);
  if (needsAny && inputs.authenticationType === "Key") requireAnyValue(granted);
  // The driver's other values are normally kept as extras. If keys are optional, the output `issued` already has all of
  // them.
  return keysOptional ? granted : withExtraValues(granted, credentials);
}

/**
 * DEP-045, DEP-088: the driver of a deployment chooses its own entries and keys, so all of them are stored unchanged.
 */
function allEntries(
  ctx: RunContext,
  { name, authenticationType }: CheckedInputs,
  credentials: GrantedAccess["credentials"],
): GrantedCredentials {
  const entries = Object.fromEntries(
    [...credentials].map(([entry, secrets]) => [entry, Object.fromEntries(secrets)]),
  );
  const isEmpty = secretEntries({ entries }).every(([, value]) => value === "");
  if (isEmpty && authenticationType === "Key") {
    throw new UnusableCredentialsError("The driver issued no credentials, or only empty ones");
  }
  if (isEmpty) ctx.log.warn("access", name, noCredentials);
  return { entries };
}

/**
 * Registers the credentials in the state with the logger, which then masks them in every message. Credentials in a
 * driver's response are registered by the connection.
 */
export function maskGranted(ctx: RunContext, outputs: AccessOutputs): void {
  const { name, bucketId, bucketName, accountId, granted } = outputs;
  const issued = outputs.issued ?? [];
  const given =
    granted === null
      ? []
      : "entries" in granted
        ? Object.values(granted.entries)
        : [granted.secrets, granted.extra ?? {}];
  for (const values of [...given, ...issued.map((credential) => credential.values)]) {
    rememberCredentials(ctx.log, values, [name, bucketId, bucketName, accountId]);
  }
}

/**
 * GRPC-125: warns about missing optional values.
 *
 * @throws UnusableCredentialsError if a required key is missing.
 */
export function warnOfMissingValues(
  ctx: RunContext,
  inputs: CheckedInputs,
  granted: GrantedCredentials,
  account: IssuedCredentials,
): void {
  if ("entries" in granted) return;
  const credentials = credentialsOf(inputs, granted, account);
  for (const key of inputs.objects === undefined ? [] : Object.keys(granted.extra ?? {})) {
    const problem = secretKeyProblem(key);
    if (problem === undefined) continue;
    const text = `the driver's key ${JSON.stringify(key)} is not written to the Secret, whose keys ${problem}`;
    ctx.log.warn("access", inputs.name, `${text}. Rename it with secretKeys.`);
  }
  // The grant returned an identity without a key. Its workload then gets both the key and the endpoint from the
  // platform, so a missing endpoint deserves no warning.
  if (needsNoKeys(inputs, account.issued) && credentials.accessKeyId === null) return;
  if (credentials.expiry !== null && isShortLived(credentials.expiry)) {
    const text = `The new token ${describeExpiry(credentials.expiry)}. Check the driver's clock and token lifetime.`;
    ctx.log.warn("access", inputs.name, withCode("TokenExpiring", text));
  }
  for (const gap of credentialWarnings(credentials, granted)) ctx.log.warn("access", inputs.name, gap);
}
