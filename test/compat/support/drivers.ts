import * as fs from "node:fs";
import * as path from "node:path";
import { Client, credentials, Metadata, type MethodDefinition } from "@grpc/grpc-js";
import * as cosi from "../../../gen/cosi.v1alpha1/cosi/v1alpha1/cosi";
import * as deployment from "../../../gen/deployment.v1alpha1/deployment/v1alpha1/deployment";
import { startProcess } from "../../../tools/local/managed-process";
import { createRunFolder } from "../../../tools/local/run-folder";
import { promised, type Params } from "../../drivers/common/support/calls";
import { ControllerClient } from "../../drivers/s3/support/controller-client";
import { HandlersClient } from "../../drivers/s3/support/handlers-client";
import { V1alpha2Client } from "../../drivers/s3/support/v1alpha2-client";
import type { Checkout } from "./checkout";

/** Parameters of the recorded buckets, databases and accounts, by name. Older fixtures depend on them: only add. */
const parameters: Readonly<Record<string, Params>> = {
  scratch: { emptyOnDelete: "true", versioning: "true" },
  shared: { bucketOwner: "alice" },
  viewer: { accessMode: "ro" },
  sessions: { onDelete: "drop", connectionLimit: "20" },
  analyst: { mode: "readonly" },
  migrator: { mode: "admin" },
  editors: { existingRole: "wiki" },
  unchecked: { existingRole: "wiki" },
};

const recordedOwner = "a".repeat(32);

export type S3Driver = Awaited<ReturnType<typeof startS3Driver>>;
export type PostgresDriver = Awaited<ReturnType<typeof startPostgresDriver>>;

/** Runs a checkout's `cosi-driver-s3`. The recorder and the tests send it the same requests. */
export async function startS3Driver(checkout: Checkout, env: Params) {
  const { socket, call, stop } = await start(checkout.bin("cosi-driver-s3"), "COSI_ENDPOINT", env);
  const [client202007, client202002] = [new ControllerClient(socket), new HandlersClient(socket)];
  const sidecar = new V1alpha2Client(`unix://${socket}`);
  const service = cosi.ProvisionerService;
  const authenticationType = cosi.AuthenticationType.Key;
  const access202007 = { permissions: { "cosi.io/bucket-access": "web", allow: "read" } };
  return {
    sidecar,
    create: (name: string, owner?: string) => call(service.driverCreateBucket, named(name), owner),
    grant: (bucketId: string, name: string, owner?: string) =>
      call(service.driverGrantBucketAccess, { bucketId, authenticationType, ...named(name) }, owner),
    revoke: (bucketId: string, accountId: string) =>
      call(service.driverRevokeBucketAccess, { bucketId, accountId, revokeAccessContext: new Map() }),
    delete: (bucketId: string) => call(service.driverDeleteBucket, { bucketId, deleteContext: new Map() }),
    /** Creates a bucket and grants access through each of the two 2020 contracts. */
    provision2020: async () => {
      await client202007.create("july");
      await client202007.grant("july", access202007);
      await client202002.create("february");
      await client202002.grant("february", {}, { "pulumi-cosi-request": "c".repeat(32) });
    },
    remove2020: async (users202002: readonly string[]) => {
      await client202007.revoke("july", access202007);
      await client202007.delete("july");
      for (const UserName of users202002) await client202002.revoke({ BucketName: "february", UserName });
      await client202002.delete({ BucketName: "february" });
    },
    stop: async () => {
      client202007.close();
      client202002.close();
      sidecar.close();
      await stop();
    },
  };
}

/** Runs a checkout's `deployment-driver-postgres`. */
export async function startPostgresDriver(checkout: Checkout, env: Params) {
  const { call, stop } = await start(checkout.bin("deployment-driver-postgres"), "Deployment_ENDPOINT", {
    ...env,
    POSTGRES_DRIVER_EXISTING_DATABASES: "wiki:wiki",
  });
  const service = deployment.ProvisionerService;
  const authenticationType = deployment.AuthenticationType.Key;
  return {
    create: (name: string, owner?: string) => call(service.driverCreateDeployment, named(name), owner),
    status: (deploymentId: string) => call(service.driverGetDeploymentStatus, { deploymentId }),
    grant: (deploymentId: string, name: string, owner?: string) =>
      call(service.driverGrantDeploymentAccess, { deploymentId, authenticationType, ...named(name) }, owner),
    revoke: (deploymentId: string, accountId: string) =>
      call(service.driverRevokeDeploymentAccess, { deploymentId, accountId, revokeAccessContext: new Map() }),
    delete: (deploymentId: string) =>
      call(service.driverDeleteDeployment, { deploymentId, deleteContext: new Map() }),
    stop,
  };
}

/** Creates the recorded buckets and users. It is idempotent. */
export async function provisionBuckets(driver: S3Driver): Promise<void> {
  for (const name of ["photos", "scratch", "shared"]) await driver.create(name);
  for (const name of ["editor", "viewer"]) await driver.grant("photos", name);
  await driver.provision2020();
}

/** Creates the recorded databases and roles. It is idempotent. */
export async function provisionDatabases(driver: PostgresDriver): Promise<void> {
  for (const name of ["orders", "sessions"]) await driver.create(name);
  for (const name of ["app", "analyst", "migrator"]) await driver.grant("orders", name);
}

/** The bucket and the account of a sidecar, with their parameters. */
export const sidecarRequests = {
  bucket: ["bc-photos", { emptyOnDelete: "true" }],
  account: ["ba-web", { allowDelete: "false" }],
} as const;

function named(name: string) {
  return { name, parameters: new Map(Object.entries(parameters[name] ?? {})) };
}

async function start(program: string, endpointVariable: string, env: Params) {
  const folder = await createRunFolder("driver");
  const socket = path.join(folder.path, "driver.sock");
  const driver = await startProcess({
    name: "driver",
    command: process.execPath,
    args: [program],
    env: { ...env, [endpointVariable]: `unix://${socket}` },
    folder: folder.path,
    ready: () => Promise.resolve(fs.existsSync(socket)),
  });
  const client = new Client(`unix://${socket}`, credentials.createInsecure());
  return {
    socket,
    call: <Request, Response>(
      method: MethodDefinition<Request, Response>,
      request: NoInfer<Request>,
      owner = recordedOwner,
    ) => {
      const metadata = new Metadata({ waitForReady: true });
      metadata.set("pulumi-cosi-owner", owner);
      return promised<Response | undefined>((done) =>
        client.makeUnaryRequest(
          method.path,
          method.requestSerialize,
          method.responseDeserialize,
          request,
          metadata,
          done,
        ),
      );
    },
    stop: async () => {
      client.close();
      await driver.stop();
      await folder.remove();
    },
  };
}
