import type { KubernetesClient } from "../../kubernetes/client";
import { decoded, secretFormat } from "../../kubernetes/data-object-format";
import { secretKind } from "../../kubernetes/object";
import { ConnectFailure } from "../connect/connect-failure";
import { permanent, toConnectFailure } from "../pod/cluster";
import type { Format, SecretSettings } from "./settings";

const oneLine: Format = [/^\P{Cc}+$/u, "one line of text"];

/** A Secret with a store's credentials or CA. */
export class StoreSecret {
  private constructor(
    private readonly subject: string,
    private readonly input: string,
    private readonly data: ReadonlyMap<string, string>,
  ) {}

  /**
   * @param input The input that names the Secret, for messages.
   * @throws ConnectFailure with code UNAVAILABLE if a later attempt can succeed.
   */
  static async read(
    client: KubernetesClient,
    { namespace, name }: SecretSettings,
    input: string,
  ): Promise<StoreSecret> {
    const subject = `Secret ${namespace}/${name}`;
    const secret = await client.get(secretKind, { namespace, name }).catch((error: unknown) => {
      throw toConnectFailure(error, "get secret", {
        errorCode: "StoreForbidden",
        hint: `Grant "get" on ${subject}. This package's rbac/store-access.yaml has the Role.`,
      });
    });
    if (secret !== undefined)
      return new StoreSecret(subject, input, new Map(Object.entries(decoded(secretFormat, secret))));
    // An operator may still create it.
    throw new ConnectFailure(
      "StoreSecretInvalid",
      `${subject} does not exist in the cluster at ${client.server}`,
      {
        hint: `Create it, or correct ${input}. If the program creates it, add it to the Driver's dependsOn.`,
      },
    );
  }

  has(key: string): boolean {
    return this.data.has(key);
  }

  /** @param keyInput The input that names the key. @throws ConnectFailure if the value is missing or malformed. */
  value(key: string, keyInput: string, [format, expected] = oneLine): string {
    // A Secret that was created from a file often ends with a line break.
    const value = this.data.get(key)?.replace(/\r?\n$/, "");
    if (value !== undefined && format.test(value)) return value;
    const others = [...this.data.keys()].join(", ");
    throw new ConnectFailure(
      "StoreSecretInvalid",
      value === undefined
        ? `${this.subject} has no key "${key}"${others && `, only ${others}`}`
        : `key "${key}" of ${this.subject} is empty, or is not ${expected}`,
      { code: permanent, hint: `Correct the Secret, or the ${keyInput} of ${this.input}.` },
    );
  }
}
