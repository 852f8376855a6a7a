import { quote } from "../../../provider/util/quote";
import { readRecord } from "../../../provider/util/values";
import { optional, type Environment } from "../../common/environment";
import type { Log } from "../../common/log";
import type { StoreConfig } from "../config";
import { connectStore } from "./store";

/**
 * The AWS SDK skips a profile that it cannot find, and uses the machine's role, which can belong to another account.
 * Returns a warning if that has happened.
 */
export async function profileFallback(
  config: StoreConfig,
  env: Environment,
  log: Log,
): Promise<string | undefined> {
  const profile = optional(env, "AWS_PROFILE");
  if (profile === undefined || (config.credentials ?? config.adminToken) !== undefined) return undefined;
  const { s3 } = connectStore({ ...config, profile }, log);
  try {
    const source = fallbackSource(await s3.config.credentials(), env);
    if (source === undefined) return undefined;
    return (
      `the AWS profile ${quote(profile)} does not exist or has no credentials, so ${source} is used instead. ` +
      "It may belong to another account. Correct s3.profile or AWS_PROFILE, or add the profile on this machine."
    );
  } catch {
    // No source has credentials. Each request to the store reports that.
    return undefined;
  } finally {
    s3.destroy();
  }
}

/** The kind of source that has provided credentials, or `undefined` for a profile. */
export function fallbackSource(credentials: object, env: Environment): string | undefined {
  // The SDK notes the source in `$source`, except for some credentials of containers and instances.
  const sources = Object.keys(readRecord(readRecord(credentials)["$source"]));
  if (sources.some((name) => /^CREDENTIALS_(PROFILE|PROCESS|SSO|LOGIN)/.test(name))) return undefined;
  if (sources.some((name) => name.includes("WEB_ID"))) return "the role of the web identity token";
  const container =
    optional(env, "AWS_CONTAINER_CREDENTIALS_FULL_URI") ??
    optional(env, "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI");
  return container === undefined ? "the instance role" : "the container's role";
}
