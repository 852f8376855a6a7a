import { rememberCredentials } from "../../contracts/credentials/masking";
import { isRecord, isUnknown, readRecord } from "../../util/values";
import type { KubernetesClient } from "../../kubernetes/client";
import { RejectedError } from "../../kubernetes/kubernetes-error";
import { namespaceProblem, objectNameProblem } from "../../kubernetes/names";
import { describe, secretKind } from "../../kubernetes/object";
import type { RunContext } from "../../run/context";

/** Class parameters that refer to the Secret that is sent with driver calls. */
export const secretNameParameter = "cosi.io/provisioner-secret-name";
export const secretNamespaceParameter = "cosi.io/provisioner-secret-namespace";

interface SecretName {
  readonly namespace: string;
  readonly name: string;
}

/** Parameters that may refer to a Secret, with the values of their placeholders. */
export interface SecretSource {
  readonly parameters: Readonly<Record<string, string>>;
  /** `${bucket.name}`: name of the Bucket object. */
  readonly bucketName: string;
  /** `${bucket.namespace}`: namespace of the BucketRequest, because a Bucket is cluster-scoped. */
  readonly namespace: string;
}

/**
 * The `secrets` field of a call: the data of the first Secret that `sources` refer to, else of `fallback`. It is
 * read for every call and never stored, so rotation takes effect immediately.
 *
 * Source: COSI proposal of 2020-07-08, Provisioner Secrets.
 */
export async function provisionerSecrets(
  ctx: RunContext,
  client: KubernetesClient,
  sources: readonly SecretSource[],
  fallback?: SecretName,
): Promise<Record<string, string>> {
  const source = sources.find(({ parameters }) => namesSecret(parameters));
  if (source !== undefined) {
    const problem = secretParametersProblem(source.parameters) ?? expandedProblem(source);
    if (problem !== undefined)
      throw new RejectedError(
        "InvalidArgument",
        `The class parameters for Bucket ${source.bucketName} ${problem}`,
      );
    return readSecret(ctx, client, expandedReference(source), `the parameters ${parameterNames}`);
  }
  return fallback === undefined ? {} : readSecret(ctx, client, fallback, "secretName of the BucketRequest");
}

const parameterNames = `${secretNameParameter} and ${secretNamespaceParameter}`;

/** Validates the Secret reference without reading the Secret. The result continues "parameters …". */
export function secretParametersProblem(parameters: unknown): string | undefined {
  if (!isRecord(parameters) || !namesSecret(parameters)) return undefined;
  for (const [key, other] of [
    [secretNameParameter, secretNamespaceParameter],
    [secretNamespaceParameter, secretNameParameter],
  ] as const) {
    if (parameters[key] === undefined) return `have ${other} without ${key}. Set both or neither.`;
  }
  return valueProblem(parameters, secretNameParameter) ?? valueProblem(parameters, secretNamespaceParameter);
}

function namesSecret(parameters: Readonly<Record<string, unknown>>): boolean {
  return parameters[secretNameParameter] !== undefined || parameters[secretNamespaceParameter] !== undefined;
}

const template = /\$\{([^}]*)(\}?)/g;

/** Stand-ins for validating the text around placeholders. */
const sample = { bucketName: "a", namespace: "a" };

function valueProblem(parameters: Readonly<Record<string, unknown>>, key: ParameterName): string | undefined {
  const value = parameters[key];
  // The general parameter validation reports values that are not strings.
  if (typeof value !== "string" || isUnknown(value)) return undefined;
  for (const [text, , end] of value.matchAll(template)) {
    if (end !== "" && (text === "${bucket.name}" || text === "${bucket.namespace}")) continue;
    return `have ${text} in ${key}. Use only \${bucket.name} and \${bucket.namespace}.`;
  }
  return nameProblem(key, expand(value, sample), value);
}

type ParameterName = typeof secretNameParameter | typeof secretNamespaceParameter;

function expandedProblem(source: SecretSource): string | undefined {
  const { name, namespace } = expandedReference(source);
  const { parameters } = source;
  return (
    nameProblem(secretNameParameter, name, parameters[secretNameParameter] ?? "") ??
    nameProblem(secretNamespaceParameter, namespace, parameters[secretNamespaceParameter] ?? "")
  );
}

function nameProblem(key: ParameterName, name: string, value: string): string | undefined {
  const problem = key === secretNameParameter ? objectNameProblem(name) : namespaceProblem(name);
  if (problem === undefined) return undefined;
  return `have ${JSON.stringify(value)} as ${key}, which ${problem}`;
}

function expandedReference(source: SecretSource): SecretName {
  const value = (key: ParameterName) => expand(source.parameters[key] ?? "", source);
  return { namespace: value(secretNamespaceParameter), name: value(secretNameParameter) };
}

function expand(value: string, { bucketName, namespace }: Omit<SecretSource, "parameters">): string {
  // A replacement string would interpret `$` patterns.
  return value
    .replaceAll("${bucket.name}", () => bucketName)
    .replaceAll("${bucket.namespace}", () => namespace);
}

/** Decodes a Secret and masks its values in all later output. */
async function readSecret(
  ctx: RunContext,
  client: KubernetesClient,
  reference: SecretName,
  referencedBy: string,
): Promise<Record<string, string>> {
  const secret = await client.get(secretKind, reference);
  if (secret === undefined) {
    throw new RejectedError(
      "ObjectMissing",
      `${describe(secretKind, reference)} does not exist. Create it or correct ${referencedBy}.`,
    );
  }
  const data = readRecord(secret["data"]);
  const texts: Record<string, string> = {};
  for (const [key, encoded] of Object.entries(data)) {
    const value = decodeUtf8(Buffer.from(String(encoded), "base64"));
    if (value === undefined) {
      throw new RejectedError(
        "InvalidArgument",
        `${describe(secretKind, reference)} (from ${referencedBy}): the value of ${JSON.stringify(key)} is not valid UTF-8. ` +
          "Encode it as the driver expects, or remove the key.",
      );
    }
    texts[key] = value;
  }
  rememberCredentials(ctx.log, texts);
  return texts;
}

function decodeUtf8(bytes: Buffer): string | undefined {
  try {
    // Preserve a byte order mark.
    return new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(bytes);
  } catch {
    return undefined;
  }
}
