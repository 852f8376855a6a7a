import { randomBytes } from "node:crypto";
import { mkdtemp, rm } from "node:fs/promises";
import { createRequire } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { provideAzurite } from "../../../../tools/azurite/provide-azurite";
import { directFetch } from "../../../../tools/local/direct-fetch";
import { freePorts } from "../../../../tools/local/free-ports";
import { startProcess } from "../../../../tools/local/managed-process";

/** A stored access policy. A token that names one is valid only while the policy exists. */
export interface StoredPolicy {
  readonly id: string;
  readonly accessPolicy: { readonly permissions: string; readonly expiresOn: Date };
}

/** The part of the SDK's `ContainerClient` that the tests use. The SDK is not installed when they are type-checked. */
export interface Container {
  readonly url: string;
  createIfNotExists(): Promise<unknown>;
  deleteIfExists(): Promise<unknown>;
  getAccessPolicy(): Promise<{ signedIdentifiers: StoredPolicy[] }>;
  setAccessPolicy(publicAccess: undefined, policies: StoredPolicy[]): Promise<unknown>;
  generateSasUrl(options: { identifier: string }): Promise<string>;
  uploadBlockBlob(name: string, body: string, length: number): Promise<unknown>;
  getBlobClient(name: string): { downloadToBuffer(): Promise<Buffer> };
}

interface BlobSdk {
  readonly ContainerClient: new (url: string, credential?: object) => Container;
  readonly StorageSharedKeyCredential: new (account: string, key: string) => object;
}

/** Microsoft's emulator of Azure Blob Storage, with clients of the Azure SDK. */
export interface Azurite {
  readonly account: string;
  /** A client with the account's key. */
  readonly administered: (container: string) => Container;
  /** A client with only the token in the URL. */
  readonly at: (url: string) => Container;
  readonly stop: () => Promise<void>;
}

export async function startAzurite(): Promise<Azurite> {
  const modules = await provideAzurite();
  const sdk = createRequire(join(modules, "index.js"))("@azure/storage-blob") as BlobSdk;
  const [account, key] = ["cositest", randomBytes(32).toString("base64")];
  const [port = 0] = await freePorts(1);
  const endpoint = `http://127.0.0.1:${port}/${account}`;
  const folder = await mkdtemp(join(tmpdir(), "azurite-"));
  const server = await startProcess({
    name: "azurite",
    command: process.execPath,
    args: [
      join(modules, "azurite", "dist", "src", "blob", "main.js"),
      ...["--blobHost", "127.0.0.1", "--blobPort", String(port)],
      // The SDK is newer than the emulator.
      ...["--disableTelemetry", "--skipApiVersionCheck", "--inMemoryPersistence", "--silent"],
    ],
    env: { HOME: folder, AZURITE_ACCOUNTS: `${account}:${key}` },
    cwd: folder,
    folder,
    ready: async () => (await directFetch(endpoint)).status < 500,
  });
  const credential = new sdk.StorageSharedKeyCredential(account, key);
  return {
    account,
    administered: (container) => new sdk.ContainerClient(`${endpoint}/${container}`, credential),
    at: (url) => new sdk.ContainerClient(url),
    async stop() {
      await server.stop();
      await rm(folder, { recursive: true, force: true });
    },
  };
}
