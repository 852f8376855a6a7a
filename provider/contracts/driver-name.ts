import type { DriverNaming } from "./contract";

const format = /^[A-Za-z0-9]([A-Za-z0-9-]*[A-Za-z0-9])?(\.[A-Za-z0-9]([A-Za-z0-9-]*[A-Za-z0-9])?)*$/;
const maximumLength = 63;

export const driverNameFormat = `1 to ${maximumLength} letters, digits, dashes and dots, letters or digits at the ends`;

/** Source: COSI specification, DriverGetInfo. */
export function isDriverName(name: string): boolean {
  return name.length <= maximumLength && format.test(name);
}

/** Driver names are case-insensitive. */
export function sameDriverName(left: string, right: string): boolean {
  return left.toLowerCase() === right.toLowerCase();
}

const namespacePattern = /^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$/;
const namePattern = /^[^\s/]{1,253}$/;

const provisionerFormat =
  "<provisioner-namespace>/<provisioner-name>, such as ceph-rgw-provisioning/ceph-rgw.cosi.ceph.com: the name of a " +
  "Kubernetes namespace, and up to 253 characters without a slash or space";

/** The driver itself reports only the part after the slash. Source: COSI proposal of 2020-07-08, Bucket, item 4. */
export const provisionerNaming: DriverNaming = {
  format: "<provisioner-namespace>/<provisioner-name>",
  problem: (provisioner) => {
    const [namespace = "", name = "", ...rest] = provisioner.split("/");
    if (rest.length === 0 && namespacePattern.test(namespace) && namePattern.test(name)) return undefined;
    return `is ${JSON.stringify(provisioner)}, but must have the form ${provisionerFormat}`;
  },
  ownName: (provisioner) => provisioner.slice(provisioner.indexOf("/") + 1),
};

/**
 * The proposal announces a name pattern but never defines it, so any name is valid. Source: COSI proposal of
 * 2020-02-27, Driver Naming.
 */
export const anyNaming: DriverNaming = {
  format: "the provisioner name of the classes",
  problem: (name) => (name === "" ? `is empty. Set it to ${anyNaming.format}` : undefined),
  ownName: (recorded) => recorded,
};

/** The name of `cosi-driver-s3`, unless `S3_DRIVER_NAME` changes it. */
export const bundledDriverName = "s3.pulumi-cosi.dev";

/** The name of `deployment-driver-postgres`, unless `POSTGRES_DRIVER_NAME` changes it. */
export const postgresDriverName = "postgres.pulumi-cosi.dev";

/** For the contracts whose drivers report their own name. */
export const reportedNaming: DriverNaming = {
  format: driverNameFormat,
  problem: (name) =>
    isDriverName(name) ? undefined : `is ${JSON.stringify(name)}, but must have ${driverNameFormat}`,
  ownName: (recorded) => recorded,
};
