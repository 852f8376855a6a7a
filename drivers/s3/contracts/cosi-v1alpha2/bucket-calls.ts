import type {
  DriverCreateBucketRequest,
  ProvisionerServer,
} from "../../../../gen/cosi.v1alpha2/sigs/k8s/io/cosi/v1alpha2/cosi";
import type { Calls } from "../../../common/calls/calls";
import { checkMapSize, checkRequired } from "../../../common/calls/fields";
import { quote } from "../../../common/text";
import type { Driver } from "../../core/driver";
import { checkBucketName } from "../../core/names";
import { checkParameters } from "../../core/parameters";
import { bucketInfo, checkProtocols, isFromSidecar } from "./fields";

type BucketCalls = Pick<
  ProvisionerServer,
  "driverGenerateBucketId" | "driverCreateBucket" | "driverGetBucket"
>;

/** The calls of `Provisioner` that create or find a bucket. */
export function bucketCalls(driver: Driver, calls: Calls): BucketCalls {
  return {
    driverGenerateBucketId: calls.unary({
      rpc: "DriverGenerateBucketId",
      attempt: ({ name }) => `create bucket ${quote(name)}`,
      subject: ({ name }) => ({ bucket: quote(name) }),
      handle: ({ name, ...request }) => {
        checkCreate("name", { bucketId: name, ...request });
        if (isFromSidecar()) driver.sidecar.noteGenerated(name);
        return Promise.resolve({ bucketId: name });
      },
    }),

    driverCreateBucket: calls.unary({
      rpc: "DriverCreateBucket",
      attempt: ({ bucketId }) => `create bucket ${quote(bucketId)}`,
      subject: ({ bucketId }) => ({ bucket: quote(bucketId) }),
      handle: async (request, owner) => {
        checkCreate("bucket_id", request);
        const { bucketId, parameters } = request;
        if (isFromSidecar()) await driver.sidecar.create(bucketId, parameters);
        else await driver.buckets.create(bucketId, parameters, owner);
        return { bucketInfo: bucketInfo(driver, bucketId) };
      },
    }),

    driverGetBucket: calls.unary({
      rpc: "DriverGetBucket",
      attempt: ({ bucketId }) => `find bucket ${quote(bucketId)}`,
      subject: ({ bucketId }) => ({ bucket: quote(bucketId) }),
      handle: async ({ bucketId, protocols }) => {
        checkRequired("bucket_id", bucketId);
        checkProtocols("protocols", protocols);
        await driver.buckets.whileExists(bucketId, () => Promise.resolve());
        return { bucketInfo: bucketInfo(driver, bucketId) };
      },
    }),
  };
}

function checkCreate(field: string, { bucketId, protocols, parameters }: DriverCreateBucketRequest): void {
  checkRequired(field, bucketId);
  checkBucketName(field, bucketId);
  checkProtocols("protocols", protocols);
  checkMapSize("parameters", parameters);
  checkParameters("parameters", parameters);
}
