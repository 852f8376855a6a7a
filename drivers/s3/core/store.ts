import { IAMClient } from "@aws-sdk/client-iam";
import { S3Client } from "@aws-sdk/client-s3";
import { createHash, getFips } from "node:crypto";
import { errorText } from "../../../provider/util/error-text";
import { signOnlyRequiredHeaders } from "../../../provider/util/signed-headers";
import { ConfigError } from "../../common/environment";
import { iamRegion } from "../aws-partition";
import type { StoreConfig, StoreCredentials } from "../config";
import type { Log } from "../../common/log";
import { type Attempts, ONCE } from "./attempts";
import { createRequestHandler } from "./request-handler";
import { traced } from "./store-error";

/** With this value, `withKey` returns a client that signs nothing. */
export const NO_KEY: StoreCredentials = { accessKeyId: "", secretAccessKey: "" };

/** The clients of the store's two APIs. */
export interface Store {
  readonly s3: S3Client;
  readonly iam: IAMClient;
  /**
   * Clients that retry only after a clock skew error. Retrying a create after a lost response would hide or duplicate
   * its result.
   */
  readonly once: { readonly s3: S3Client; readonly iam: IAMClient };
  /** A client that signs with an account's key, and reaches the store as the others do. */
  readonly withKey: (credentials: StoreCredentials) => S3Client;
}

/** Clients for the store of the configuration. No request is sent yet. */
export function connectStore(config: StoreConfig, log: Log): Store {
  const common = {
    // Clients receive the driver's configured endpoint, so the SDK must not select another one.
    ignoreConfiguredEndpointUrls: true,
    useFipsEndpoint: false,
    useDualstackEndpoint: false,
    ...(config.credentials === undefined ? {} : { credentials: config.credentials }),
    ...(config.profile === undefined ? {} : { profile: config.profile }),
    requestHandler: createRequestHandler(config),
  };
  const s3 = (attempts: Attempts, credentials?: StoreCredentials) => {
    const client = new S3Client({
      ...common,
      ...(credentials && { credentials }),
      ...(credentials === NO_KEY && { signer: { sign: (request) => Promise.resolve(request) } }),
      ...attempts,
      region: config.region,
      forcePathStyle: config.pathStyle,
      // Not all stores support the newer, optional checksums.
      requestChecksumCalculation: "WHEN_REQUIRED",
      responseChecksumValidation: "WHEN_REQUIRED",
      ...(config.s3Endpoint === undefined ? {} : { endpoint: config.s3Endpoint }),
    });
    client.middlewareStack.add(
      (next, context) => (args) => traced(log, context.commandName, config.s3Endpoint, () => next(args)),
      { step: "initialize", name: "logRequest" },
    );
    client.middlewareStack.add(
      (next) => (args) => {
        addContentMd5(args.request as OutgoingRequest);
        return next(args);
      },
      { step: "build", name: "contentMd5" },
    );
    signOnlyRequiredHeaders(client);
    return client;
  };
  const iam = (attempts: Attempts) => {
    const client = new IAMClient({
      ...common,
      ...attempts,
      region: iamRegion(config),
      ...(config.iamEndpoint === undefined ? {} : { endpoint: config.iamEndpoint }),
    });
    client.middlewareStack.add(
      (next, context) => (args) => traced(log, context.commandName, config.iamEndpoint, () => next(args)),
      { step: "initialize", name: "logRequest" },
    );
    signOnlyRequiredHeaders(client);
    return client;
  };
  const several = { maxAttempts: 3 };
  const once = { s3: s3(ONCE), iam: iam(ONCE) };
  return { s3: s3(several), iam: iam(several), once, withKey: (credentials) => s3(several, credentials) };
}

/**
 * Checks at start-up that the SDK's default credential chain finds credentials.
 *
 * @throws ConfigError if it finds none.
 */
export async function requireDefaultCredentials(config: StoreConfig, log: Log): Promise<void> {
  const { s3 } = connectStore(config, log);
  try {
    await s3.config.credentials();
  } catch (error) {
    throw new ConfigError(
      "AWS_ACCESS_KEY_ID",
      `is not set, and the AWS SDK found no other credentials (${errorText(error)}); set the administrator's keys or AWS_PROFILE`,
    );
  } finally {
    s3.destroy();
  }
}

interface OutgoingRequest {
  readonly headers: Record<string, string>;
  readonly body?: unknown;
}

/** Older stores require Content-MD5 where the SDK sends only a CRC32 (aws-sdk-js-v3#6819). FIPS mode has no MD5. */
function addContentMd5({ headers, body }: OutgoingRequest): void {
  if (getFips() === 0 && (typeof body === "string" || body instanceof Uint8Array)) {
    headers["content-md5"] = createHash("md5").update(body).digest("base64");
  }
}
