import * as pulumi from "@pulumi/pulumi";
import { markKubeconfig } from "../../driver/pod/settings";
import { isRecord, secretOutput } from "../../util/values";
import { markCredentials, type ConnectionSettings } from "../../driver/settings";

type SecretSettings = Pick<
  ConnectionSettings,
  "command" | "secretCommand" | "environment" | "tls" | "s3" | "postgres" | "pod"
>;

/** Marks the secret settings, because the provider host passes inputs in plain text. */
export function secretSettings<T extends SecretSettings>(settings: T): T {
  const { command, secretCommand, environment, tls, s3, postgres, pod } = settings;
  return {
    ...settings,
    ...(pod === undefined ? {} : { pod: markKubeconfig(pod, secretOutput) }),
    ...(s3 === undefined ? {} : { s3: markCredentials(s3, secretOutput) }),
    ...(postgres === undefined ? {} : { postgres: markCredentials(postgres, secretOutput) }),
    ...(command === undefined || secretCommand !== true ? {} : { command: secretOutput(command) }),
    ...(environment === undefined ? {} : { environment: secretOutput(environment) }),
    ...(tls?.key === undefined ? {} : { tls: { ...tls, key: secretOutput(tls.key) } }),
  };
}

// In the program, the same values are marked as secret even if they were passed as plain text.

export function withSecretCredentials(store: unknown): unknown {
  return mapInput(store, (value) => markCredentials(value, pulumi.secret, withSecretKubeconfig));
}

export function withSecretKubeconfig(input: unknown): unknown {
  return mapInput(input, (value) => markKubeconfig(value, pulumi.secret));
}

export function withSecretKey(tls: pulumi.Input<object>): unknown {
  return mapInput(tls, (value) =>
    isRecord(value) && value["key"] !== undefined ? { ...value, key: pulumi.secret(value["key"]) } : value,
  );
}

/** Avoids `apply` for a plain object, so that one unknown or secret field does not affect the others. */
export function mapInput(input: unknown, map: (value: unknown) => unknown): unknown {
  const value: unknown = input instanceof Promise ? pulumi.output(input) : input;
  return pulumi.Output.isInstance(value) ? value.apply(map) : map(value);
}
