import { createProvider } from "../../resources/driver/provider";
import { sameDriverName } from "../../contracts/driver-name";
import { markKubeconfig } from "../../driver/pod/settings";
import { clusterOf, defaultContract, defaultTimeouts, markCredentials } from "../../driver/settings";
import { isMap } from "../../pulumi/inputs/value-kinds";
import { select } from "../../util/select";
import {
  canonical,
  containsUnknown,
  holdsSecret,
  isRecord,
  isUnknown,
  mapValues,
  plain,
  plainProperties,
  unknownValue,
} from "../../util/values";
import { isEmptyMap } from "../lost-secrets";
import { untyped, type ResourceKind } from "../kind";
import type { Properties } from "../properties";
import { secret } from "../secrets";
import { hiddenInputs, toProviderNames, toStateNames } from "./input-names";

/** The Driver outputs that buckets and accesses store. */
const referenceKeys = [
  "endpoint",
  "tls",
  "s3",
  "command",
  "secretCommand",
  "environment",
  "contract",
  "identityMethod",
  "connectTimeoutSeconds",
  "callTimeoutSeconds",
  "retryBudgetSeconds",
  "firstRetryDelayMilliseconds",
  "maxConcurrentCalls",
  "largeFields",
  "verifyCredentials",
  "driverName",
  "seed",
] as const;

export const driverKind: ResourceKind = {
  type: "Driver",
  provider: (ctx) => untyped(createProvider(ctx)),
  computed: ["clusterUid", "driverName", "seed", "demandedDriverName", "schemaVersion"],
  stable: ["seed"],
  references: {},
  alternativeNames: {},
  providerInputs: ["logicalName", "secretCommand"],
  normalize: (inputs) =>
    mapValues(inputs, (value, key) =>
      ["s3", "postgres", "pod"].includes(key) ? withKubeconfigText(value, key) : value,
    ),
  complete: (inputs) => ({
    ...inputs,
    contract: inputs["contract"] ?? defaultContract(inputs),
    ...mapValues(defaultTimeouts, (value, wait) => inputs[wait] ?? value),
    // In a reference, an empty map indicates a lost secret.
    environment: isEmptyMap(inputs["environment"]) ? undefined : secret(inputs["environment"] ?? undefined),
    s3: markCredentials(inputs["s3"], secret),
    postgres: markCredentials(inputs["postgres"], secret),
    pod: markKubeconfig(inputs["pod"], secret),
    tls: withSecretKey(inputs["tls"]),
    secretCommand: holdsSecret(inputs["command"]) ? true : undefined,
  }),
  toProvider: (inputs) => toProviderNames(inputs, hiddenInputs),
  toProgram: (inputs) => toStateNames(inputs, hiddenInputs),
  inputName: (input) => input,
  reference: (outputs) =>
    select<Record<string, unknown>, string>(outputs, [
      ...referenceKeys,
      ...["pod", "postgres"].filter((key) => outputs[key] !== undefined),
      ...(clusterOf(plainProperties(outputs)) === undefined ? [] : ["clusterUid"]),
    ]),
  describeDeleted: () => undefined,
  unchangedOutputs: (olds, news) => (keepsName(olds, news) ? ["seed", "driverName"] : ["seed"]),
  outputsFromInputs: (olds, news) => {
    const name = news["driverName"] ?? undefined;
    return name === undefined || isUnknown(name) || keepsName(olds, news) ? [] : ["driverName"];
  },
};

/** True unless the program requires a different driver name. */
function keepsName(olds: Properties, news: Properties): boolean {
  const [before, demanded] = [olds["driverName"], news["driverName"] ?? olds["driverName"]];
  if (typeof before !== "string" || typeof demanded !== "string" || isUnknown(demanded)) return false;
  return sameDriverName(before, demanded);
}

/** Replaces each kubeconfig object with its JSON, also inside a secret. */
function withKubeconfigText(value: unknown, key: string): unknown {
  if (!isRecord(value)) return value;
  if (key !== "kubeconfig") return mapValues(value, withKubeconfigText);
  const content = plain(value);
  if (!isMap(content)) return value;
  return secret(containsUnknown(content) ? unknownValue : canonical(content));
}

function withSecretKey(tls: unknown): unknown {
  return isRecord(tls) && tls["key"] !== undefined && tls["key"] !== null
    ? { ...tls, key: secret(tls["key"]) }
    : tls;
}
