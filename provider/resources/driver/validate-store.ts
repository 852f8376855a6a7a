// The rules that `s3` and `postgres` share. Messages quote no value, because any of them can be secret.
import {
  caBundleFormat,
  formatProblems,
  secretFormats,
  secretKeyFormat,
} from "../../driver/service/settings";
import type { CheckFailures } from "../../pulumi/check-failures";
import { isRecord, isUnknown } from "../../util/values";
import type { DriverInputs } from "./state";

export const variablePrefix = /^[A-Za-z](\w*[A-Za-z0-9])?$/;

/** Rejects the other ways to reach or configure the driver. */
export function rejectOtherSettings(
  failures: CheckFailures,
  inputs: DriverInputs,
  input: "s3" | "postgres",
  variables: readonly (readonly [key: string, variable: string])[],
): void {
  const reason = `cannot be combined with ${input}, which starts the bundled driver: remove one of them`;
  for (const key of ["endpoint", "tls", "command", "s3"] as const)
    if (key !== input) failures.validate(key, inputs[key], () => reason);
  for (const [key, variable] of variables) {
    if (isRecord(inputs.environment) && variable in inputs.environment)
      failures.add("environment", `sets ${variable}: use ${input}.${key} instead`);
  }
}

/** An unknown value may turn out to be absent: it satisfies a requirement but causes no conflict. */
export function combinationRules<Key extends string>(
  failures: CheckFailures,
  input: string,
  settings: object,
) {
  type Path =
    | Key
    | "service"
    | "caFile"
    | "caBundle"
    | "caFromSecret"
    | `${"credentialsFromSecret" | "caFromSecret"}.${"kubeconfig" | "context"}`;
  const valueOf = (key: Path): unknown =>
    key.split(".").reduce<unknown>((value, part) => (isRecord(value) ? value[part] : value), settings) ??
    undefined;
  const isSet = (key: Path): boolean => valueOf(key) !== undefined && !isUnknown(valueOf(key));
  const need = (key: Key, when: string): void => {
    if (valueOf(key) === undefined) failures.add(`${input}.${key}`, `is required ${when}`);
  };
  const reject = (keys: readonly Path[], reason: string): void => {
    for (const key of keys.filter(isSet)) failures.add(`${input}.${key}`, `${reason}: remove it`);
  };
  const checkService = (addresses: readonly Key[]): void => {
    if (!isSet("service")) return;
    reject(addresses, `cannot be combined with ${input}.service`);
    reject(
      [
        "credentialsFromSecret.kubeconfig",
        "credentialsFromSecret.context",
        "caFromSecret.kubeconfig",
        "caFromSecret.context",
      ],
      `cannot be combined with ${input}.service, whose cluster has the Secret`,
    );
  };
  const checkSources = (sources: readonly Key[]): void => {
    const chosen = sources.filter(isSet);
    if (chosen.length > 1)
      failures.add(input, `has several credential sources (${chosen.join(", ")}): keep one`);
  };
  const checkCa = (): void => {
    const [format, expected] = caBundleFormat;
    const caBundle = [format, `${expected}. For a path or a larger bundle, use caFile`] as const;
    const problems = [
      ...formatProblems(input, settings, { caBundle }),
      ...formatProblems(`${input}.caFromSecret`, valueOf("caFromSecret"), {
        ...secretFormats,
        key: secretKeyFormat,
      }),
    ];
    for (const problem of problems) failures.add(problem.input, problem.reason);
    const [first, ...others] = (["caFile", "caBundle", "caFromSecret"] as const).filter(isSet);
    reject(others, `cannot be combined with ${input}.${first ?? ""}`);
  };
  return { isSet, need, reject, checkService, checkSources, checkCa };
}
