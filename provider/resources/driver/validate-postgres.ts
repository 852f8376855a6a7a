import { X509Certificate } from "node:crypto";
import { clientSslModes, hostFormat, isHost, sslModes } from "../../contracts/postgres-server";
import { postgresVariables, type PostgresSettings } from "../../driver/postgres-settings";
import {
  formatProblems,
  secretFormats,
  secretKeyFormat,
  serviceFormats,
  type Format,
} from "../../driver/service/settings";
import type { CheckFailures } from "../../pulumi/check-failures";
import { isUnknown, withoutNulls } from "../../util/values";
import type { DriverInputs } from "./state";
import { combinationRules, rejectOtherSettings, variablePrefix } from "./validate-store";

/** The driver receives it in a variable, which Linux limits to 128 KiB. */
const maxBundleLength = 100_000;

const host: Format = [{ test: isHost }, hostFormat];
const port: Format = [
  { test: (text) => /^[1-9]\d*$/.test(text) && Number(text) <= 65_535 },
  "a number from 1 to 65535",
];
const line: Format = [/^\P{Cc}+$/u, "one line of text that is not empty"];
const oneOf = (values: readonly string[]): Format => [
  { test: (text) => values.includes(text) },
  `one of ${values.join(", ")}`,
];

const formats = {
  host,
  port,
  sslMode: oneOf(sslModes),
  caFile: line,
  caBundle: [
    { test: isBundle },
    "up to 100 KB of PEM certificates, without a private key. For a path or a larger bundle, use caFile",
  ],
  user: line,
  password: line,
  credentialsFromEnv: [variablePrefix, "a variable prefix, such as DB for DB_PASSWORD"],
  clientHost: host,
  clientPort: port,
  clientSslMode: oneOf(clientSslModes),
} satisfies Partial<Record<keyof PostgresSettings, Format>>;

/** Validates the `postgres` input of a Driver. */
export function validatePostgres(failures: CheckFailures, inputs: DriverInputs): void {
  if (inputs.postgres === undefined || isUnknown(inputs.postgres)) return;
  rejectOtherSettings(failures, inputs, "postgres", Object.entries(postgresVariables));
  failures.validate("contract", inputs.contract, (contract) =>
    contract === "deployment.v1alpha1"
      ? undefined
      : "must be deployment.v1alpha1 when postgres is set: remove it",
  );
  const postgres = withoutNulls(inputs.postgres);
  const secret = { ...secretFormats, userKey: secretKeyFormat, passwordKey: secretKeyFormat };
  const problems = [
    ...formatProblems("postgres", postgres, formats),
    ...formatProblems("postgres.service", postgres.service, serviceFormats),
    ...formatProblems("postgres.credentialsFromSecret", postgres.credentialsFromSecret, secret),
  ];
  for (const { input, reason } of problems) failures.add(input, reason);
  failures.validate("postgres.allowedExtensions", postgres.allowedExtensions, (names) =>
    names.every((name) => isUnknown(name) || /^[\w-]{1,63}$/.test(name))
      ? undefined
      : 'must be a list of extension names, such as ["vector", "postgis"]',
  );
  validateCombination(failures, postgres);
}

function validateCombination(failures: CheckFailures, postgres: PostgresSettings): void {
  type Key = keyof PostgresSettings | "credentialsFromSecret.userKey";
  const { isSet, need, reject, checkService, checkSources } = combinationRules<Key>(
    failures,
    "postgres",
    postgres,
  );
  checkService(["host", "port"]);
  if (postgres.service === undefined) need("host", "unless postgres.service is set");
  if (isSet("caFile")) reject(["caBundle"], "cannot be combined with postgres.caFile");
  if (isSet("user")) reject(["credentialsFromSecret.userKey"], "cannot be combined with postgres.user");
  if (isSet("password")) need("user", "with postgres.password");
  const sources = ["password", "credentialsFromEnv", "credentialsFromSecret"] as const;
  checkSources(sources);
  if (sources.every((key) => postgres[key] === undefined))
    failures.add(
      "postgres",
      "has no credentials: set user and password, credentialsFromSecret or credentialsFromEnv",
    );
}

function isBundle(pem: string): boolean {
  try {
    new X509Certificate(pem);
    return pem.length <= maxBundleLength && !pem.includes("PRIVATE KEY");
  } catch {
    return false;
  }
}
