import type { S3Client } from "@aws-sdk/client-s3";
import { DriverError } from "../../../common/driver-error";
import type { AccessKey } from "../../core/backend";
import { connectStore } from "../../core/store";
import { isKeyRejectedByGarage } from "../../core/store-error";
import type { BackendContext } from "../context";

/** Runs a task with a key that the admin API has just returned. */
export async function withKey<T>(
  { config, log }: BackendContext,
  { id, secret }: AccessKey,
  task: (s3: S3Client) => Promise<T>,
): Promise<T> {
  const { s3 } = connectStore({ ...config, credentials: { accessKeyId: id, secretAccessKey: secret } }, log);
  s3.middlewareStack.add(
    (next) => (args) =>
      next(args).catch((error: unknown) => {
        throw isKeyRejectedByGarage(error) ? explainRejection(config.s3Endpoint ?? "", id, error) : error;
      }),
    { step: "initialize", name: "explainRejection", priority: "high" },
  );
  try {
    return await task(s3);
  } finally {
    s3.destroy();
  }
}

/** The admin token has just worked, so advice to renew it or to grant a permission would mislead. */
function explainRejection(endpoint: string, keyId: string, cause: Error): DriverError {
  if (cause.message.includes("Invalid signature")) {
    return new DriverError(
      "failed-precondition",
      `${endpoint} rejects the signature of a key that Garage's admin API confirms, so a proxy changes the requests`,
      {
        advice: "make the proxy pass on the Host header, the other signed headers and the path unchanged",
        cause,
      },
    );
  }
  if (cause.message.includes("has expired")) {
    const text = `the bucket's ownership key ${keyId} has expired; remove its expiration in Garage`;
    return new DriverError("failed-precondition", text, { cause });
  }
  // A node that was down learns of a new key some time after it has started.
  return new DriverError(
    "unavailable",
    `${endpoint} does not know the key ${keyId}, which Garage's admin API has`,
    {
      advice:
        "check that both addresses lead to the " + "same cluster, and that the node has a role in its layout",
      cause,
    },
  );
}
