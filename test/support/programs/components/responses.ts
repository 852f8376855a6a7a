import { status } from "@grpc/grpc-js";
import {
  DriverCreateBucketRequest,
  DriverCreateBucketResponse,
  DriverDeleteBucketRequest,
  DriverGrantBucketAccessRequest,
  DriverGrantBucketAccessResponse,
  DriverRevokeBucketAccessRequest,
  type Protocol,
} from "../../../../gen/cosi.v1alpha1/cosi/v1alpha1/cosi";
import { answers, alwaysOkDriver, paths, s3Secrets } from "../../cosi-v1alpha1";
import type { Answer, FakeDriver } from "../../fake-driver";

const { accessKeyID = "", accessSecretKey = "", endpoint = "", region = "" } = s3Secrets();
const token = "sv=2025&sig=t0ken-of/azure";
const azure = (expiryTs?: string) => ({
  azure: { accessToken: token, ...(expiryTs === undefined ? {} : { expiryTs }) },
});

/** The credentials that a grant returns, by the BucketAccessClass parameter `reply`. */
const credentials: Readonly<Record<string, Readonly<Record<string, Readonly<Record<string, string>>>>>> = {
  whole: { s3: s3Secrets() },
  identity: { s3: s3Secrets() },
  spelled: {
    s3: { accessKeyId: accessKeyID, ACCESSSECRETKEY: accessSecretKey, endpoint, region, extra: "x" },
  },
  silent: { s3: { accessKeyID, accessSecretKey } },
  "no-key": { s3: { accessSecretKey, endpoint, region } },
  both: { s3: s3Secrets(), ...azure() },
  "azure-go": azure("2127-01-02 03:04:05.999999999 +0530 IST"),
};

/** The bucket info that a create returns, by the BucketClass parameter `reply`. */
const bucketInfos: Readonly<Record<string, Protocol>> = {
  azure: { type: { $case: "azureBlob", value: { storageAccount: "store" } } },
  empty: { type: undefined },
};

/** With `reply: other-id`, a bucket's ID differs from its name. */
export const otherId = (name: string): string => `store/eu:${name}`;

/** A Provisioner call. `bucket` is the name in a create and the ID otherwise. */
export interface BucketCall {
  readonly rpc: "create" | "grant" | "revoke" | "delete";
  readonly bucket: string;
}

/**
 * A fake driver that selects create and grant responses by the class parameter `reply`. Other calls return
 * OK.
 *
 * @param refused Grants are rejected while their `reply` value is listed here.
 * @param look Called before each response.
 */
export function replyingDriver(
  refused: ReadonlySet<string>,
  look: (call: BucketCall) => Promise<void>,
): FakeDriver {
  return alwaysOkDriver()
    .on(paths.create, async (body) => {
      const request = DriverCreateBucketRequest.decode(body);
      await look({ rpc: "create", bucket: request.name });
      return created(request);
    })
    .on(paths.grant, async (body) => {
      const request = DriverGrantBucketAccessRequest.decode(body);
      await look({ rpc: "grant", bucket: request.bucketId });
      return granted(request, refused);
    })
    .on(paths.revoke, async (body) => {
      await look({ rpc: "revoke", bucket: DriverRevokeBucketAccessRequest.decode(body).bucketId });
      return answers.revoked();
    })
    .on(paths.delete, async (body) => {
      await look({ rpc: "delete", bucket: DriverDeleteBucketRequest.decode(body).bucketId });
      return answers.deleted();
    });
}

function created({ name, parameters }: DriverCreateBucketRequest): Answer {
  const reply = parameters.get("reply") ?? "";
  if (reply === "other-id") return answers.created(otherId(name));
  const bucketInfo = bucketInfos[reply];
  if (bucketInfo === undefined) return answers.created(name);
  return DriverCreateBucketResponse.encode({ bucketId: name, bucketInfo }).finish();
}

function granted({ name, parameters }: DriverGrantBucketAccessRequest, refused: ReadonlySet<string>): Answer {
  const reply = parameters.get("reply") ?? "whole";
  if (refused.has(reply)) return { code: status.PERMISSION_DENIED, message: "not yet" };
  if (reply === "missing") return { code: status.NOT_FOUND, message: "no such bucket" };
  const entries = Object.entries(credentials[reply] ?? {}).map(
    ([protocol, secrets]) => [protocol, { secrets: new Map(Object.entries(secrets)) }] as const,
  );
  const answer = { accountId: `account-of-${name}`, credentials: new Map(entries) };
  return DriverGrantBucketAccessResponse.encode(answer).finish();
}
