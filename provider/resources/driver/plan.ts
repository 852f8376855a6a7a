import type * as pulumi from "@pulumi/pulumi";
import { contractNames, type Contract, type DriverNaming } from "../../contracts/contract";
import { knownContract } from "../../contracts/registry";
import { parseEndpoint, requireTls } from "../../driver/connect/endpoint";
import { connectionSettingsOf, endpointVariableOf } from "../../driver/settings";
import { tlsProblem } from "../../driver/connect/tls-settings";
import { CheckFailures } from "../../pulumi/check-failures";
import { errorText } from "../../util/error-text";
import { containsUnknown, isRecord, isUnknown, sameValue } from "../../util/values";
import { referenceTo, type DriverInputs, type DriverOutputs } from "./state";
import { validateS3 } from "./validate-s3";
import type { RunContext } from "../../run/context";

export function check(
  ctx: RunContext,
  olds: Partial<DriverInputs>,
  news: DriverInputs,
): pulumi.dynamic.CheckResult<DriverInputs> {
  const failures = new CheckFailures();
  const { endpoint, tls, command, environment, contract, driverName, identityMethod } = news;
  const rules = knownContract(contract);
  const variable = endpointVariableOf(news);
  const endpointRules = isUnknown(contract) ? { plainTextToLoopback: true } : rules;
  validateS3(failures, news);
  failures.validate("endpoint", endpoint, (value) => {
    if (command !== undefined)
      return "is given beside command: a driver is either started or found, choose one";
    try {
      requireTls(parseEndpoint(value, endpointRules), tls, endpointRules);
      return undefined;
    } catch (error) {
      // The failure is prefixed with the property name.
      return errorText(error).replace(/^driver endpoint /, "");
    }
  });
  failures.validate("tls", tls, (value) => {
    if (command !== undefined)
      return "is given beside command: a driver that is started is reached by its socket, leave it out";
    if (endpoint?.startsWith("unix:") === true)
      return "is given with a UNIX domain socket, which needs none: leave it out, or set endpoint to dns:///<host>:<port>";
    return tlsProblem(value);
  });
  failures.validate("command", command, (value) =>
    value.length === 0 || value[0] === "" ? "is empty: give a program and its arguments" : undefined,
  );
  failures.validate("environment", environment, (value) => {
    if (command === undefined && news.s3 === undefined)
      return "is given without command: a driver that is found has its environment already";
    if (variable in value)
      return `sets ${variable}, which is given to the driver by pulumi-cosi: leave it out`;
    return undefined;
  });
  if (!sameValue(olds.environment, environment)) warnOfContractNames(ctx, news);
  failures.validate("contract", contract, (value) =>
    contractNames.includes(value)
      ? undefined
      : `is ${JSON.stringify(value)}, and the contracts are: ${contractNames.join(", ")}`,
  );
  failures.validate("driverName", driverName, (value) => rules?.naming.problem(value));
  failures.validate("identityMethod", identityMethod, (value) => identityMethodProblem(value, rules));
  if (rules?.identify === null) judgeNamedDriver(failures, news, rules.naming);
  // K02-007. The other contracts have an identity RPC or namespaced names.
  if (rules?.name === "cosi-2020-02" && driverName !== undefined) {
    const named = { logicalName: news.logicalName, driverName, settings: news };
    const problem = ctx.driverNames.problem(named);
    if (problem !== undefined) failures.add("driverName", problem);
  }
  for (const key of [
    "connectTimeoutSeconds",
    "callTimeoutSeconds",
    "retryBudgetSeconds",
    "firstRetryDelayMilliseconds",
  ] as const) {
    failures.validate(key, news[key], (value) =>
      Number.isFinite(value) && value > 0 ? undefined : `is ${value}: give a number above 0`,
    );
  }
  failures.validate("maxConcurrentCalls", news.maxConcurrentCalls, (value) =>
    Number.isInteger(value) && value > 0 ? undefined : `is ${value}: give a whole number above 0`,
  );
  if (
    news.verifyCredentials === true &&
    (rules?.grantsAtCreate === true || rules?.credentialsAreFree === true)
  ) {
    failures.add("verifyCredentials", `is not supported with contract ${contract}. Remove it`);
  }
  return failures.result({ ...news, logicalName: olds.logicalName ?? news.logicalName });
}

/** K07-005: without an identity RPC, the program must set both the driver's name and its location. */
function judgeNamedDriver(
  failures: CheckFailures,
  { contract, driverName, endpoint, command, s3 }: DriverInputs,
  { form }: DriverNaming,
): void {
  const reason = `${contract} has no call that tells a driver's name`;
  if (driverName === undefined) {
    failures.add("driverName", `is missing: ${reason}, so give ${form}`);
  }
  if (endpoint === undefined && command === undefined && s3 === undefined) {
    failures.add(
      "endpoint",
      `is missing: ${reason}, so only its address can reveal a wrong one, and COSI_ENDPOINT may differ from run to ` +
        "run; give endpoint or command",
    );
  }
}

function identityMethodProblem(path: string, rules: Contract | undefined): string | undefined {
  if (rules !== undefined && rules.identifyBy === undefined) {
    return `is given with contract ${rules.name}, which has a call of its own for it: leave it out`;
  }
  return /^\/[^/\s]+\/[^/\s]+$/.test(path)
    ? undefined
    : `is ${JSON.stringify(path)}: give the full path of an RPC, such as /cosi.v1alpha1.Identity/DriverGetInfo`;
}

/** GRPC-102, DEP-075: the prefix of the endpoint variable is reserved. */
function warnOfContractNames(ctx: RunContext, news: DriverInputs): void {
  const { logicalName, environment } = news;
  if (!isRecord(environment)) return;
  const variable = endpointVariableOf(news);
  const prefix = variable.slice(0, variable.indexOf("_") + 1);
  const names = Object.keys(environment).filter((name) => name.startsWith(prefix) && name !== variable);
  if (names.length === 0) return;
  ctx.log.warn(
    "driver",
    logicalName,
    `its environment sets ${names.join(", ")}: names that begin with ${prefix} belong to the contract, which knows ` +
      `only ${variable}`,
  );
}

/** A Driver is never replaced. Its settings are published to the run here if unchanged, otherwise by `update`. */
export function diff(ctx: RunContext, olds: DriverOutputs, news: DriverInputs): pulumi.dynamic.DiffResult {
  const moved = !sameValue(connectionSettingsOf(olds), connectionSettingsOf(news));
  const renamed = news.driverName !== undefined && !sameValue(olds.demandedDriverName, news.driverName);
  const freed = news.driverName === undefined && olds.demandedDriverName !== null;
  const changes = moved || renamed || freed || containsUnknown(news);
  // The resource id is the original logical name.
  ctx.drivers.recordSeed(olds.logicalName, olds.seed);
  if (!changes) ctx.drivers.record(referenceTo(olds));
  return { changes, replaces: [] };
}
