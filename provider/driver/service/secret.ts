import type { KubernetesClient } from "../../kubernetes/client";
import { decoded, secretFormat } from "../../kubernetes/data-object-format";
import { secretKind } from "../../kubernetes/object";
import { mapValues } from "../../util/values";
import { ConnectFailure } from "../connect/connect-failure";
import { permanent, toConnectFailure } from "../pod/cluster";
import type { SecretSettings } from "./settings";

/**
 * Reads an administrator's credentials.
 *
 * @param keys The Secret's key for each credential.
 * @param input The input that names the Secret, for messages.
 * @throws ConnectFailure with code UNAVAILABLE if a later attempt can succeed.
 */
export async function readSecretValues(
  client: KubernetesClient,
  { namespace, name }: SecretSettings,
  keys: Readonly<Record<string, string>>,
  input: string,
): Promise<Record<string, string>> {
  const subject = `Secret ${namespace}/${name}`;
  const secret = await client.get(secretKind, { namespace, name }).catch((error: unknown) => {
    throw toConnectFailure(error, "get secret", {
      errorCode: "StoreForbidden",
      hint: `Grant "get" on ${subject}. This package's rbac/store-access.yaml has the Role.`,
    });
  });
  if (secret === undefined) {
    // An operator may still create it.
    throw new ConnectFailure(
      "StoreSecretInvalid",
      `${subject} does not exist in the cluster at ${client.server}`,
      {
        hint: `Create it, or correct ${input}. If the program creates it, add it to the Driver's dependsOn.`,
      },
    );
  }
  const data = new Map(Object.entries(decoded(secretFormat, secret)));
  const read = (credential: string, key: string): string => {
    // A Secret that was created from a file often ends with a line break.
    const value = data.get(key)?.replace(/\r?\n$/, "");
    if (value !== undefined && /^\P{Cc}+$/u.test(value)) return value;
    const others = [...data.keys()].join(", ");
    throw new ConnectFailure(
      "StoreSecretInvalid",
      value === undefined
        ? `${subject} has no key "${key}"${others && `, only ${others}`}`
        : `key "${key}" of ${subject} is empty, or is not one line of text`,
      { code: permanent, hint: `Correct the Secret, or the ${credential}Key of ${input}.` },
    );
  };
  return mapValues(keys, (key, credential) => read(credential, key));
}
