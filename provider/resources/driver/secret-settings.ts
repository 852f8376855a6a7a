import { markCredentials } from "../../driver/s3-settings";
import { secretOutput } from "../../util/values";
import type { ConnectionSettings } from "../../driver/settings";

type SecretSettings = Pick<ConnectionSettings, "command" | "secretCommand" | "environment" | "tls" | "s3">;

/** Marks the secret settings, because the provider host passes inputs in plain text. */
export function secretSettings<T extends SecretSettings>(settings: T): T {
  const { command, secretCommand, environment, tls, s3 } = settings;
  return {
    ...settings,
    ...(s3 === undefined ? {} : { s3: markCredentials(s3, secretOutput) }),
    ...(command === undefined || secretCommand !== true ? {} : { command: secretOutput(command) }),
    ...(environment === undefined ? {} : { environment: secretOutput(environment) }),
    ...(tls?.key === undefined ? {} : { tls: { ...tls, key: secretOutput(tls.key) } }),
  };
}
