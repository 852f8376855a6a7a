import {
  clientSslModes,
  hostFormat,
  isHost,
  isKeyPair,
  sslModes,
  verifiesServer,
} from "../../contracts/postgres-server";
import { hasTrait } from "../../contracts/traits";
import { postgresVariables, type PostgresSettings } from "../../driver/postgres-settings";
import {
  caBundleFormat,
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
  clientCertificate: caBundleFormat,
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
    hasTrait({ contract }, "hasLogins")
      ? undefined
      : "must be deployment.v1alpha1 when postgres is set: remove it",
  );
  const postgres = withoutNulls(inputs.postgres);
  const secret = {
    ...secretFormats,
    userKey: secretKeyFormat,
    passwordKey: secretKeyFormat,
    clientCertificateKey: secretKeyFormat,
    clientKeyKey: secretKeyFormat,
  };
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
  validateTls(failures, postgres);
}

function validateCombination(failures: CheckFailures, postgres: PostgresSettings): void {
  type Key =
    | keyof PostgresSettings
    | `credentialsFromSecret.${"userKey" | "clientCertificateKey" | "clientKeyKey"}`;
  const { isSet, need, reject, checkService, checkSources, checkCa } = combinationRules<Key>(
    failures,
    "postgres",
    postgres,
  );
  checkService(["host", "port"]);
  if (postgres.service === undefined) need("host", "unless postgres.service is set");
  checkCa();
  if (isSet("clientKey")) need("clientCertificate", "with postgres.clientKey");
  if (isSet("clientCertificate")) {
    need("clientKey", "with postgres.clientCertificate");
    reject(
      ["credentialsFromSecret.clientCertificateKey", "credentialsFromSecret.clientKeyKey"],
      "cannot be combined with postgres.clientCertificate",
    );
  }
  if (isSet("user")) reject(["credentialsFromSecret.userKey"], "cannot be combined with postgres.user");
  if (isSet("password")) need("user", "with postgres.password");
  const sources = ["password", "credentialsFromEnv", "credentialsFromSecret"] as const;
  checkSources(sources);
  if (sources.some((key) => postgres[key] !== undefined)) return;
  if (postgres.clientCertificate !== undefined) need("user", "with postgres.clientCertificate");
  else
    failures.add(
      "postgres",
      "has no credentials: set user and password, credentialsFromSecret or credentialsFromEnv, or a clientCertificate",
    );
}

/** An unknown value is checked in the update. */
function validateTls(failures: CheckFailures, postgres: PostgresSettings): void {
  const {
    host,
    sslMode = "verify-full",
    clientCertificate,
    clientKey,
    caFile,
    caBundle,
    caFromSecret,
  } = postgres;
  if (clientCertificate !== undefined && !isUnknown(clientCertificate)) {
    failures.validate("postgres.clientKey", clientKey, (key) =>
      isKeyPair(clientCertificate, key)
        ? undefined
        : "must be the PEM key of postgres.clientCertificate, without a passphrase",
    );
  }
  if (isUnknown(sslMode)) return;
  if (sslMode === "disable")
    failures.validate(
      "postgres.clientCertificate",
      clientCertificate,
      () => "requires TLS, but postgres.sslMode is disable",
    );
  const hasOwnCa = (caFile ?? caBundle ?? caFromSecret ?? "system") !== "system";
  failures.validate("postgres.sendPlainPasswords", postgres.sendPlainPasswords, (sends) =>
    !sends || verifiesServer(host, sslMode, hasOwnCa)
      ? undefined
      : "requires verified TLS: set postgres.sslMode to verify-full, or to verify-ca with a private CA",
  );
}
