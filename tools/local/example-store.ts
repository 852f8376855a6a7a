import type { Stack } from "./stack";
import type { LocalStore, StoreAccess } from "./store-access";

type ExampleStore = StoreAccess & Pick<LocalStore, "admin">;

/** The variables that the examples and the manual read with `credentialsFromEnv: "STORE"`. */
export function storeCredentials({
  accessKeyId,
  secretAccessKey,
  admin,
}: ExampleStore): Record<string, string> {
  return admin === undefined
    ? { STORE_ACCESS_KEY_ID: accessKeyId, STORE_SECRET_ACCESS_KEY: secretAccessKey }
    : { STORE_ADMIN_TOKEN: admin.token };
}

/** Sets the stack configuration from which the examples read the store's address. */
export async function setEndpoint(stack: Pick<Stack, "succeed">, { endpoint }: StoreAccess): Promise<void> {
  await stack.succeed(["config", "set", "--plaintext", "endpoint", endpoint]);
}

/** Replaces the placeholder address in a program of the manual. */
export function withEndpoint(program: string, { endpoint }: StoreAccess): string {
  return program.replaceAll(/https:\/\/(?:s3|minio)\.example\.com/g, endpoint);
}

/** Adds the `s3` inputs that a TypeScript example omits: the region, a separate admin or IAM API, and the address for a workload on this machine. */
export function withStoreInputs(program: string, store: ExampleStore): string {
  const { endpoint, region, admin, iamEndpoint } = store;
  const garage = admin === undefined ? "" : `adminEndpoint: "${admin.endpoint}", `;
  const iam = iamEndpoint === undefined ? "" : `iamEndpoint: "${iamEndpoint}", `;
  return program.replace(
    "credentialsFromEnv:",
    `region: "${region}", clientEndpoint: "${endpoint}", ${garage}${iam}$&`,
  );
}
