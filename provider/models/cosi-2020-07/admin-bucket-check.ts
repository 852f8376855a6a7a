import { provisionerNaming } from "../../contracts/driver-name";
import type { CheckFailures } from "../../pulumi/check-failures";
import { containsUnknown, isRecord } from "../../util/values";
import { namespaceProblem, objectNameProblem } from "../../kubernetes/names";
import { provisionerLabel } from "../cosi-proposals/objects";
import type { AdminBucketInputs } from "./admin-bucket-state";
import { secretParametersProblem } from "./provisioner-secrets";
import { accessModeNames, protocolFields, readAccessMode } from "./specs";
import { apiProtocols, bucketNameField, readProtocol, type ApiProtocol } from "../cosi-proposals/protocols";

const ownAnnotations = "pulumi-cosi/";

const signatureVersions = ["V2", "V4"];

/** Unknown values are skipped. */
export function validateAdminBucket(failures: CheckFailures, news: AdminBucketInputs): void {
  failures.validate("name", news.name, objectNameProblem);
  validateRequired(failures, "provisioner", news.provisioner, (value) =>
    typeof value === "string" ? provisionerNaming.problem(value) : "must be a string",
  );
  validateRequired(failures, "permittedNamespaces", news.permittedNamespaces, namespacesProblem);
  validateRequired(failures, "protocol", news.protocol, protocolProblem);
  const protocol = readProtocol(news.protocol);
  if (protocol !== undefined) {
    validateRequired(failures, "protocolFields", news.protocolFields, (value) =>
      fieldsProblem(protocol, value),
    );
  }
  failures.validate("releasePolicy", news.releasePolicy ?? undefined, policyProblem);
  failures.validate("anonymousAccessMode", news.anonymousAccessMode, accessModeProblem);
  failures.validate("labels", news.labels ?? undefined, (labels) =>
    reservedProblem(labels, (key) => key === provisionerLabel),
  );
  failures.validate("annotations", news.annotations ?? undefined, (annotations) =>
    reservedProblem(annotations, (key) => key.startsWith(ownAnnotations)),
  );
  failures.validate("parameters", news.parameters ?? undefined, parametersProblem);
}

function validateRequired(
  failures: CheckFailures,
  property: string,
  value: unknown,
  problem: (value: unknown) => string | undefined,
): void {
  if (value === undefined) failures.add(property, "is missing");
  else if (!containsUnknown(value)) failures.validate(property, value, problem);
}

function namespacesProblem(value: unknown): string | undefined {
  const fix = "Use a list of { name, uid? }.";
  if (!Array.isArray(value)) return `is not a list. ${fix}`;
  for (const entry of value) {
    if (!isRecord(entry) || typeof entry["name"] !== "string") return `has ${JSON.stringify(entry)}. ${fix}`;
    const problem = namespaceProblem(entry["name"]);
    if (problem !== undefined) return `has a name that ${problem}`;
  }
  return undefined;
}

function protocolProblem(value: unknown): string | undefined {
  return readProtocol(value) === undefined
    ? `is ${JSON.stringify(value)}. Use one of ${apiProtocols.join(", ")}.`
    : undefined;
}

function fieldsProblem(protocol: ApiProtocol, value: unknown): string | undefined {
  const known = protocolFields[protocol];
  if (!isRecord(value)) return `must be an object with the fields ${known.join(", ")}`;
  for (const [field, content] of Object.entries(value)) {
    if (!known.includes(field)) return `has ${field}. The fields of ${protocol} are ${known.join(", ")}.`;
    if (typeof content !== "string") return `has a ${field} that is not a string`;
  }
  const nameField = bucketNameField(protocol);
  if ((value[nameField] ?? "") === "") return `has no ${nameField}. Add the bucket's name in the backend.`;
  const version = value["signatureVersion"];
  if (version === undefined || (typeof version === "string" && signatureVersions.includes(version)))
    return undefined;
  return `has signatureVersion ${JSON.stringify(version)}. Use one of ${signatureVersions.join(", ")}.`;
}

function policyProblem(value: string): string | undefined {
  if (value === "Retain") return undefined;
  return `is ${JSON.stringify(value)}, but an existing bucket is never deleted. Use "Retain".`;
}

function accessModeProblem(value: string): string | undefined {
  return readAccessMode(value) === undefined
    ? `is ${JSON.stringify(value)}. Use one of ${accessModeNames.join(", ")}.`
    : undefined;
}

function reservedProblem(
  map: Readonly<Record<string, unknown>>,
  isReserved: (key: string) => boolean,
): string | undefined {
  const reserved = Object.keys(map).find(isReserved);
  return reserved === undefined ? undefined : `has ${reserved}, which is reserved. Remove it.`;
}

/** Reports keys only, because values may be secret. */
function parametersProblem(parameters: Readonly<Record<string, unknown>>): string | undefined {
  for (const [key, value] of Object.entries(parameters)) {
    if (typeof value !== "string") {
      return `has a value that is not a string at the key ${JSON.stringify(key)}. Quote the value.`;
    }
  }
  return secretParametersProblem(parameters);
}
