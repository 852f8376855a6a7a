// For a store other than Garage, change this file. drivers/s3/README.md lists the driver's variables.
import * as pulumi from "@pulumi/pulumi";
import * as cosi from "pulumi-cosi";

const config = new pulumi.Config();
const region = config.get("region") ?? "garage";
const endpoint = config.require("endpoint");
const clientEndpoint = config.get("clientEndpoint");
const adminEndpoint = config.require("adminEndpoint");
const adminToken = config.requireSecret("adminToken");

/**
 * The driver manages only the buckets and keys that it created under this name.
 * If you change it, also give the Driver below `environment: { S3_DRIVER_NAME: driverName }`.
 */
export const driverName = "s3.pulumi-cosi.dev";

/** How the driver in the cluster reaches the store. */
export const storeVariables = {
  AWS_REGION: region,
  S3_DRIVER_S3_ENDPOINT: endpoint,
  S3_DRIVER_ADMIN_ENDPOINT: adminEndpoint,
  S3_DRIVER_CLIENT_ENDPOINT: clientEndpoint ?? endpoint,
};
export const storeCredentials = { S3_DRIVER_ADMIN_TOKEN: adminToken };

/** How this stack reaches the store. Keep it even if no resource uses it, because `pulumi-cosi inventory` does. */
export const driver = new cosi.Driver("store", {
  s3: { region, endpoint, adminEndpoint, adminToken, ...(clientEndpoint && { clientEndpoint }) },
  driverName,
});
